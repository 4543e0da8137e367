//! The texts of the hosted pages, and the choice of their language.

use axum::http::HeaderMap;
use axum::http::header::ACCEPT_LANGUAGE;

use super::languages::LANGUAGES;

/// The texts in one language.
#[derive(Debug)]
pub(super) struct Words {
    /// The language's code in ISO 639-1.
    pub(super) lang: &'static str,
    pub(super) unsubscribe_title: &'static str,
    pub(super) unsubscribe: &'static str,
    pub(super) unsubscribed: &'static str,
    pub(super) all_topics: &'static str,
    pub(super) service_note: &'static str,
    pub(super) confirm_title: &'static str,
    pub(super) confirm: &'static str,
    pub(super) confirmed: &'static str,
    pub(super) preferences: &'static str,
    pub(super) email: &'static str,
    pub(super) allow: &'static str,
    pub(super) save: &'static str,
    pub(super) saved: &'static str,
    pub(super) unsubscribe_all: &'static str,
    pub(super) invalid: &'static str,
    pub(super) inactive: &'static str,
    pub(super) use_latest: &'static str,
    pub(super) unavailable: &'static str,
    pub(super) try_again: &'static str,
    pub(super) check_entries: &'static str,
}

impl Words {
    /// The language of the customer's locale, or else the browser's first supported language, or
    /// else English.
    pub(super) fn choose(locale: Option<&str>, headers: &HeaderMap) -> &'static Self {
        let accepted = headers.get(ACCEPT_LANGUAGE).and_then(|it| it.to_str().ok());
        let mut tags = locale
            .into_iter()
            .chain(accepted.unwrap_or_default().split(','));
        let found = tags.find_map(|tag| {
            let language = tag
                .trim()
                .split(['-', '_', ';'])
                .next()?
                .to_ascii_lowercase();
            let language = match language.as_str() {
                "no" | "nn" => "nb",
                other => other,
            };
            LANGUAGES.iter().find(|it| it.lang == language)
        });
        found.unwrap_or(&LANGUAGES[0])
    }
}

#[cfg(test)]
mod tests;
