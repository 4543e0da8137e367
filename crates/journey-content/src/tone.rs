//! Selects a variant by tone and lifecycle stage.
//!
//! Within the customer's locale, the order of preference is: stage and tone, stage, tone, plain.

use journey_expression::{CareField, Scope};
use journey_types::{Channel, Value};

use crate::Content;

/// The tone for customers who are struggling.
const CALM: &str = "calm";

/// The name under which variants without a tone compete in tone learning.
pub const PLAIN: &str = "plain";

/// How the tone of a message is chosen.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ToneChoice<'c> {
    /// The content learns no tones, or has no alternatives for this channel and customer.
    NotLearned,
    /// The customer's `tone` trait overrides learning.
    Trait,
    /// A struggle overrides learning.
    Struggle,
    /// The competing tones, each with the position of its variant.
    Learned(Vec<(&'c str, usize)>),
}

impl Content {
    /// The position of the variant that a customer gets without tone learning.
    #[must_use]
    pub fn position_for(&self, channel: &Channel, scope: &Scope<'_>) -> Option<usize> {
        let tone = || text_trait(scope, "tone").or_else(|| is_struggling(scope).then_some(CALM));
        self.position_in_tone(channel, scope, tone)
    }

    /// How the tone is chosen for a customer.
    #[must_use]
    pub fn tone_choice(&self, channel: &Channel, scope: &Scope<'_>) -> ToneChoice<'_> {
        if self.learned_tones.is_empty() {
            return ToneChoice::NotLearned;
        }
        let Some(plain) = self.position_in_tone(channel, scope, || None) else {
            return ToneChoice::NotLearned;
        };
        let mut tones = vec![(PLAIN, plain)];
        for tone in &self.learned_tones {
            let position = self.position_in_tone(channel, scope, || Some(tone.as_str()));
            let position = position.filter(|it| *it != plain);
            tones.extend(position.map(|it| (tone.as_str(), it)));
        }
        if tones.len() == 1 {
            ToneChoice::NotLearned
        } else if text_trait(scope, "tone").is_some() {
            ToneChoice::Trait
        } else if is_struggling(scope) {
            ToneChoice::Struggle
        } else {
            ToneChoice::Learned(tones)
        }
    }

    /// `tone` is called only for variants that have a tone, because reading the struggle state is
    /// expensive.
    fn position_in_tone<'t>(
        &self,
        channel: &Channel,
        scope: &Scope<'_>,
        tone: impl Fn() -> Option<&'t str>,
    ) -> Option<usize> {
        let choice = self.choose(channel, text_trait(scope, "locale"))?;
        let variants = self.variants.get(channel)?.iter().enumerate();
        let fitting = variants.filter(|(_, it)| {
            it.locale == choice.variant.locale
                && (it.tone.is_none() || it.tone.as_deref() == tone())
                && (it.stage.is_none() || it.stage.as_deref() == scope.customer.lifecycle)
        });
        fitting
            .max_by_key(|(_, it)| (it.stage.is_some(), it.tone.is_some()))
            .map(|(position, _)| position)
    }
}

fn text_trait<'s>(scope: &Scope<'s>, name: &str) -> Option<&'s str> {
    scope.customer.traits.get(name).and_then(Value::as_text)
}

fn is_struggling(scope: &Scope<'_>) -> bool {
    scope.derived.care(CareField::Active) == Some(&Value::Bool(true))
}
