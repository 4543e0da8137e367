//! Reads the events `consent` and `unsubscribed`.
//!
//! An opt-out is never ignored: a part that cannot be understood is taken in its widest sense. A
//! yes is never widened.

use std::collections::BTreeMap;
use std::fmt;

use journey_model::limits::PURPOSE_SIZE_BYTES_MAX;
use journey_model::{Catalog, MARKETING_PURPOSE};
use journey_types::{Channel, CustomerEvent, IDENTIFY, Value};

use super::spelling::{
    boolean, known_channel, known_purpose, property, published_purposes, text_of,
};
use super::{ConsentScope, trait_opt_outs};
use crate::kernel::OWN_SOURCE;
use crate::kernel::limits::{CONSENT_NAMES_MAX, CONSENT_QUOTE_SIZE_BYTES_MAX};

/// `{ purpose, granted, channel? }`.
const CONSENT: &str = "consent";
/// `{ purpose?, channel? }`.
const UNSUBSCRIBED: &str = "unsubscribed";
/// The name of `unsubscribed` on the channel `email` in Segment's e-mail specification.
const EMAIL_UNSUBSCRIBED: &str = "Email Unsubscribed";
/// The events that [`ConsentStatement::of`] reads.
pub(crate) const CONSENT_EVENTS: [&str; 3] = [CONSENT, UNSUBSCRIBED, EMAIL_UNSUBSCRIBED];
/// The source of the events that journeyd builds from the reports of mail servers and providers.
const RECEIPT_SOURCE: &str = "email";
/// The names of these events. An application can use the same source for its own events.
const RECEIPT_EVENTS: [&str; 3] = ["message_delivered", "message_bounced", "message_complained"];
/// Words for every purpose or every channel.
const ALL_WORDS: [&str; 3] = ["all", "any", "*"];

/// The explicit consent answers of one event.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ConsentStatement {
    /// The scopes that the event answers.
    pub scopes: Vec<ConsentScope>,
    /// Yes or no.
    pub is_granted: bool,
    /// The parts of the event that were not understood.
    pub warnings: Vec<ConsentWarning>,
}

/// A part of a consent event that was not understood.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ConsentWarning {
    /// `granted` is neither yes nor no; the event counts as an opt-out.
    UnreadableAnswer(String),
    /// The opt-out applies to every purpose except `service`.
    UnknownPurpose(String),
    /// The opt-out applies to every channel.
    UnknownChannel(String),
    /// A yes names no usable purpose or channel, and is not applied.
    IncompleteGrant,
}

/// `context.consent.categoryPreferences`, which consent platforms add to every event.
pub(in crate::messaging) fn category_preferences(
    event: &CustomerEvent,
) -> Option<&BTreeMap<String, Value>> {
    let consent = event.properties.get("context")?.field("consent")?;
    let Value::Map(preferences) = consent.field("categoryPreferences")? else {
        return None;
    };
    Some(preferences)
}

impl ConsentStatement {
    /// Reads an event; `None` if the event is not about consent.
    #[must_use]
    pub fn of(event: &CustomerEvent, catalog: &Catalog) -> Option<Self> {
        let is_named = |name: &str| event.name.as_str().eq_ignore_ascii_case(name);
        let is_of_email = is_named(EMAIL_UNSUBSCRIBED);
        let is_unsubscribe = is_of_email || is_named(UNSUBSCRIBED);
        let mut statement = Self {
            scopes: Vec::new(),
            is_granted: false,
            warnings: Vec::new(),
        };
        if is_named(CONSENT) {
            statement.read_answer(property(event, "granted")?);
        } else if !is_unsubscribe {
            return None;
        }
        // `consent` may be about any purpose, such as analytics. `unsubscribed` is about messages,
        // so a purpose that no document names would stop nothing.
        let must_be_known = is_unsubscribe && published_purposes(catalog).next().is_some();
        let purposes = statement.read_purposes(event, catalog, must_be_known);
        let channels = if is_of_email {
            vec![known_channel(catalog, "email")]
        } else {
            statement.read_channels(event, catalog)
        };
        for purpose in purposes {
            statement
                .scopes
                .extend(channels.iter().map(|channel| ConsentScope {
                    purpose: purpose.clone(),
                    channel: channel.clone(),
                    is_implicit: false,
                }));
        }
        if statement.scopes.is_empty() {
            statement.warnings.push(ConsentWarning::IncompleteGrant);
        }
        Some(statement)
    }

