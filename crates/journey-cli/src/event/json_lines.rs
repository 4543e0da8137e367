//! Events in the native form, one a line.

use std::io::Write;

use journey_types::terminal_text;

use super::ArchiveReader;

/// The size at which the collected lines are written.
const BUFFER_SIZE_BYTES: usize = 64 * 1024;

pub(super) async fn write(reader: &mut ArchiveReader, mut out: impl Write) -> anyhow::Result<()> {
    let mut lines = Vec::new();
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
        lines.push(b'{');
        for (field, text) in texts.iter().filter(|(_, text)| !text.is_empty()) {
            serde_json::to_writer(&mut lines, field)?;
            lines.push(b':');
            serde_json::to_writer(&mut lines, text)?;
            lines.push(b',');
        }
        // As the node wrote them: no number passes through a double.
        writeln!(lines, "\"properties\":{}}}", event.properties_json)?;
        if lines.len() >= BUFFER_SIZE_BYTES {
            write_escaped(&mut lines, &mut out)?;
        }
    }
    write_escaped(&mut lines, &mut out)?;
    Ok(out.flush()?)
}

/// Writes and clears the collected lines.
fn write_escaped(lines: &mut Vec<u8>, out: &mut impl Write) -> anyhow::Result<()> {
    out.write_all(terminal_text(str::from_utf8(lines)?).as_bytes())?;
    lines.clear();
    Ok(())
}
