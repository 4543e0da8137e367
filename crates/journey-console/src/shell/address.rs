//! URLs with parts that users have typed, such as customer ids, names and page tokens.

use std::fmt::Write as _;

/// A text as one path segment, whatever it contains.
pub(crate) fn segment(text: &str) -> String {
    let prefix = needs_escape(text).then_some(ESCAPE);
    String::from_iter(prefix) + &encoded(text)
}

/// Appends a query. Empty values are omitted.
pub(crate) fn with_query(path: impl Into<String>, pairs: &[(&str, &str)]) -> String {
    let mut url = path.into();
    for (name, value) in pairs.iter().filter(|(_, value)| !value.is_empty()) {
        url.push(if url.contains('?') { '&' } else { '?' });
        url.extend([encoded(name), "=".to_owned(), encoded(value)]);
    }
    url
}

/// Percent-encodes a text for any place in a URL.
pub(crate) fn encoded(text: &str) -> String {
    let mut encoded = String::with_capacity(text.len());
    for byte in text.bytes() {
        if byte.is_ascii_alphanumeric() || b"-._~".contains(&byte) {
            encoded.push(char::from(byte));
        } else {
            write!(encoded, "%{byte:02X}").expect("writing to a string cannot fail");
        }
    }
    encoded
}

/// The prefix of a segment that would be lost otherwise.
const ESCAPE: char = '~';

/// Reverses [`segment`] for a segment that the router has percent-decoded.
pub(crate) fn decode_segment(segment: &str) -> &str {
    let unescaped = segment.strip_prefix(ESCAPE);
    unescaped
        .filter(|text| needs_escape(text))
        .unwrap_or(segment)
}

/// Browsers resolve `.` and `..` even if they are encoded, and a route matches no empty segment. A
/// text that looks like an escaped one is escaped again.
fn needs_escape(text: &str) -> bool {
    matches!(text.trim_start_matches(ESCAPE), "" | "." | "..")
}

#[cfg(test)]
mod tests;
