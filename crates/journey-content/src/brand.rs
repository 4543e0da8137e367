//! The `brand` document: the name and appearance of the sender in layouts and on hosted pages.

use std::collections::BTreeMap;

use journey_types::Value;
use journey_types::email::names_address;

use crate::Rendered;

/// The accent color without a brand: a blue that is legible on light and dark backgrounds.
const DEFAULT_COLOR: &str = "#2563eb";
/// The relative luminance at which black and white text have the same contrast (WCAG 2).
const EQUAL_CONTRAST_LUMINANCE: f64 = 0.179;

/// The sender's identity. Every field is optional.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Brand {
    /// The name that customers know.
    pub name: Option<String>,
    /// The `https` or `http` URL of the logo.
    pub logo: Option<String>,
    /// The accent color, as `#rrggbb`.
    pub color: Option<String>,
    /// The postal address. It can have several lines.
    pub address: Option<String>,
    /// The default `sender` of emails: a name, an address or both.
    pub sender: Option<String>,
    /// The default `reply_to` of emails.
    pub reply_to: Option<String>,
    /// The base URL of links on nodes that configure none, without a trailing slash.
    pub public_url: Option<String>,
}

impl Brand {
    /// The accent color, or the default one.
    #[must_use]
    pub fn color_or_default(&self) -> &str {
        self.color.as_deref().unwrap_or(DEFAULT_COLOR)
    }

    /// Black or white, whichever is more legible on the accent color.
    #[must_use]
    pub fn contrast_color(&self) -> &'static str {
        let color = self.color_or_default();
        let linear = |at: usize| {
            let digits = color.get(at..at + 2).unwrap_or_default();
            let level = u8::from_str_radix(digits, 16).unwrap_or_default();
            (f64::from(level) / 255.0).powf(2.2)
        };
        let luminance = 0.2126 * linear(1) + 0.7152 * linear(3) + 0.0722 * linear(5);
        if luminance > EQUAL_CONTRAST_LUMINANCE {
            "#000000"
        } else {
            "#ffffff"
        }
    }

    /// Adds the default `sender` and `reply_to` to an email. A sender that is only a name gets the
    /// default address.
    pub(crate) fn add_sender(&self, email: &mut Rendered) {
        for (field, default) in [("sender", &self.sender), ("reply_to", &self.reply_to)] {
            let Some(default) = default else {
                continue;
            };
            let own = email.entry(field.to_owned()).or_default();
            if own.trim().is_empty() {
                own.clone_from(default);
            } else if field == "sender" && !names_address(own) && names_address(default) {
                let address = default.rsplit('<').next().unwrap_or(default);
                *own = format!("{} <{}>", own.trim(), address.trim_end_matches('>'));
            }
        }
    }

    /// The fields that are set, for the canonical form.
    pub fn canonical_fields(&self) -> BTreeMap<String, Value> {
        let fields = [
            ("name", &self.name),
            ("logo", &self.logo),
            ("color", &self.color),
            ("address", &self.address),
            ("sender", &self.sender),
            ("reply_to", &self.reply_to),
            ("public_url", &self.public_url),
        ];
        let set = fields
            .into_iter()
            .filter_map(|(name, text)| Some((name.to_owned(), Value::text(text.as_deref()?))));
        set.collect()
    }
}
