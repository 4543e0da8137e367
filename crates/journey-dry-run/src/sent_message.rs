//! Messages as their customers read them.

use std::fmt::Display;

use journey_customer::{EffectFact, Fact, FactBody, message_address};
use journey_model::{Rendered, fill_recipient, readable};
use journey_types::Timestamp;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

/// A message that a journey sends.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct SentMessage {
    /// When it was granted.
    #[serde(serialize_with = "as_text", deserialize_with = "instant_of_text")]
    pub at: Timestamp,
    /// The journey.
    pub journey: String,
    /// The content.
    pub content: String,
    /// The channel that was chosen.
    pub channel: String,
    /// Of the variant; `None`: it is for everybody.
    pub locale: Option<String>,
    /// Its fields, with sample links and without a layout.
    pub rendered: Rendered,
    /// Its fields as they are queued, for `Catalog::compose`.
    #[serde(skip)]
    pub stored: Rendered,
    /// The purpose of its journey.
    #[serde(skip)]
    pub purpose: String,
}

impl SentMessage {
    /// The message that a fact grants, if it does.
    pub(crate) fn of(fact: &Fact) -> Option<Self> {
        let FactBody::Effect(EffectFact::MessageGranted(granted)) = &fact.body else {
            return None;
        };
        let mut stored = granted.rendered.clone();
        let address = message_address(
            &granted.channel,
            granted.address.as_deref(),
            &granted.traits,
        );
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

    /// What a test may say of it, by name: its fields, `channel` and `locale`; in quotes, or `none`.
    pub(crate) fn told(&self, name: &str) -> String {
        let told = match name {
            "channel" => Some(&self.channel),
            "locale" => self.locale.as_ref(),
            field => self.rendered.get(field),
        };
        told.map_or_else(|| "none".to_owned(), |text| format!("{text:?}"))
    }
}

/// Writes what has no form of its own in JSON as people read it.
pub(crate) fn as_text<S: Serializer>(
    value: &impl Display,
    serializer: S,
) -> Result<S::Ok, S::Error> {
    serializer.collect_str(value)
}

/// Reads a time that [`as_text`] wrote.
pub(crate) fn instant_of_text<'d, D: Deserializer<'d>>(from: D) -> Result<Timestamp, D::Error> {
    let instant = Timestamp::parse(&String::deserialize(from)?);
    instant.ok_or_else(|| serde::de::Error::custom("expected an RFC 3339 timestamp"))
}
