//! The format of an email's body, and the buttons that change it.

use journey_edit::Value;
use journey_model::document_format;
use maud::{Html, html};

use super::controls::{EDITABLE, body_key};
use super::conversion::convert;
use super::visual::Branding;

/// How the body of an email is written.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Format {
    /// The value of its button.
    pub(super) label: &'static str,
    /// The field of the variant.
    key: &'static str,
}

const fn format(label: &'static str, key: &'static str) -> Format {
    Format { label, key }
}

pub(super) const VISUAL: Format = format("Visual", "mjml");
pub(super) const MARKDOWN: Format = format("Markdown", "markdown");
pub(super) const MJML: Format = format("MJML", "mjml");
const ALL: [Format; 4] = [VISUAL, MARKDOWN, MJML, format("HTML", "html")];

impl Format {
    pub(super) fn named(label: &str) -> Option<Self> {
        ALL.into_iter().find(|it| it.label == label)
    }

    /// `None` for a variant that has only a `body`.
    pub(super) fn of(variant: &Value, shows_source: bool) -> Option<Self> {
        match body_key(variant) {
            "mjml" if shows_source => Some(MJML),
            key => ALL.into_iter().find(|it| it.key == key),
        }
    }

    /// Converts the body to this format. Returns false, and changes nothing, if the body has no
    /// equivalent and `may_clear` is false.
    pub(super) fn apply(
        self,
        variant: &mut Value,
        branding: Branding<'_>,
        may_clear: bool,
    ) -> bool {
        let old_key = body_key(variant);
        if old_key == self.key {
            return true;
        }
        let converted = convert(variant, self.key, branding);
        let Some(body) = converted.or_else(|| may_clear.then(String::new)) else {
            return false;
        };
        // A complete document has no layout, and MJML shares no layout with the other formats.
        if [old_key, self.key].contains(&"mjml") || document_format(&body).is_some() {
            variant.remove("layout");
        }
        let later = EDITABLE.iter().skip_while(|it| **it != "body");
        variant.remove(old_key);
        variant.set_before(self.key, body.into(), &later.copied().collect::<Vec<_>>());
        true
    }
}

/// The buttons. `unconfirmed` is a format that the body could not be converted to.
pub(super) fn choice(current: Option<Format>, unconfirmed: Option<Format>) -> Html {
    html! { div {
        div.format-choice role="group" aria-label="Format" {
            span aria-hidden="true" { "Format" }
            @for format in ALL {
                button name="format" value=(format.label) aria-pressed=(current == Some(format)) {
                    (format.label)
                }
            }
            @if current == Some(VISUAL) { a href="#preview" { "Go to preview" } }
        }
        @if let Some(format) = unconfirmed { div.callout.warn role="alert" {
            p { "This body cannot be converted to the format " (format.label) ", so nothing has changed." }
            button.danger name="clear_for" value=(format.label) { "Clear and switch" }
        } }
    } }
}