    /// Whether an event must be accepted although it does not fit its schema: it is an opt-out, an
    /// `identify` that carries one in its traits or `context`, or an email receipt.
    #[must_use]
    pub fn overrides_schema(event: &CustomerEvent, catalog: &Catalog) -> bool {
        let (source, name) = (event.source.as_str(), event.name.as_str());
        if source == RECEIPT_SOURCE && RECEIPT_EVENTS.contains(&name) {
            return true;
        }
        if name == IDENTIFY {
            let mut answers = category_preferences(event)
                .into_iter()
                .flat_map(BTreeMap::values);
            return answers.any(|answer| boolean(answer) == Some(false))
                || (!event.source.is_browser() && !trait_opt_outs::of(event, catalog).is_empty());
        }
        Self::of(event, catalog).is_some_and(|statement| !statement.is_granted)
    }

    fn read_answer(&mut self, value: &Value) {
        match boolean(value) {
            Some(is_granted) => self.is_granted = is_granted,
            None => self
                .warnings
                .push(ConsentWarning::UnreadableAnswer(quote(value))),
        }
    }

    fn read_purposes(
        &mut self,
        event: &CustomerEvent,
        catalog: &Catalog,
        must_be_known: bool,
    ) -> Vec<Option<String>> {
        let read = |name: &str| {
            // A hosted page means the built-in topic. Another sender may mean all of its marketing.
            let is_built_in = name == MARKETING_PURPOSE && event.source.as_str() == OWN_SOURCE;
            let is_allowed =
                is_built_in || (!must_be_known && name.len() <= PURPOSE_SIZE_BYTES_MAX);
            let purpose = known_purpose(catalog, name).or(is_allowed.then_some(name));
            purpose.map(str::to_owned)
        };
        let value = property(event, "purpose").or_else(|| property(event, "purposes"));
        match (names(value, read), self.is_granted) {
            (Names::These(purposes), _) => purposes.into_iter().map(Some).collect(),
            (Names::All | Names::Unknown(_), true) => Vec::new(),
            (Names::All, false) => vec![None],
            (Names::Unknown(quote), false) => {
                self.warnings.push(ConsentWarning::UnknownPurpose(quote));
                vec![None]
            }
        }
    }

    fn read_channels(&mut self, event: &CustomerEvent, catalog: &Catalog) -> Vec<Option<Channel>> {
        let is_granted = self.is_granted;
        let read = |name: &str| {
            let not_yet_published = || Channel::new(name).ok().filter(|_| is_granted);
            known_channel(catalog, name).or_else(not_yet_published)
        };
        let value = property(event, "channel").or_else(|| property(event, "channels"));
        match (names(value, read), is_granted) {
            (Names::These(channels), _) => channels.into_iter().map(Some).collect(),
            (Names::All, _) => vec![None],
            (Names::Unknown(_), true) => Vec::new(),
            (Names::Unknown(quote), false) => {
                self.warnings.push(ConsentWarning::UnknownChannel(quote));
                vec![None]
            }
        }
    }
}

/// The purposes or channels that a property names.
enum Names<T> {
    All,
    These(Vec<T>),
    /// The property, quoted.
    Unknown(String),
}

/// Reads a name, a list of names, or names separated by commas.
fn names<T>(value: Option<&Value>, read: impl Fn(&str) -> Option<T>) -> Names<T> {
    let Some(value) = value else {
        return Names::All;
    };
    let texts: Option<Vec<&str>> = if let Value::List(items) = value {
        items.iter().map(Value::as_text).collect()
    } else {
        value.as_text().map(|text| text.split(',').collect())
    };
    let Some(mut texts) = texts.filter(|it| it.len() <= CONSENT_NAMES_MAX) else {
        return Names::Unknown(quote(value));
    };
    texts.retain(|text| !text.trim().is_empty());
    let means_all = |text: &&str| {
        ALL_WORDS
            .iter()
            .any(|it| it.eq_ignore_ascii_case(text.trim()))
    };
    if texts.is_empty() || texts.iter().any(means_all) {
        return Names::All;
    }
    let names: Option<Vec<T>> = texts.iter().map(|text| read(text.trim())).collect();
    names.map_or_else(|| Names::Unknown(quote(value)), Names::These)
}

fn quote(value: &Value) -> String {
    let mut text = text_of(value);
    text.truncate(text.floor_char_boundary(CONSENT_QUOTE_SIZE_BYTES_MAX));
    text
}

impl fmt::Display for ConsentWarning {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::UnreadableAnswer(value) => write!(
                formatter,
                "`granted` is {value:?}, neither true nor false; the event counts as an opt-out"
            ),
            Self::UnknownPurpose(name) => write!(
                formatter,
                "purpose {name:?} is unknown; the opt-out applies to every purpose except service"
            ),
            Self::UnknownChannel(name) => write!(
                formatter,
                "channel {name:?} is unknown; the opt-out applies to every channel"
            ),
            Self::IncompleteGrant => formatter.write_str(
                "the consent was not applied; an opt-in must name its purpose, and a valid \
                 channel or none",
            ),
        }
    }
}
