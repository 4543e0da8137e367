//! Encodes text for its place in a request. Placeholders pass unchanged, and `fill.rs` encodes their
//! values in the same way at dispatch.

use journey_expression::one_of;
use journey_types::Value;
use journey_types::http_request::{METHODS, header_lines};

use crate::marks::{ADDRESS, ESCAPED_ADDRESS, is_mark};
use crate::text_filters::percent_encode;

pub(super) const CONTENT_TYPE: &str = "content-type";

/// How a value is written.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Encoding {
    /// In a path, a query or a form.
    Percent,
    /// Inside a JSON string.
    Json,
    /// In XML or HTML.
    Xml,
    /// In a header, which ends at a line break.
    Header,
    Plain,
}

impl Encoding {
    /// The encoding of the values in a body, by the `Content-Type` among the header lines.
    pub(super) fn of_body(headers: &str) -> Self {
        let found = header_lines(headers).find(|(name, _)| *name == CONTENT_TYPE);
        let media_type = found.and_then(|(_, value)| value.split(';').next());
        let media_type = media_type.unwrap_or_default().trim().to_ascii_lowercase();
        if media_type.contains("json") {
            Self::Json
        } else if media_type.ends_with("xml") || media_type.ends_with("html") {
            Self::Xml
        } else if media_type.ends_with("x-www-form-urlencoded") {
            Self::Percent
        } else {
            Self::Plain
        }
    }

    pub(super) fn encode(self, text: &str) -> String {
        match self {
            Self::Percent => percent_encode_unless(text, is_mark),
            Self::Json => {
                let quoted = Value::text(text).to_string();
                quoted[1..quoted.len() - 1].to_owned()
            }
            Self::Xml => entities(text).replace('"', "&quot;").replace('\'', "&#39;"),
            Self::Header => text.replace(char::is_control, " "),
            Self::Plain => text.to_owned(),
        }
    }
}

/// Escapes the three characters that Slack reads as markup.
pub(super) fn entities(text: &str) -> String {
    text.replace('&', "&amp;")
        .replace('<', "&lt;")
        .replace('>', "&gt;")
}

/// Like [`entities`], and arranges the same for the address, which is filled in later.
pub(super) fn escape_markup(text: &str) -> String {
    entities(text).replace(ADDRESS, ESCAPED_ADDRESS.encode_utf8(&mut [0; 4]))
}

/// Encodes the characters of the author's path that a URL cannot contain.
pub(super) fn encode_path_literal(text: &str) -> String {
    percent_encode_unless(text, |it| "/?%!$&'()*+,;=:@".contains(it))
}

fn percent_encode_unless(text: &str, is_kept: impl Fn(char) -> bool) -> String {
    let mut encoded = String::with_capacity(text.len());
    for letter in text.chars() {
        if is_kept(letter) {
            encoded.push(letter)
        } else {
            encoded.push_str(&percent_encode(letter.encode_utf8(&mut [0; 4])))
        }
    }
    encoded
}

/// Adds the leading `/` that an author may leave out.
pub fn rooted(path: String) -> String {
    if path.is_empty() || path.starts_with(['/', '?']) {
        path
    } else {
        format!("/{path}")
    }
}

/// Returns the method in upper case.
///
/// # Errors
/// If the method is not supported.
pub fn checked_method(text: &str) -> Result<String, String> {
    let method = text.trim().to_ascii_uppercase();
    if METHODS.contains(&method.as_str()) {
        Ok(method)
    } else {
        Err(format!("the method must be {}", one_of(METHODS)))
    }
}
