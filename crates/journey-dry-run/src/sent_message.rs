//! Messages as their customers read them.

use std::fmt::Display;

use journey_customer::{EffectFact, Fact, FactBody};
use journey_model::{Rendered, readable};
use journey_types::Timestamp;
use serde::{Serialize, Serializer};

/// A message that a journey sends.
#[derive(Debug, Clone, Serialize)]
pub struct SentMessage {
    /// When it was granted.
    #[serde(serialize_with = "as_text")]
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
        Some(Self {
            at: fact.stamp,
            journey: granted.journey.to_string(),
            content: granted.content.to_string(),
            channel: granted.channel.to_string(),
            locale: granted.locale.clone(),
            rendered: readable(&granted.rendered),
            stored: granted.rendered.clone(),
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
