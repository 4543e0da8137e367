//! URLs with parts that users have typed, such as customer ids, names and page tokens.

use std::fmt::Write as _;

/// `/console/customers/default/Ann%2FB`: one path segment for each part, whatever it contains.
pub(crate) fn path(parts: &[&str]) -> String {
    String::from_iter(parts.iter().map(|part| format!("/{}", segment(part))))
}

/// A text as one path segment.
pub(crate) fn segment(text: &str) -> String {
    let prefix = is_vanishing(text).then_some(STAY);
    String::from_iter(prefix) + &encoded(text)
}

/// The same with values behind its `?`; those that are empty ask for nothing and are left out.
pub(crate) fn with_query(path: impl Into<String>, pairs: &[(&str, &str)]) -> String {
    let mut address = path.into();
    let mut sign = if address.contains('?') { '&' } else { '?' };
    for (name, value) in pairs.iter().filter(|(_, value)| !value.is_empty()) {
        let (name, value) = (encoded(name), encoded(value));
        write!(address, "{sign}{name}={value}").expect("a text takes all that is written to it");
        sign = '&';
    }
    address
}

/// Text as it may stand anywhere in an address.
pub(crate) fn encoded(text: &str) -> String {
    let mut encoded = String::with_capacity(text.len());
    for byte in text.bytes() {
        if byte.is_ascii_alphanumeric() || b"-._~".contains(&byte) {
            encoded.push(char::from(byte));
        } else {
            write!(encoded, "%{byte:02X}").expect("a text takes all that is written to it");
        }
    }
    encoded
}

/// Stands before a part that would not arrive otherwise.
const STAY: char = '~';

/// What [`path`] was given, from a part of a path that has arrived and is decoded.
pub(crate) fn decode_segment(part: &str) -> &str {
    let given = part.strip_prefix(STAY);
    given.filter(|given| is_vanishing(given)).unwrap_or(part)
}

/// Browsers take `.` and `..` for ways through directories, encoded or not, and a route knows no
/// empty parts. Those that look like what stands for one of these are written in the same way.
fn is_vanishing(part: &str) -> bool {
    matches!(part.trim_start_matches(STAY), "" | "." | "..")
}

#[cfg(test)]
mod tests;
