//! Who is let into a journey, and what of it the customer has done.

use journey_customer::TimelineItem;
use journey_model::{Again, EntryRule, EntryTrigger};
use journey_types::EventName;

use super::{Explained, instant};

/// What would let the customer in, and whether it came.
pub(super) fn sentences(explained: &Explained<'_>) -> Vec<String> {
    let control = explained.catalog.controls.get(explained.journey);
    let mut sentences = Vec::new();
    if let Some(refusal) = control.and_then(|control| control.refusal()) {
        sentences.push(format!("The journey is {refusal} and accepts no entries."));
    }
    sentences.extend(explained.newest.entry.iter().map(rule));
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

/// Whether such an event came, as far as it is remembered.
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
