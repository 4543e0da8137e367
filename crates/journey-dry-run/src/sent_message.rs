//! Rendered messages of a dry run.

use std::fmt::Display;

use journey_content::{Rendered, fill_recipient, readable};
use journey_customer::kernel::{Fact, FactBody};
use journey_customer::messaging::{EffectFact, message_address};
use journey_model::Policies;
use journey_types::Timestamp;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

/// A message that a journey sends.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct SentMessage {
    /// The time at which the message was granted.
    #[serde(serialize_with = "as_text", deserialize_with = "instant_of_text")]
    pub at: Timestamp,
    /// The journey.
    pub journey: String,
    /// The content.
    pub content: String,
    /// The channel that was chosen.
    pub channel: String,
    /// The variant's locale, or `None` for the default variant.
    pub locale: Option<String>,
    /// The fields, with sample links and without a layout.
    pub rendered: Rendered,
    /// The fields as they are queued, for `Catalog::compose`.
    #[serde(skip)]
    pub stored: Rendered,
    /// The purpose of the journey.
    #[serde(skip)]
    pub purpose: String,
}

impl SentMessage {
    /// The message that a fact grants, if any.
    pub(crate) fn of(fact: &Fact) -> Option<Self> {
        let FactBody::Effect(EffectFact::MessageGranted(granted)) = &fact.body else {
            return None;
        };
        let mut stored = granted.rendered.clone();
        // A fact comes without its catalog, so only the channel's name can select a default trait.
        let kind = Policies::default().kind_of(granted.channel.as_str());
        let address = message_address(kind, granted.address.as_deref(), &granted.traits);
        // Without an address, the request shows the variable's name.
        fill_recipient(&mut stored, address, None).unwrap_or_default();
        Some(Self {
            at: fact.stamp,
            journey: granted.journey.to_string(),
            content: granted.content.to_string(),
            channel: granted.channel.to_string(),
            locale: granted.locale.clone(),
            rendered: readable(&stored),
            stored,
            purpose: granted.purpose.clone(),
        })
    }

    /// Formats a field, `channel` or `locale` for comparison in a test: quoted, or `none`.
    pub(crate) fn quoted_field(&self, name: &str) -> String {
        let value = match name {
            "channel" => Some(&self.channel),
            "locale" => self.locale.as_ref(),
            field => self.rendered.get(field),
        };
        value.map_or_else(|| "none".to_owned(), |text| format!("{text:?}"))
    }
}

/// Serializes a value as its `Display` text.
pub(crate) fn as_text<S: Serializer>(
    value: &impl Display,
    serializer: S,
) -> Result<S::Ok, S::Error> {
    serializer.collect_str(value)
}

/// Deserializes a timestamp written by [`as_text`].
pub(crate) fn instant_of_text<'d, D: Deserializer<'d>>(from: D) -> Result<Timestamp, D::Error> {
    let instant = Timestamp::parse(&String::deserialize(from)?);
    instant.ok_or_else(|| serde::de::Error::custom("expected an RFC 3339 timestamp"))
}
