//! Learns the tone that a customer responds to: a multi-armed bandit for each customer.
//!
//! Tones are ranked by an upper confidence bound: the response rate, plus a bonus that shrinks as
//! the tone is used. The ranking has no randomness, so a message renders the same way every time.

use journey_content::{Content, Rendered, ToneChoice};
use journey_expression::{EvaluationError, Scope};
use journey_types::report::Metric;
use journey_types::{Channel, CustomerEvent, EffectKey, draw};

use super::effect_named_by;
use crate::insight::{CLICK_WEIGHT, Habit, OPEN_WEIGHT};
use crate::kernel::Turn;
use crate::messaging::contact::TrackedMessage;
use crate::messaging::intent::IntentOrigin;

/// The weight of the exploration bonus. At 0.1, a customer who responds to most messages often
/// keeps the first tone. At 0.5, too many messages use tones that the customer ignores.
const EXPLORATION: f64 = 0.25;

/// A rendered message and the reason for its tone.
pub(crate) struct TonedMessage {
    pub(crate) rendered: Rendered,
    pub(crate) draft: Rendered,
    /// Set if tone learning chose the variant.
    pub(crate) learned_tone: Option<String>,
    /// The explanation for the timeline, if the content learns tones.
    pub(crate) why: Option<String>,
}

struct RankedTone<'c> {
    tone: &'c str,
    /// The position of its variant.
    position: usize,
    habit: Habit,
}

impl Turn<'_> {
    /// Renders the variant that fits the customer, in the learned tone if the content learns tones.
    pub(super) fn render_in_tone(
        &self,
        content: &Content,
        channel: &Channel,
        scope: &Scope<'_>,
        origin: IntentOrigin,
    ) -> Result<TonedMessage, EvaluationError> {
        let render = |position| {
            let draft = content.draft(channel, position, scope)?;
            Ok(TonedMessage {
                rendered: content.expand(channel, &draft)?,
                draft,
                learned_tone: None,
                why: None,
            })
        };
        let why = match content.tone_choice(channel, scope) {
            ToneChoice::NotLearned => None,
            ToneChoice::Trait => Some("the trait `tone` overrides the learned tone"),
            ToneChoice::Struggle => Some("a struggle overrides the learned tone"),
            ToneChoice::Learned(tones) => {
                let mut ranked = self.rank_tones(tones);
                if let IntentOrigin::Claim(effect) = origin {
                    // The message keeps the tone that its grant has counted.
                    let tracked = self.state.contact.messages.get(&effect);
                    let granted = tracked.and_then(|message| message.tone.as_deref());
                    ranked.sort_by_key(|candidate| Some(candidate.tone) == granted);
                }
                // A variant that fails is never counted, so it would keep its rank forever.
                while let Some(best) = ranked.pop() {
                    if let Ok(message) = render(best.position) {
                        return Ok(TonedMessage {
                            learned_tone: Some(best.tone.to_owned()),
                            why: Some(explain(&best, &ranked)),
                            ..message
                        });
                    }
                }
                None
            }
        };
        // If the channel has no variant, rendering reports the error.
        let position = content.position_for(channel, scope).unwrap_or(0);
        Ok(TonedMessage {
            why: why.map(str::to_owned),
            ..render(position)?
        })
    }

    /// Sorts the tones, with the best last. Ties are broken differently for each customer, so that
    /// first messages are spread over all tones.
    fn rank_tones<'c>(&self, tones: Vec<(&'c str, usize)>) -> Vec<RankedTone<'c>> {
        let learning = &self.state.learning;
        let ranked = tones.into_iter().map(|(tone, position)| RankedTone {
            tone,
            position,
            habit: learning.habit(&Habit::name_of_tone(tone), self.stamp),
        });
        let mut ranked: Vec<_> = ranked.collect();
        let n_sent: f64 = ranked.iter().map(|it| it.habit.sent).sum();
        let bound = |habit: Habit| {
            habit.response_rate() + EXPLORATION * (n_sent.ln_1p() / (habit.sent + 1.0)).sqrt()
        };
        let tie_breaker = |tone: &str| draw([self.state.key.customer.as_str(), tone]);
        ranked.sort_by(|one, other| {
            let order = bound(one.habit).total_cmp(&bound(other.habit));
            order.then_with(|| tie_breaker(one.tone).cmp(&tie_breaker(other.tone)))
        });
        ranked
    }

    /// Counts a queued message for its learned tone, and stores the tone with the message.
    pub(super) fn record_tone_sent(&mut self, effect: EffectKey, tone: String) {
        let Some(known) = self.state.contact.messages.get(&effect) else {
            return;
        };
        let name = Habit::name_of_tone(&tone);
        let message = TrackedMessage {
            tone: Some(tone),
            ..TrackedMessage::clone(known)
        };
        self.set_status(effect, message);
        let more = Habit {
            at: self.stamp,
            sent: 1.0,
            responses: 0.0,
        };
        self.add_habit(name, more);
    }

    /// Counts an open or a click for the tone of its message. Only a message's strongest response
    /// counts, so this must run before the message's metrics are updated.
    pub(in crate::messaging) fn record_tone_response(
        &mut self,
        event: &CustomerEvent,
        metric: Metric,
    ) {
        let effect = effect_named_by(self, event);
        let message = effect.and_then(|it| self.state.contact.messages.get(&it));
        let Some((tone, before)) = message.and_then(|it| Some((it.tone.as_deref()?, it.metrics)))
        else {
            return;
        };
        let name = Habit::name_of_tone(tone);
        let more = Habit {
            at: self.stamp,
            sent: 0.0,
            responses: weight_of(before | metric.bit()) - weight_of(before),
        };
        if more.responses > 0.0 {
            self.add_habit(name, more);
        }
    }
}

/// The weight of the strongest response among a message's metrics.
fn weight_of(metrics: u32) -> f64 {
    if metrics & Metric::Clicked.bit() != 0 {
        CLICK_WEIGHT
    } else if metrics & Metric::Opened.bit() != 0 {
        OPEN_WEIGHT
    } else {
        0.0
    }
}

fn explain(chosen: &RankedTone<'_>, others: &[RankedTone<'_>]) -> String {
    let RankedTone { tone, habit, .. } = chosen;
    let Habit {
        sent, responses, ..
    } = habit;
    let is_below = |other: &RankedTone<'_>| other.habit.response_rate() <= habit.response_rate();
    let reason = if *responses > 0.0 && others.iter().all(is_below) {
        "has the best response rate"
    } else {
        "is being tried"
    };
    format!("tone {tone} {reason} ({responses:.1} responses to {sent:.1} messages)")
}
