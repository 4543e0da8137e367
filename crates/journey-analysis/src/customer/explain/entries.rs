//! Explains a journey's triggers and whether the customer has met them.

use journey_customer::journeys::TriggerCondition;
use journey_customer::kernel::SkipReason;
use journey_customer::reporting::TimelineItem;
use journey_model::{Again, EntryRule, EntryTrigger, Plan};
use journey_types::EventName;

use super::{ExplainInput, instant};

/// Describes each trigger and whether it has occurred.
pub(super) fn sentences(explained: &ExplainInput<'_>) -> Vec<String> {
    let control = explained.catalog.controls.get(explained.journey);
    let mut sentences = Vec::new();
    if let Some(refusal) = control.and_then(|control| control.refusal()) {
        sentences.push(format!("The journey is {refusal} and accepts no entries."));
    }
    let ExplainInput {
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
    let is_rejection =
        |it: &TimelineItem| matches!(it.skip_reason(), Some(SkipReason::EntryRefused(_)));
    let is_untried = !explained.was_enrolled()
        && !explained.entries().any(is_rejection)
        && !state
            .journeys
            .pending
            .iter()
            .any(|it| it.journey == **journey);
    let is_unexplained = is_untried && explained.entries().next().is_none();
    if is_untried {
        let mut met = conditions.iter().filter(|it| it.result == Ok(true));
        sentences.extend(
            met.find_map(|it| already_met(newest, it))
                .into_iter()
                .flatten(),
        );
    }
    if explained.newest.reentry.again == Again::Never {
        sentences.push("A customer who has entered once cannot enter again.".to_owned());
    }
    let mut events: Vec<&EventName> = Vec::new();
    for rule in &explained.newest.entry {
        if let EntryTrigger::Event { name, .. } = &rule.trigger
            && !events.contains(&name)
        {
            events.push(name);
            sentences.push(describe_occurrence(explained.items, name, is_unexplained));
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

/// Explains why a true `qualify` or segment condition has not enrolled the customer, and how to
/// enroll such customers. Returns `None` for the `where` of a schedule, whose next run enrolls them.
fn already_met(plan: &Plan, condition: &TriggerCondition) -> Option<[String; 2]> {
    let is_qualify = plan.entry.iter().any(|rule| {
        let own = rule.condition.as_ref();
        matches!(rule.trigger, EntryTrigger::Qualify)
            && own.is_some_and(|it| it.source() == condition.source)
    });
    let audience = match &condition.segment {
        Some(segment) => format!("--segment {segment}"),
        None if is_qualify => format!("--where {}", shell_quoted(condition.source.trim())),
        None => return None,
    };
    let preparation = match plan.api_entries().next() {
        Some(_) => "",
        None => "add `{ api: enroll }` to the journey's `entry`, publish it, and ",
    };
    Some([
        "A customer enters only when the condition changes from false to true. An import, or a \
         condition that was already true at the publish, enrolls nobody."
            .to_owned(),
        format!(
            "To enroll the customers who match now, {preparation}run \
             `journeyctl journey launch {} {audience}`.",
            plan.journey
        ),
    ])
}

/// Quotes a text as one argument of a POSIX shell.
fn shell_quoted(text: &str) -> String {
    format!("'{}'", text.replace('\'', r"'\''"))
}

/// Describes whether the retained timeline contains the event.
fn describe_occurrence(items: &[TimelineItem], name: &EventName, is_unexplained: bool) -> String {
    let is_such = |it: &&TimelineItem| it.kind == "event" && it.field("event") == name.as_str();
    let last = items.iter().rfind(is_such);
    match (last, items.first()) {
        (Some(last), _) if is_unexplained => format!(
            "The last event `{name}` came on {}. An imported event, or one from before the \
             publish, enrolls nobody.",
            instant(last.stamp)
        ),
        (Some(last), _) => format!("The last event `{name}` came on {}.", instant(last.stamp)),
        (None, Some(oldest)) => format!(
            "No event `{name}` appears in the recent timeline, since {}.",
            instant(oldest.stamp)
        ),
        (None, None) => format!("No event `{name}` has been received."),
    }
}
