//! Events in the native form, one a line.

use std::io::{BufWriter, Write};

use journey_types::terminal_text;
use serde_json::Value;

use super::ArchiveReader;

pub(super) async fn write(reader: &mut ArchiveReader, out: impl Write) -> anyhow::Result<()> {
    let mut out = BufWriter::new(out);
    while let Some(received) = reader.next().await? {
        let event = received.event;
        let texts = [
            ("workspace", event.workspace),
            ("customer_id", event.customer_id),
            ("source", event.source),
            ("id", event.id),
            ("name", event.name),
            ("occurred_at", received.occurred_at.to_string()),
            ("channel", event.channel),
            ("device", event.device),
        ];
        out.write_all(b"{")?;
        for (field, text) in texts.into_iter().filter(|(_, text)| !text.is_empty()) {
            let text = terminal_text(&Value::String(text).to_string());
            write!(out, "\"{field}\":{text},")?;
        }
        // As the node wrote them: no number passes through a double.
        writeln!(
            out,
            "\"properties\":{}}}",
            terminal_text(&event.properties_json)
        )?;
    }
    Ok(out.flush()?)
}
