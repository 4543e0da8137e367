//! The usual spellings of booleans, channels and purposes in consent events and delivery reports.

use journey_model::{Catalog, SERVICE_PURPOSE};
use journey_types::{Channel, CustomerEvent, Value};

use super::ALL_JOURNEYS;

const TRUE_WORDS: [&str; 7] = ["true", "t", "yes", "y", "1", "on", "granted"];
const FALSE_WORDS: [&str; 8] = ["false", "f", "no", "n", "0", "off", "denied", ""];

/// Channel names that are understood even before a document mentions them, with their synonyms.
const USUAL_CHANNELS: [(&str, &str); 6] = [
    ("email", "email"),
    ("mail", "email"),
    ("sms", "sms"),
    ("text", "sms"),
    ("push", "push"),
    ("whatsapp", "whatsapp"),
];

/// The property of that name in any letter case. A null counts as absent.
pub(in crate::messaging) fn property<'e>(
    event: &'e CustomerEvent,
    name: &str,
) -> Option<&'e Value> {
    let in_any_case = || {
        let mut properties = event.properties.iter();
        let found = properties.find(|(key, _)| key.eq_ignore_ascii_case(name));
        found.map(|(_, value)| value)
    };
    let value = event.properties.get(name).or_else(in_any_case);
    value.filter(|value| **value != Value::Null)
}

/// Reads `true`, `1`, `"Yes"`, `"FALSE"`, an empty string and the like.
pub(in crate::messaging) fn boolean(value: &Value) -> Option<bool> {
    if let Value::Bool(value) = value {
        return Some(*value);
    }
    let text = text_of(value);
    let is_among = |words: &[&str]| words.iter().any(|it| it.eq_ignore_ascii_case(text.trim()));
    let is_true = is_among(&TRUE_WORDS);
    (is_true || is_among(&FALSE_WORDS)).then_some(is_true)
}

/// A string as it is; any other value as it is printed.
pub(super) fn text_of(value: &Value) -> String {
    value
        .as_text()
        .map_or_else(|| value.simplified_json(), str::to_owned)
}

/// The channel with this name, ignoring letter case and punctuation.
pub(in crate::messaging) fn known_channel(catalog: &Catalog, name: &str) -> Option<Channel> {
    let usual = || {
        let (_, channel) = USUAL_CHANNELS.iter().find(|(it, _)| is_alike(it, name))?;
        Channel::new(*channel).ok()
    };
    closest(catalog.channels().map(Channel::as_str), name)
        .and_then(|it| Channel::new(it).ok())
        .or_else(usual)
}

/// The purpose with this name, ignoring letter case and punctuation.
pub(super) fn known_purpose<'c>(catalog: &'c Catalog, name: &str) -> Option<&'c str> {
    let purposes = published_purposes(catalog).chain([SERVICE_PURPOSE, ALL_JOURNEYS]);
    closest(purposes, name)
}

/// The purposes that policies, journeys and forms name.
pub(super) fn published_purposes(catalog: &Catalog) -> impl Iterator<Item = &str> + Clone {
    let plans = catalog
        .journeys
        .values()
        .flat_map(|it| it.versions.values());
    let of_journeys = plans.map(|plan| plan.policy.purpose.as_str());
    let declared = catalog.policies.purposes.keys().map(String::as_str);
    let topics = catalog.topics.iter().map(|(id, _)| id);
    declared.chain(topics).chain(of_journeys)
}

/// An exact match comes first: `in_app` and `inapp` may both be published.
fn closest<'n>(mut names: impl Iterator<Item = &'n str> + Clone, name: &str) -> Option<&'n str> {
    let exact = names.clone().find(|it| *it == name);
    exact.or_else(|| names.find(|it| is_alike(it, name)))
}

fn is_alike(one: &str, other: &str) -> bool {
    fn letters(text: &str) -> impl Iterator<Item = char> {
        let letters = text.chars().filter(|it| it.is_alphanumeric());
        letters.flat_map(char::to_lowercase)
    }
    letters(one).eq(letters(other))
}
