//! The `brand` document: the name and look of the sender in layouts and on hosted pages.

use std::collections::BTreeMap;

use journey_types::Value;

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
        match luminance > EQUAL_CONTRAST_LUMINANCE {
            true => "#000000",
            false => "#ffffff",
        }
    }

    /// The fields that are set, for the canonical form.
    pub(crate) fn canonical_fields(&self) -> BTreeMap<String, Value> {
        let fields = [
            ("name", &self.name),
            ("logo", &self.logo),
            ("color", &self.color),
            ("address", &self.address),
        ];
        let set = fields
            .into_iter()
            .filter_map(|(name, text)| Some((name.to_owned(), Value::text(text.as_deref()?))));
        set.collect()
    }
}
