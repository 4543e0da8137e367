//! The signed links of a message. A template renders placeholders, which are filled at dispatch.

use crate::Rendered;
use crate::marks::{ENCODED_LINKS, FIRST_BYTE, LINKS, is_mark, may_have_marks};
use crate::text_filters::percent_encode;

/// The variable with the link that shows the email in a browser.
pub(crate) const BROWSER_URL: &str = "browser_url";
/// The template variables, in the order of [`LINKS`].
pub(crate) const LINK_VARIABLES: [&str; 4] = [
    "unsubscribe_url",
    "preferences_url",
    "confirm_url",
    BROWSER_URL,
];

/// The public URLs of one message.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MessageLinks {
    /// The value of `unsubscribe_url`.
    pub unsubscribe: String,
    /// The value of `preferences_url`.
    pub preferences: String,
    /// The value of `confirm_url`.
    pub confirm: String,
    /// The value of `browser_url`.
    pub browser: String,
}

impl MessageLinks {
    /// The links in the order of [`LINKS`].
    pub(crate) fn urls(&self) -> [&str; 4] {
        [
            &self.unsubscribe,
            &self.preferences,
            &self.confirm,
            &self.browser,
        ]
    }

    /// Links for previews, tests and simulations.
    #[must_use]
    pub fn sample() -> Self {
        Self {
            unsubscribe: "https://example.com/unsubscribe".to_owned(),
            preferences: "https://example.com/preferences".to_owned(),
            confirm: "https://example.com/confirm".to_owned(),
            browser: "https://example.com/browser".to_owned(),
        }
    }
}

/// Whether a stored message needs its links at dispatch.
#[must_use]
pub fn has_link_placeholders(rendered: &Rendered) -> bool {
    let is_link = |letter| LINKS.contains(&letter) || ENCODED_LINKS.contains(&letter);
    rendered.values().any(|text| {
        let mut marks = memchr::memchr_iter(FIRST_BYTE, text.as_bytes());
        marks.any(|at| text[at..].starts_with(is_link))
    })
}

/// Replaces the placeholders with the links, or with nothing if there are none, and removes all
/// other marks. The links contain no characters that HTML would have to escape.
pub(crate) fn fill_links(text: &mut String, links: Option<&MessageLinks>) {
    if !may_have_marks(text) {
        return;
    }
    let urls = links.map_or([""; 4], MessageLinks::urls);
    let mut filled = String::with_capacity(text.len() + urls[0].len() + urls[1].len());
    let mut rest = text.as_str();
    while let Some(at) = memchr::memchr(FIRST_BYTE, rest.as_bytes()) {
        filled.push_str(&rest[..at]);
        let mut letters = rest[at..].chars();
        let letter = letters.next().unwrap_or_default();
        let url_of = |marks: [char; 4]| marks.iter().position(|it| *it == letter);
        if let Some(idx) = url_of(LINKS) {
            filled.push_str(urls[idx]);
        } else if let Some(idx) = url_of(ENCODED_LINKS) {
            filled.push_str(&percent_encode(urls[idx]));
        } else if !is_mark(letter) {
            filled.push(letter);
        }
        rest = letters.as_str();
    }
    filled.push_str(rest);
    *text = filled;
}
