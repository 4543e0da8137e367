//! The `brand` document: the name and appearance of the sender in messages and on hosted pages.

use std::collections::BTreeMap;

use journey_types::Value;
use journey_types::email::names_address;
use minijinja::value::Value as TemplateValue;

use crate::Rendered;
use crate::values::data;

/// The variable of templates and layouts.
pub(crate) const BRAND: &str = "brand";

/// The accent color without a brand: a blue that is legible on light and dark backgrounds.
const DEFAULT_COLOR: &str = "#2563eb";
/// The relative luminance at which black and white text have the same contrast (WCAG 2).
const EQUAL_CONTRAST_LUMINANCE: f64 = 0.179;

/// The sender's identity. Every field is optional.
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
pub struct Brand {
    /// The name that customers know.
    pub name: Option<String>,
    /// The `https` or `http` URL of the logo.
    pub logo: Option<String>,
    /// The accent color, as `#rrggbb`.
    pub color: Option<String>,
    /// The postal address. It can have several lines.
    pub address: Option<String>,
    /// Tells recipients why they get the emails, as a footer does.
    pub description: Option<String>,
    /// The phone number for customers.
    pub phone: Option<String>,
    /// The ISO 4217 code of the currency of prices.
    pub currency: Option<String>,
    /// The URL of the website.
    pub website: Option<String>,
    /// The URL of the Facebook page.
    pub facebook: Option<String>,
    /// The URL of the Instagram profile.
    pub instagram: Option<String>,
    /// The URL of the profile on X.
    pub twitter: Option<String>,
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
                *own = format!("{} <{}>", own.trim(), address_of(default));
            }
        }
    }

    /// The fields that templates can read, with their values.
    pub(crate) fn template_fields(&self) -> impl Iterator<Item = (&'static str, Option<&str>)> {
        let mut addresses = [&self.reply_to, &self.sender].into_iter().flatten();
        let email = addresses.find(|text| names_address(text));
        self.visible_fields().into_iter().chain([
            ("color", Some(self.color_or_default())),
            ("contrast_color", Some(self.contrast_color())),
            ("email", email.map(|text| address_of(text))),
        ])
    }

    /// The value of `brand` in a template, with `unset` for each field without a value.
    pub(crate) fn template_value(&self, unset: &TemplateValue) -> TemplateValue {
        let value =
            |(name, text): (_, Option<&str>)| (name, text.map_or_else(|| unset.clone(), data));
        TemplateValue::from_pairs(self.template_fields().map(value))
    }

    /// The fields that are set, for the canonical form.
    pub fn canonical_fields(&self) -> BTreeMap<String, Value> {
        let fields = self.visible_fields().into_iter().chain([
            ("color", self.color.as_deref()),
            ("sender", self.sender.as_deref()),
            ("reply_to", self.reply_to.as_deref()),
            ("public_url", self.public_url.as_deref()),
        ]);
        let set = fields.filter_map(|(name, text)| Some((name.to_owned(), Value::text(text?))));
        set.collect()
    }

    /// The fields that templates read as the document has them.
    fn visible_fields(&self) -> [(&'static str, Option<&str>); 10] {
        [
            ("name", self.name.as_deref()),
            ("logo", self.logo.as_deref()),
            ("address", self.address.as_deref()),
            ("description", self.description.as_deref()),
            ("phone", self.phone.as_deref()),
            ("currency", self.currency.as_deref()),
            ("website", self.website.as_deref()),
            ("facebook", self.facebook.as_deref()),
            ("instagram", self.instagram.as_deref()),
            ("twitter", self.twitter.as_deref()),
        ]
    }
}

/// The names of the fields that templates can read.
pub(crate) fn field_names() -> Vec<&'static str> {
    let brand = Brand::default();
    brand.template_fields().map(|(name, _)| name).collect()
}

/// The address in `Name <address>`, or a bare address.
fn address_of(mailbox: &str) -> &str {
    let address = mailbox.rsplit('<').next().unwrap_or(mailbox);
    address.trim_end_matches('>')
}
