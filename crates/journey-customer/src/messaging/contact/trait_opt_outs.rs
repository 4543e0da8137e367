//! Reads the traits of `identify` in which other tools keep an opt-out. No trait ever opts in, and
//! an unreadable value counts as an opt-out.

use journey_model::Catalog;
use journey_types::{Channel, CustomerEvent, IDENTIFY, Value, read_json};

use super::ConsentScope;
use super::spelling::{boolean, known_channel, text_of};

/// The traits, each with the boolean that opts out and with its channel.
const TRAITS: [(&str, bool, Option<&str>); 6] = [
    ("unsubscribed", true, None),
    ("email_subscribe", false, Some("email")),
    ("push_subscribe", false, Some("push")),
    ("accepts_marketing", false, Some("email")),
    ("accepts_email_marketing", false, Some("email")),
    ("accepts_sms_marketing", false, Some("sms")),
];
/// Customer.io's `{ topics: { NAME: bool }, channels: { NAME: bool } }`. It can be JSON text, and a
/// trait's name can be a path into it.
const PREFERENCES: &str = "cio_subscription_preferences";
/// Values that are not an opt-out in any of these traits.
const NEUTRAL_WORDS: [&str; 5] = ["", "null", "subscribed", "opted_in", "never_subscribed"];
/// A list import sends its own consent events, which follow the user's mapping of the columns.
const LIST_IMPORT_SOURCE: &str = "import_list";

fn is_preference(name: &str) -> bool {
    name.split('.').next() == Some(PREFERENCES)
}

/// The event's opt-outs, each with the name of its trait.
pub(super) fn of<'e>(event: &'e CustomerEvent, catalog: &Catalog) -> Vec<(&'e str, ConsentScope)> {
    let mut found = Vec::new();
    if event.name.as_str() != IDENTIFY || event.source.as_str() == LIST_IMPORT_SOURCE {
        return found;
    }
    for (name, value) in &event.properties {
        let mut channels = Vec::new();
        let known = TRAITS.iter().find(|it| it.0.eq_ignore_ascii_case(name));
        if let Some((_, _, channel)) = known.filter(|it| opts_out(value, it.1)) {
            channels.push(channel.and_then(|it| known_channel(catalog, it)));
        } else if is_preference(name) {
            let parsed = value.as_text().and_then(|it| read_json(it).ok());
            let value = parsed.as_ref().unwrap_or(value);
            read_preferences(name, value, catalog, &mut channels);
        }
        found.extend(channels.into_iter().map(|channel| {
            let scope = ConsentScope {
                purpose: None,
                channel,
                is_implicit: false,
            };
            (name.as_str(), scope)
        }));
    }
    found
}

fn opts_out(value: &Value, opt_out: bool) -> bool {
    let text = text_of(value).trim().to_ascii_lowercase();
    let is_neutral = *value == Value::Null || NEUTRAL_WORDS.contains(&text.as_str());
    !is_neutral && boolean(value) != Some(!opt_out)
}

/// Collects the channels that are opted out of. A topic has only a number, which names no purpose,
/// so it opts out of all purposes on all channels.
fn read_preferences(
    path: &str,
    value: &Value,
    catalog: &Catalog,
    channels: &mut Vec<Option<Channel>>,
) {
    if let Value::Map(fields) = value {
        for (name, value) in fields {
            read_preferences(&format!("{path}.{name}"), value, catalog, channels);
        }
    } else if opts_out(value, false) {
        let named = path.split_once(".channels.");
        let channel = named.and_then(|(_, name)| known_channel(catalog, name));
        if !channels.contains(&channel) {
            channels.push(channel);
        }
    }
}
