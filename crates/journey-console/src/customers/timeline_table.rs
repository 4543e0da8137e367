//! What happened to a customer, entry by entry: as a table, and as rows of a file.

use journey_client::wire::TimelineEntry;
use journey_client::wire_to_timestamp;
use journey_customer::words_of_refusal;
use maud::{Markup, html};

use crate::download::{Cell, Row};
use crate::format::instant;
use crate::links;
use crate::prose::with_instants;

/// Entries, the latest first.
pub(super) fn table(entries: &[TimelineEntry]) -> Markup {
    html! {
        div.scroll tabindex="0" { table.stacked.happenings {
            thead { tr { th { "Time" } th { "Activity" } th { "Journey" } } }
            tbody { @for entry in entries.iter().rev() { tr {
                td.quiet { (instant(entry.at.as_ref())) }
                td {
                    // What a customer did is shown as it came.
                    @if entry.kind == "event" { (entry.text) }
                    @else { (with_instants(&name_message(words(entry), entry, entries))) }
                }
                td { @if !entry.journey.is_empty() { (links::journey(&entry.journey)) } }
            } } }
        } }
    }
}

/// What it tells, with its reason in words. Its journey stands beside it, so the instance is left
/// out.
fn words(entry: &TimelineEntry) -> String {
    let instance = format!("#{} ", entry.instance);
    let text = entry.text.strip_prefix(&instance).unwrap_or(&entry.text);
    let reason = entry.fields.get("reason").map_or("", String::as_str);
    match text.rfind(reason) {
        Some(at) if !reason.is_empty() => {
            let (before, after) = (&text[..at], &text[at + reason.len()..]);
            format!("{before}{}{after}", words_of_refusal(reason))
        }
        _ => text.to_owned(),
    }
}

/// The same with the name of the message in place of its effect, where it is known.
fn name_message(words: String, entry: &TimelineEntry, entries: &[TimelineEntry]) -> String {
    let Some(effect) = entry.fields.get("effect") else {
        return words;
    };
    // An effect has the number of the fact that decided on it.
    let mut sent = entries.iter().filter(|other| other.kind == "sent");
    let message = sent.find(|other| other.sequence.to_string() == *effect);
    match message.and_then(|message| message.fields.get("content")) {
        None => words,
        Some(content) => {
            let (number, name) = (format!("effect {effect}"), format!("message {content}"));
            words.replacen(&number, &name, 1)
        }
    }
}

impl Row for TimelineEntry {
    fn cells(&self) -> Vec<(String, Cell)> {
        let at = self.at.as_ref().map(wire_to_timestamp);
        let at = at.map_or_else(String::new, |at| at.to_string());
        let instance = match self.instance {
            0 => "".into(),
            instance => Cell::Count(instance),
        };
        let cells = [
            ("at", at.into()),
            ("kind", (&*self.kind).into()),
            ("journey", (&*self.journey).into()),
            ("instance", instance),
            ("what", words(self).into()),
        ];
        cells.map(|(head, cell)| (head.to_owned(), cell)).into()
    }
}
