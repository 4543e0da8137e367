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
    /// The name of the consent to tracking.
    pub(super) tracking: &'static str,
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
    pub(super) choose_topic: &'static str,
}

impl Words {
    /// The language of the customer's locale, or else the browser's first supported language, or
    /// else English.
    pub(super) fn choose(locale: Option<&str>, headers: &HeaderMap) -> &'static Self {
        let found = preferred_locales(locale, headers)
            .into_iter()
            .find_map(|tag| {
                let language = tag.split(['-', '_']).next()?.to_ascii_lowercase();
                let language = match language.as_str() {
                    "no" | "nn" => "nb",
                    other => other,
                };
                LANGUAGES.iter().find(|it| it.lang == language)
            });
        found.unwrap_or(&LANGUAGES[0])
    }
}

/// The customer's locale, and then the browser's languages from the most to the least preferred.
pub(super) fn preferred_locales<'l>(
    locale: Option<&'l str>,
    headers: &'l HeaderMap,
) -> Vec<&'l str> {
    let accepted = headers
        .get(ACCEPT_LANGUAGE)
        .and_then(|value| value.to_str().ok());
    let weighted = accepted.unwrap_or_default().split(',').filter_map(|range| {
        let (tag, weight) = range.split_once(';').unwrap_or((range, "q=1"));
        let weight: f32 = weight.trim().strip_prefix("q=")?.parse().ok()?;
        (weight > 0.0).then_some((tag, weight))
    });
    let mut weighted: Vec<_> = weighted.collect();
    weighted.sort_by(|(_, left), (_, right)| right.total_cmp(left));
    let tags = weighted.into_iter().map(|(tag, _)| tag);
    locale.into_iter().chain(tags).map(str::trim).collect()
}

#[cfg(test)]
mod tests;
