//! Shortens remote responses for use in failure reasons.

use crate::limits::REASON_ANSWER_CHARS_MAX;
use crate::redaction::redact_response;

/// Truncates external text to one line without control characters or the connector's secrets.
pub(crate) fn shortened(bytes: &[u8]) -> String {
    let text = redact_response(&String::from_utf8_lossy(bytes));
    let words: Vec<&str> = text.split_whitespace().collect();
    let line = words.join(" ");
    let shown = line.chars().filter(|shown| !shown.is_control());
    shown.take(REASON_ANSWER_CHARS_MAX).collect()
}
