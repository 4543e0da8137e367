//! Normalizes the values of identifying traits.

use std::collections::BTreeMap;

use journey_types::{IdentifierKind, Value, find_trait, phone};
use unicode_normalization::UnicodeNormalization;
use unicode_normalization::char::is_combining_mark;

/// The kind of value in a trait, which determines its normal form.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Normaliser {
    /// An e-mail address: in lower case.
    Email,
    /// A phone number: its digits, prefixed with `+` if it has a country code.
    Phone,
    /// A name: its words in lower case, without accents, in alphabetical order.
    Name,
    /// A full or partial postal address: like a name, but in the original word order.
    Address,
    /// Anything else, such as a date of birth or the number of a card: its letters and digits.
    Code,
}

impl Normaliser {
    pub(super) const WORDS: [(&str, Self); 5] = [
        ("email", Self::Email),
        ("phone", Self::Phone),
        ("name", Self::Name),
        ("address", Self::Address),
        ("code", Self::Code),
    ];

    /// The keyword in documents.
    #[must_use]
    pub const fn word(self) -> &'static str {
        Self::WORDS[self as usize].0
    }

    /// The kind of identifier that these values create, if any.
    #[must_use]
    pub const fn kind(self) -> Option<IdentifierKind> {
        match self {
            Self::Email => Some(IdentifierKind::Email),
            Self::Phone => Some(IdentifierKind::Phone),
            Self::Name | Self::Address | Self::Code => None,
        }
    }

    /// Converts a value to text. Ids and phone numbers can be numbers, and addresses objects.
    #[must_use]
    pub fn text_of(value: &Value) -> Option<String> {
        let text = match value {
            Value::Text(text) => text.clone(),
            Value::Int(_) | Value::Double(_) => value.as_integer()?.to_string(),
            Value::Time(_) => value.to_string(),
            Value::Map(parts) => parts
                .values()
                .filter_map(Self::text_of)
                .collect::<Vec<_>>()
                .join(" "),
            Value::Null | Value::Bool(_) | Value::List(_) => return None,
        };
        (!text.trim().is_empty()).then_some(text)
    }

    /// Appends the [`Self::Code`] form of a text. A search calls this for every customer.
    pub fn push_code(text: &str, code: &mut String) {
        if text.is_ascii() {
            let kept = text.bytes().filter(u8::is_ascii_alphanumeric);
            code.extend(kept.map(|byte| char::from(byte.to_ascii_lowercase())));
        } else {
            code.extend(words(text));
        }
    }

    /// A customer's name for lists, from the usual traits.
    #[must_use]
    pub fn display_name(traits: &BTreeMap<String, Value>) -> Option<String> {
        let any_of = |names: [&str; 2]| {
            names
                .iter()
                .find_map(|it| Self::text_of(find_trait(traits, it)?))
        };
        let parts = [["first_name", "firstName"], ["last_name", "lastName"]].map(any_of);
        let joined = parts
            .into_iter()
            .flatten()
            .reduce(|first, last| format!("{first} {last}"));
        any_of(["name", "full_name"]).or(joined)
    }

    /// Returns the normal form, or `None` if the text is invalid for this kind.
    #[must_use]
    pub fn normalise(self, text: &str) -> Option<String> {
        let normal = match self {
            Self::Email => {
                let address: String = text.trim().to_lowercase().nfc().collect();
                let (local, domain) = address.rsplit_once('@')?;
                (!local.is_empty() && !domain.is_empty()).then_some(address)?
            }
            Self::Phone => phone::normalize(text)?,
            Self::Name => {
                let mut words = words(text);
                words.sort_unstable();
                words.join(" ")
            }
            Self::Address => words(text).join(" "),
            Self::Code => {
                let mut code = String::new();
                Self::push_code(text, &mut code);
                code
            }
        };
        (!normal.is_empty()).then_some(normal)
    }
}

fn words(text: &str) -> Vec<String> {
    let plain: String = text
        .nfkd()
        .filter(|it| !is_combining_mark(*it) && !matches!(it, '\'' | '’'))
        .collect();
    let plain = plain.to_lowercase().replace('ß', "ss");
    let words = plain.split(|it: char| !it.is_alphanumeric());
    words
        .filter(|word| !word.is_empty())
        .map(str::to_owned)
        .collect()
}

#[cfg(test)]
mod tests {
    use super::Normaliser::{Address, Code, Email, Name, Phone};

    #[test]
    fn usual_spellings_come_to_one() {
        for (form, text, normal) in [
            (
                Email,
                " Ann.B+shop@Example.COM ",
                Some("ann.b+shop@example.com"),
            ),
            (Email, "n/a", None),
            (Phone, "+49 (0) 171 / 555-0100", Some("+491715550100")),
            (Phone, "0049 171 5550100", Some("+491715550100")),
            (Phone, "(+49) 171 5550100", Some("+491715550100")),
            (Phone, "(0171) 5550100", Some("01715550100")),
            (Phone, "+1 555 0100 ext 7", None),
            (Phone, "12", None),
            (Name, "O’Brien, Zoë", Some("obrien zoe")),
            (Name, "zoe\u{308} o'brien", Some("obrien zoe")),
            (Address, "Große Straße  5a", Some("grosse strasse 5a")),
            (Code, "1990-04-01", Some("19900401")),
            (Code, " - ", None),
        ] {
            assert_eq!(form.normalise(text).as_deref(), normal, "{text}");
        }
    }
}
