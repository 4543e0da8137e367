//! A plain text for customers, in one or several languages.

pub(crate) mod read;

use std::collections::BTreeMap;

use journey_types::Value;

/// An author's text, with its translations.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LocalizedText {
    /// The text for customers whose locale is not listed: the first one in the document.
    fallback: String,
    /// By locale in lowercase.
    by_locale: BTreeMap<String, String>,
}

impl LocalizedText {
    /// A text without translations.
    pub(crate) const fn new(fallback: String) -> Self {
        Self {
            fallback,
            by_locale: BTreeMap::new(),
        }
    }

    /// The text for a locale: that of `de-AT`, else of `de`, else the first one.
    #[must_use]
    pub fn text(&self, locale: Option<&str>) -> &str {
        self.for_locales(locale)
    }

    /// The translation for the first of the locales that has one, or else the first text.
    pub fn for_locales<'l>(&self, locales: impl IntoIterator<Item = &'l str>) -> &str {
        let mut texts = locales.into_iter().filter_map(|locale| {
            let locale = locale.replace('_', "-").to_lowercase();
            let mut parents = std::iter::successors(Some(locale.as_str()), |tag| {
                tag.rsplit_once('-').map(|(parent, _)| parent)
            });
            parents.find_map(|tag| self.by_locale.get(tag))
        });
        texts.next().unwrap_or(&self.fallback)
    }

    pub(crate) fn canonical(&self) -> Value {
        let texts = self.by_locale.iter();
        let texts = texts.map(|(locale, text)| (locale.as_str(), text));
        let texts = texts.chain([("default", &self.fallback)]);
        let texts = texts.map(|(locale, text)| (locale.to_owned(), Value::text(text.as_str())));
        Value::Map(texts.collect())
    }
}
