//! The controls for the triggers of a journey and for re-entry.

use journey_edit::Value;

use super::controls::{Field, field};
use super::form::Form;
use super::rows::Rows;
use super::schedule::{WEEKLY, schedule};
use crate::widgets::condition::Scope;

/// Each type is the key that selects it, except `segment`, which is an event trigger.
const TYPES: [(&str, &str); 7] = [
    ("event", "Event"),
    ("segment", "Segment"),
    ("qualify", "Condition"),
    ("schedule", "Schedule"),
    ("anniversary", "Anniversary"),
    ("journey", "Another journey"),
    ("api", "Manual launch or API"),
];
const SEGMENT_EVENTS: [(&str, &str); 2] = [
    ("segment_entered", "Joins the segment"),
    ("segment_left", "Leaves the segment"),
];
/// The two usual ways to filter a membership event, up to the segment's id.
const SEGMENT_FILTERS: [&str; 2] = [
    r#"event.properties.?segment.orValue("") == ""#,
    r#"event.properties.segment == ""#,
];
pub(super) const EVENT: Field<'_> = field("event", "Event name").list("events").required();
/// The fields of a journey that this panel edits.
pub(super) const KEYS: [&str; 3] = ["entry", "reentry", "key"];

pub(super) fn controls(form: &mut Form<'_>) {
    let journey = &form.surroundings.journey.value;
    let keys = journey.entries().iter().map(|(key, _)| key.as_str());
    form.cover(&keys.filter(|key| !KEYS.contains(key)).collect::<Vec<_>>());
    let rows = Rows::new("entry", "Trigger", [("event", "".into())]).required();
    form.list(&rows, trigger);
    form.section(
        "Re-entry",
        "Whether a customer can enter more than once.",
        reentry,
    );
}

fn trigger(form: &mut Form<'_>) {
    let segment = segment_of(form);
    let shown = segment
        .as_ref()
        .map_or_else(|| form.variant(&TYPES), |_| "segment");
    let chosen = form.select(field("type", "Trigger type").switch(), &TYPES, shown);
    let audience = field("where", "Audience");
    match shown {
        "segment" => membership(form, &segment.unwrap_or_default()),
        "qualify" => {
            let label = field("qualify", "Enter when the customer starts to match");
            form.condition(label.required(), Scope::Customer);
        }
        "schedule" => {
            schedule(form);
            form.condition(audience, Scope::Customer);
        }
        "anniversary" => {
            let date = field("anniversary", "Date trait").hint("For example, birthday.");
            form.text(date.list("traits").required());
            form.row(|form| {
                form.number(field("days_before", "Days before"));
                form.time(field("at", "Time of day").hint("Default: 09:00."));
            });
            form.condition(audience, Scope::Customer);
        }
        "journey" => {
            other_journey(form);
            outcomes(form);
        }
        "api" => {
            form.cover(&["api"]);
            form.condition(
                field("where", "Accept only customers who match"),
                Scope::Customer,
            );
        }
        _ => {
            form.text(EVENT);
            form.more("Filter", &["where", "max_age"], |form| {
                form.condition(field("where", "Enter only if"), Scope::Event);
                form.duration(field("max_age", "Ignore events older than"));
            });
        }
    }
    if let Some(kind) = chosen {
        form.value = new_trigger(kind);
    }
}

fn new_trigger(kind: &str) -> Value {
    match kind {
        "segment" => Value::map([
            ("event", SEGMENT_EVENTS[0].0.into()),
            ("where", segment_filter("")),
        ]),
        "schedule" => Value::map([(kind, WEEKLY.into())]),
        "anniversary" => Value::map([(kind, "birthday".into())]),
        "api" => Value::map([(kind, "enroll".into())]),
        _ => Value::map([(kind, "".into())]),
    }
}

fn segment_filter(segment: &str) -> Value {
    format!("{}{segment}\"", SEGMENT_FILTERS[0]).into()
}

/// The segment of a trigger that reacts to the membership events of exactly one segment.
fn segment_of(form: &Form<'_>) -> Option<String> {
    let (event, filter) = (form.text_of("event"), form.text_of("where"));
    SEGMENT_EVENTS.iter().find(|(name, _)| *name == event)?;
    let mut rests = SEGMENT_FILTERS
        .iter()
        .filter_map(|start| filter.strip_prefix(start));
    let id = rests.next()?.strip_suffix('"')?;
    (!id.contains('"')).then(|| id.to_owned())
}

fn membership(form: &mut Form<'_>, segment: &str) {
    let surroundings = form.surroundings;
    let ids = surroundings.ids("segment", &surroundings.suggestions.segments);
    let options: Vec<_> = ids.into_iter().map(|id| (id, id)).collect();
    form.cover(&["where"]);
    let hint = "Current members do not enter. To enroll them, launch the journey.";
    if let Some(chosen) = form.select(field("segment", "Segment").hint(hint), &options, segment) {
        form.write("where", Some(segment_filter(chosen)));
    }
    form.choice(
        field("event", "Enter when the customer").required(),
        &SEGMENT_EVENTS,
    );
}

fn reentry(form: &mut Form<'_>) {
    const AGAIN: [(&str, &str); 3] = [
        ("always", "Every time"),
        ("never", "Only once"),
        ("while_qualified", "Repeatedly while the condition holds"),
    ];
    const CONFLICTS: [(&str, &str); 3] = [
        ("ignore", "Ignore the new entry"),
        ("restart", "Restart the journey"),
        ("queue", "Enter again after the end"),
    ];
    form.nested("reentry", |form| {
        form.choice(field("again", "Customers can enter"), &AGAIN);
        form.duration(field("min_gap", "Minimum time between entries"));
        form.choice(
            field("on_conflict", "If already in the journey"),
            &CONFLICTS,
        );
    });
    form.more("Run once per order or other item", &["key"], |form| {
        let hint = "For example, event.properties.order_id runs the journey for each order.";
        form.text(field("key", "Instance key").hint(hint));
    });
}

/// The event of a goal, an exit rule or a wait.
pub(super) fn event_match(form: &mut Form<'_>) {
    form.text(EVENT);
    let is_keyed = form.surroundings.journey.value.get("key").is_some();
    let is_matched = match form.value.get("match_key") {
        Some(Value::Bool(is_matched)) => Some(*is_matched),
        None if is_keyed => Some(false),
        _ => None,
    };
    if let Some(is_matched) = is_matched {
        form.cover(&["match_key"]);
        if let Some(new) = form.checkbox(
            field("match_key", "Only for the same instance key"),
            is_matched,
        ) {
            form.write("match_key", Some(new.into()));
        }
    }
    form.more("Filter", &["where"], |form| {
        form.condition(field("where", "Count the event only if"), Scope::Event);
    });
}

pub(super) fn other_journey(form: &mut Form<'_>) {
    let surroundings = form.surroundings;
    let mut ids = surroundings.ids("journey", &surroundings.suggestions.journeys);
    ids.retain(|id| *id != surroundings.journey.id);
    form.reference(field("journey", "Journey"), &ids);
}

pub(super) fn outcomes(form: &mut Form<'_>) {
    let hint = "Goal names or “exited”, separated by commas. Default: completed.";
    form.words(field("outcomes", "Outcomes").hint(hint));
}
