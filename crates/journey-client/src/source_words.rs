//! Human-readable descriptions of a source's status.

use journey_proto::v1 as wire;

/// `reading`, `failing` and so on.
#[must_use]
pub fn source_state_word(state: wire::SourceState) -> String {
    let name = state.as_str_name();
    name.trim_start_matches("SOURCE_STATE_").to_lowercase()
}

/// Describes the position at which a source partition resumes, for this kind of source.
#[must_use]
pub fn watermark_words(kind: &str, watermark: &wire::Watermark) -> String {
    let (track, next) = (watermark.track, watermark.next.unwrap_or_default());
    let serial = next.serial;
    match kind {
        "kafka" => format!("partition {track} at offset {serial}"),
        "nats" => format!("message {serial}"),
        "postgres" => format!("transaction {serial}"),
        "folder" if serial == 0 => format!("directory {track} before its first file"),
        "folder" if next.part == 0 => format!("directory {track} after file {}", serial - 1),
        "folder" => format!("directory {track} in file {serial} at line {}", next.part),
        _ => format!("source partition {track} at {serial}"),
    }
}
