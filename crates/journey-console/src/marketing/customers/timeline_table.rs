//! What happened to a customer, entry by entry: as a table, and as rows of a file.

use journey_client::wire::TimelineEntry;
use journey_client::wire_to_timestamp;
use journey_customer::kernel::describe_reason;
use maud::{Html, html};

use super::activity::sentence;
use crate::operations::bulk::Names;
use crate::widgets::download::{Cell, Row};
use crate::widgets::format::instant;

/// Entries, the latest first. With `is_raw`, they have the node's own text.
pub(super) fn table(entries: &[TimelineEntry], names: &Names, is_raw: bool) -> Html {
    html! {
        div.scroll tabindex="0" { table.stacked.happenings {
            thead { tr { th { "Time" } th { "Activity" } th { "Journey" } } }
            tbody { @for entry in entries.iter().rev() { tr {
                td.quiet { (instant(entry.at.as_ref())) }
                td { @if is_raw { (entry.text) } @else { (sentence(entry, entries, names)) } }
                td { @if !entry.journey.is_empty() { (names.journey_link(&entry.journey)) } }
            } } }
        } }
    }
}

/// The value of a field; empty if it is missing.
pub(super) fn field<'e>(entry: &'e TimelineEntry, name: &str) -> &'e str {
    entry.fields.get(name).map_or("", String::as_str)
}

/// What it tells, with its reason in words. Its journey stands beside it, so the instance is left
/// out.
pub(super) fn words(entry: &TimelineEntry) -> String {
    let instance = format!("#{} ", entry.instance);
    let text = entry.text.trim_prefix(&instance);
    let reason = entry.fields.get("reason").map_or("", String::as_str);
    match text.rfind(reason) {
        Some(at) if !reason.is_empty() => {
            let (before, after) = (&text[..at], &text[at + reason.len()..]);
            format!("{before}{}{after}", describe_reason(reason))
        }
        _ => text.to_owned(),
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
