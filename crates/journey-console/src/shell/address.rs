//! Addresses of pages whose parts somebody has typed: ids of customers, names, tokens of pages.

use std::fmt::Write as _;

/// `/console/customers/default/Ann%2FB`: `parts` as one path, each a part of its own whatever it holds.
pub(crate) fn path(parts: &[&str]) -> String {
    let mut path = String::new();
    for part in parts {
        path.push('/');
        if is_vanishing(part) {
            path.push(STAY);
        }
        path.push_str(&encoded(part));
    }
    path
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
pub(crate) fn arrived(part: &str) -> &str {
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
