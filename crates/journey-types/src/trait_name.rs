//! The rule for trait names that imports, the APIs, expressions, templates and translators share.
//!
//! Tools spell one trait in many ways, such as `Loyalty Tier`, `loyalty-tier` and `loyalty_tier`.
//! The last one is its standard name.

use std::borrow::Cow;
use std::collections::BTreeMap;

use crate::nfc::nfc;

/// The names that other tools export for the traits that channels use.
const SYNONYMS: [(&str, &str); 4] = [
    ("e_mail", "email"),
    ("email_address", "email"),
    ("e_mail_address", "email"),
    ("phone_number", "phone"),
];
/// The traits that decide where, when and in which language a message is sent. They have only one
/// spelling, so that a field such as `Phone` cannot redirect messages.
const EXACT_TRAITS: [&str; 8] = [
    "email",
    "phone",
    "also_known_as",
    "preferred_channel",
    "locale",
    "zone",
    "timezone",
    "time_zone",
];
/// Symbols that can be the only difference between two traits, as in `Discount %` and `Discount $`.
const SIGNIFICANT_SYMBOLS: [char; 9] = ['%', '$', '#', '+', '*', '@', '<', '>', '='];

/// The words of a name in lower case. Punctuation and the capitals of camel case separate them.
#[must_use]
pub fn name_words(name: &str) -> Vec<String> {
    let (mut spaced, mut previous) = (String::new(), ' ');
    for letter in name.chars() {
        if letter.is_uppercase() && previous.is_lowercase() {
            spaced.push(' ');
        }
        spaced.push(letter);
        previous = letter;
    }
    // Scripts such as Devanagari have marks that are not alphanumeric.
    let words =
        spaced.split(|letter: char| letter.is_whitespace() || letter.is_ascii_punctuation());
    words
        .filter(|word| !word.is_empty())
        .map(str::to_lowercase)
        .collect()
}

/// A name such as `firstName` stays as it is. A title such as `First Name` becomes `first_name`.
fn standard_name(name: &str) -> Cow<'_, str> {
    let name = nfc(name.trim());
    let is_code = !name.starts_with(char::is_uppercase)
        && name
            .chars()
            .all(|letter| letter.is_alphanumeric() || letter == '_');
    if is_code {
        name
    } else {
        Cow::Owned(name_words(&name).join("_"))
    }
}

/// The trait that a column or another tool's field becomes. Empty if the name has no word.
#[must_use]
pub fn imported_trait_name(name: &str) -> String {
    let name = standard_name(name);
    let synonym = SYNONYMS.iter().find(|(synonym, _)| *synonym == name);
    synonym.map_or_else(|| name.to_string(), |(_, own)| (*own).to_owned())
}

/// Whether a name has only `a` to `z`, digits and `_`. Such a name is its own [`trait_key`].
#[inline]
#[must_use]
pub fn is_plain_name(name: &[u8]) -> bool {
    let is_plain = |byte: &u8| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'_');
    name.iter().all(is_plain)
}

/// The key that all spellings of one trait have in common: usually its standard name.
#[must_use]
pub fn trait_key(name: &str) -> Cow<'_, str> {
    if is_plain_name(name.as_bytes()) {
        return Cow::Borrowed(name);
    }
    let standard = standard_name(name);
    let is_distinct = |standard: &str| {
        standard.is_empty()
            || EXACT_TRAITS.contains(&standard)
            // Klaviyo and Mixpanel start their own fields with `$`.
            || name.trim().trim_prefix('$').contains(SIGNIFICANT_SYMBOLS)
    };
    if standard != name && is_distinct(&standard) {
        nfc(name.trim())
    } else {
        standard
    }
}

/// Looks up a trait by its exact name, or else by any other spelling.
#[must_use]
pub fn find_trait<'t, V>(traits: &'t BTreeMap<String, V>, name: &str) -> Option<&'t V> {
    traits.get(name).or_else(|| {
        let key = trait_key(name);
        let mut traits = traits.iter();
        traits.find_map(|(other, value)| (trait_key(other) == key).then_some(value))
    })
}

#[cfg(test)]
mod tests {
    use super::{imported_trait_name, trait_key};

    #[test]
    fn the_spellings_of_a_trait_have_the_key_that_an_import_stores() {
        for name in [
            "Loyalty Tier",
            " loyalty_tier ",
            "loyalty-tier",
            "LoyaltyTier",
            "$loyalty_tier",
            "Loyalty tier?",
        ] {
            assert_eq!(trait_key(name), "loyalty_tier", "{name}");
            assert_eq!(imported_trait_name(name), "loyalty_tier", "{name}");
        }
        assert_eq!(trait_key("Cafe\u{301}"), "caf\u{e9}");
        assert_eq!(imported_trait_name("Email Address"), "email");
    }

    #[test]
    fn code_names_addresses_and_names_with_symbols_stay_distinct() {
        for name in [
            "firstName",
            "Email",
            "$phone",
            "phone_number",
            "Discount %",
            "C++",
            "?",
        ] {
            assert_eq!(trait_key(name), name);
            assert_eq!(trait_key(&format!(" {name} ")), name);
        }
    }
}
