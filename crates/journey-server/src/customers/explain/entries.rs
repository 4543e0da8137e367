//! Explains a journey's triggers and whether the customer has met them.

use journey_customer::{TimelineItem, TriggerCondition};
use journey_model::{Again, EntryRule, EntryTrigger};
use journey_types::EventName;

use super::{Explained, instant};

/// Describes each trigger and whether it has occurred.
pub(super) fn sentences(explained: &Explained<'_>) -> Vec<String> {
    let control = explained.catalog.controls.get(explained.journey);
    let mut sentences = Vec::new();
    if let Some(refusal) = control.and_then(|control| control.refusal()) {
        sentences.push(format!("The journey is {refusal} and accepts no entries."));
    }
    let Explained {
        state,
        catalog,
        journey,
        newest,
        now,
        ..
    } = explained;
    let pending = state
        .journeys
        .pending
        .iter()
        .filter(|it| it.journey == **journey);
    sentences.extend(
        pending.map(|it| format!("An entry from {} waits for the resume.", instant(it.at))),
    );
    sentences.extend(newest.entry.iter().map(rule));
    let catalog = catalog.within(&state.key.workspace);
    let conditions = state.trigger_conditions(catalog, newest, explained.learned, *now);
    sentences.extend(conditions.iter().map(condition));
    if explained.newest.reentry.again == Again::Never {
        sentences.push("A customer who has entered once cannot enter again.".to_owned());
    }
    let mut events: Vec<&EventName> = Vec::new();
    for rule in &explained.newest.entry {
        if let EntryTrigger::Event { name, .. } = &rule.trigger
            && !events.contains(&name)
        {
            events.push(name);
            sentences.push(came(explained.items, name));
        }
    }
    sentences
}

fn rule(rule: &EntryRule) -> String {
    let mut text = match &rule.trigger {
        EntryTrigger::Event { name, .. } => format!("Enters by event `{name}`"),
        EntryTrigger::Api => "Enters by an enroll call".to_owned(),
        EntryTrigger::Qualify => "Enters when the customer starts to qualify".to_owned(),
        EntryTrigger::Schedule(schedule) if schedule.is_per_customer() => {
            format!("Enters by `{schedule}`")
        }
        EntryTrigger::Schedule(schedule) => format!("Enters at `{}`", schedule.text),
        EntryTrigger::AfterJourney { journey, outcomes } if outcomes.is_empty() => {
            format!("Enters when {journey} has completed")
        }
        EntryTrigger::AfterJourney { journey, outcomes } => {
            format!(
                "Enters when {journey} has ended as {}",
                outcomes.join(" or ")
            )
        }
    };
    if let Some(condition) = &rule.condition {
        text.push_str(&format!(" if `{}`", condition.source()));
    }
    if let EntryTrigger::Event {
        max_age: Some(max_age),
        ..
    } = &rule.trigger
    {
        text.push_str(&format!(", not more than {max_age} after it happened"));
    }
    text + "."
}

fn condition(condition: &TriggerCondition) -> String {
    let source = &condition.source;
    let segment = condition.segment.as_ref();
    let of_segment = segment.map_or_else(String::new, |it| format!(" of segment `{it}`"));
    match &condition.result {
        Ok(value) => format!("The condition `{source}`{of_segment} is {value} now."),
        Err(reason) => {
            format!("The condition `{source}`{of_segment} cannot be evaluated: {reason}.")
        }
    }
}

/// Describes whether the retained timeline contains the event.
fn came(items: &[TimelineItem], name: &EventName) -> String {
    let is_such = |it: &&TimelineItem| it.kind == "event" && it.field("event") == name.as_str();
    let last = items.iter().rfind(is_such);
    match (last, items.first()) {
        (Some(last), _) => format!("The last event `{name}` came on {}.", instant(last.stamp)),
        (None, Some(oldest)) => format!(
            "No event `{name}` appears in the recent timeline, since {}.",
            instant(oldest.stamp)
        ),
        (None, None) => format!("No event `{name}` has been received."),
    }
}
