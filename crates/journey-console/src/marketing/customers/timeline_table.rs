//! Timeline entries as a table, and as the rows of an export.

use journey_client::wire::TimelineEntry;
use journey_client::wire_to_timestamp;
use journey_customer::kernel::describe_reason;
use maud::{Html, ToHtml as _, html};

use super::activity::sentence;
use crate::operations::bulk::Names;
use crate::widgets::download::{Cell, Row};
use crate::widgets::format::instant;
use crate::widgets::table::Table;

/// Entries, the latest first. With `is_raw`, they have the node's own text.
pub(super) fn table(entries: &[TimelineEntry], names: &Names, is_raw: bool) -> Html {
    Table::of(entries.iter().rev())
        .class("happenings")
        .plain(
            "Time",
            |it| html! { span.quiet { (instant(it.at.as_ref())) } },
        )
        .plain(
            "Activity",
            |it| html! { @if is_raw { (it.text) } @else { (sentence(it, entries, names)) } },
        )
        .plain(
            "Journey",
            |it| html! { @if !it.journey.is_empty() { (names.journey_link(&it.journey)) } },
        )
        .to_html()
}

/// The value of a field; empty if it is missing.
pub(super) fn field<'e>(entry: &'e TimelineEntry, name: &str) -> &'e str {
    entry.fields.get(name).map_or("", String::as_str)
}

/// The entry's text with its reason in words. The instance is omitted, because the journey is shown.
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
