//! Messages as their customers read them, for people at a terminal.

use std::collections::BTreeMap;

use journey_dry_run::SentMessage;

/// `2026-01-05T09:00:00Z welcome sends hello on email, de`, and its fields below.
pub(crate) fn sent_text(message: &SentMessage) -> String {
    let SentMessage {
        at,
        journey,
        content,
        channel,
        ..
    } = message;
    let locale = message.locale.iter().map(|locale| format!(", {locale}"));
    let locale: String = locale.collect();
    let fields = fields_text(&message.rendered);
    format!("{at} {journey} sends {content} on {channel}{locale}\n{fields}")
}

/// The fields of a message, one below the other, their lines indented.
pub(crate) fn fields_text(rendered: &BTreeMap<String, String>) -> String {
    let width = rendered.keys().map(String::len).max().unwrap_or(0);
    let mut text = String::new();
    for (field, value) in rendered {
        let indent = format!("\n{:width$}", "", width = width + 4);
        let value = value.trim_end().replace('\n', &indent);
        text.push_str(&format!("  {field:width$}  {value}\n"));
    }
    text
}
