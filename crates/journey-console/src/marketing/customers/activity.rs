//! Timeline entries as plain sentences, with the names of messages and steps instead of their ids.

use journey_client::wire::TimelineEntry;
use journey_types::{Value, read_json};
use maud::{Html, html};

use super::list::readable;
use super::timeline_table::{field, words};
use crate::operations::bulk::Names;
use crate::widgets::format::{capitalized, channel_label, identifier, with_capital};
use crate::widgets::prose::with_instants;

/// The events that journeyd defines. Their properties are ids, or appear in entries of their own.
const BUILT_IN_EVENTS: [(&str, &str); 7] = [
    ("identify", "Profile data was received"),
    ("consent", "A subscription choice was received"),
    ("unsubscribed", "An unsubscribe request was received"),
    ("message_delivered", "A message was delivered"),
    ("message_opened", "Opened a message"),
    ("message_clicked", "Clicked a link in a message"),
    ("message_complained", "Marked a message as spam"),
];

/// Describes `entry`. The other `entries` supply the message that a delivery is about.
pub(super) fn sentence(entry: &TimelineEntry, entries: &[TimelineEntry], names: &Names) -> Html {
    match entry.kind.as_str() {
        "event" => event(entry, names),
        // A customer's value stays as it is, even if it looks like a time.
        "trait" => html! { (changed_trait(entry)) "." },
        _ => {
            let text = decision(entry, names).unwrap_or_else(|| named(entry, entries, names));
            html! { (with_instants(text.trim_end_matches('.'))) "." }
        }
    }
}

fn event(entry: &TimelineEntry, names: &Names) -> Html {
    let name = field(entry, "event");
    let properties = entry.text.strip_prefix(&format!("event {name}"));
    let segment = (field(entry, "name") == "segment").then(|| field(entry, "value"));
    let segment = segment.map(|id| names.segment(id.trim_matches('"')));
    html! { @match (BUILT_IN_EVENTS.iter().find(|it| it.0 == name), name, segment) {
        (Some((_, text)), ..) => { (text) "." }
        (None, "segment_entered", Some(segment)) => { "Joined the segment “" (segment) "”." }
        (None, "segment_left", Some(segment)) => { "Left the segment “" (segment) "”." }
        (None, ..) => {
            "The event “" (name) "” happened."
            span.quiet { (properties.unwrap_or(&entry.text)) }
        }
    } }
}

fn changed_trait(entry: &TimelineEntry) -> String {
    let name = capitalized(field(entry, "trait"));
    match ["trait", "value", "lifecycle"].map(|it| field(entry, it)) {
        ["", _, ""] => with_capital(&entry.text),
        ["", _, stage] => format!("The lifecycle stage is now {stage}"),
        [_, "", _] => format!("{name} was removed"),
        [_, value, _] => match read_json(value) {
            Ok(Value::Text(text)) => format!("{name} was set to “{text}”"),
            Ok(value) => format!("{name} was set to {}", readable(&value)),
            Err(_) => format!("{name} was set to {value}"),
        },
    }
}

/// The subject that the entry's message was sent with, or else the current one.
fn message_name(entry: &TimelineEntry, content: &str, names: &Names) -> String {
    match field(entry, "sent_subject") {
        "" => names.message(content),
        subject => subject.to_owned(),
    }
}

/// The most common decisions. `None` for all others.
fn decision(entry: &TimelineEntry, names: &Names) -> Option<String> {
    let field = |name| field(entry, name);
    let step = |name: &'static str| {
        let sent_subject =
            super::timeline_table::field(entry, &format!("{name}_sent_subject")).to_owned();
        names.step_as_sent(&entry.journey, field(name), &sent_subject)
    };
    Some(match entry.kind.as_str() {
        "entered" if field("until").is_empty() && !field("step").is_empty() => {
            format!("Entered the journey at “{}”", step("step"))
        }
        "not_entered" if field("obstacle") == "condition_false" => {
            "Did not enter the journey, because the trigger’s condition was not met".to_owned()
        }
        "sent" => format!(
            "Message “{}” was queued ({})",
            message_name(entry, field("content"), names),
            channel_label(field("channel"))
        ),
        "step" => {
            let (text, next) = (words(entry), field("next"));
            let (_, cause) = text.split_once(&format!(" -> {next}"))?;
            let cause = cause.replacen("(refused:", "(skipped:", 1);
            match next {
                "end" => format!("Finished “{}”{cause}", step("step")),
                _ => format!("Moved from “{}” to “{}”{cause}", step("step"), step("next")),
            }
        }
        "timer" if !field("timer").is_empty() => "A wait ended".to_owned(),
        "ended" if !field("goal").is_empty() => {
            format!("Completed the journey with the goal “{}”", field("goal"))
        }
        "ended" if field("reason").is_empty() => "Completed the journey".to_owned(),
        "ended" => format!("Left the journey early: {}", field("reason")),
        _ => return None,
    })
}

/// The node's text, in which each field that holds an id is replaced by a name.
fn named(entry: &TimelineEntry, entries: &[TimelineEntry], names: &Names) -> String {
    let field_of = |name| field(entry, name);
    let [effect, attempt, content, id] =
        ["effect", "attempt", "content", "identifier"].map(field_of);
    let message = |content| format!("message “{}”", message_name(entry, content, names));
    // An effect has the number of the fact that decided on it.
    let mut sent = entries.iter().filter(|it| it.kind == "sent");
    let sent = sent.find(|it| it.sequence.to_string() == effect);
    let subject = sent.map_or_else(
        || "a message or task".to_owned(),
        |it| message(field(it, "content")),
    );
    let version = field_of("version");
    let replacements = [
        (
            attempt,
            format!("effect {effect} attempt {attempt}"),
            subject.clone(),
        ),
        (effect, format!("effect {effect}"), subject),
        (content, format!("message {content}"), message(content)),
        (
            version,
            format!("{} v{version}", entry.journey),
            "the journey".to_owned(),
        ),
        (id, id.to_owned(), identifier(id)),
    ];
    let mut text = words(entry);
    for (_, old, new) in replacements.iter().filter(|it| !it.0.is_empty()) {
        text = text.replacen(old, new, 1);
    }
    // A capital would change an address or an id.
    if id.is_empty() {
        with_capital(&text)
    } else {
        text
    }
}
