//! What a customer lets be said to them: answers about consent, addresses that are no use any more,
//! and the messages that caps count.

mod digest;

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_model::SERVICE_PURPOSE;
use journey_types::{CapId, Channel, EffectKey, InstanceNumber, JourneyId, Timestamp};

use crate::counts::Count;
use crate::frozen::CONSENT_ANSWERS_MAX;
use crate::measure::{Measure, RECORD_SIZE_BYTES};
use crate::part::{Empty, MeasureInMemory};
use crate::state::CustomerState;
use crate::traces::{Change, Traces};

pub use digest::{Digest, GatheredMessage};

/// What is known of it.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct Contact {
    /// The newest answer to each question of consent.
    pub consents: BTreeMap<ConsentScope, ConsentAnswer>,
    /// Channels whose address is no use any more.
    pub suppressed: BTreeMap<Channel, Suppression>,
    /// Messages that were handed over and that some cap counts still, by effect.
    pub counted: BTreeMap<EffectKey, CountedMessage>,
    /// Messages that caps have gathered.
    pub digests: BTreeMap<CapId, Digest>,
}

/// What an answer about consent is about.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct ConsentScope {
    /// For which purpose; `None`: for all but `service`.
    pub purpose: Option<String>,
    /// On which channel; `None`: on all.
    pub channel: Option<Channel>,
}

/// An answer about consent.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ConsentAnswer {
    /// Yes or no.
    pub is_granted: bool,
    /// When it was given, by the word of whoever sent it.
    pub answered_at: Timestamp,
}

/// Why a channel is not used.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Suppression {
    /// Since when.
    pub since: Timestamp,
    /// The address that is no use; `None` where nobody has named one. A new one is used again.
    pub address: Option<String>,
    /// What happened, for people: `bounced` or `complained`.
    pub cause: String,
}

/// A message as caps count it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CountedMessage {
    /// When it was last handed over.
    pub at: Timestamp,
    /// From when on no cap counts it any more.
    pub until: Timestamp,
    /// Of which journey.
    pub journey: JourneyId,
    /// For which purpose.
    pub purpose: String,
    /// On which channel.
    pub channel: Channel,
}

impl Empty for Contact {
    const EMPTY: &'static Self = &Self {
        consents: BTreeMap::new(),
        suppressed: BTreeMap::new(),
        counted: BTreeMap::new(),
        digests: BTreeMap::new(),
    };
}

/// The purpose that a customer refuses to pause all her journeys, and grants to let them go on.
pub const ALL_JOURNEYS: &str = "all_journeys";

impl Contact {
    /// Whether the customer has paused everything.
    #[must_use]
    pub fn has_paused(&self) -> bool {
        let is_of_all = |scope: &ConsentScope| {
            scope.purpose.as_deref() == Some(ALL_JOURNEYS) && scope.channel.is_none()
        };
        self.consents
            .iter()
            .any(|(scope, answer)| !answer.is_granted && is_of_all(scope))
    }

    /// Whether messages of a purpose may go out on a channel. `is_granted` says what holds where
    /// nobody has answered.
    ///
    /// An answer for a channel decides there, until the purpose as a whole is refused later. To
    /// agree as a whole does not take back what was refused for one channel.
    #[must_use]
    pub fn allows(&self, purpose: &str, channel: &Channel, is_granted: bool) -> bool {
        if self.consents.is_empty() {
            return is_granted;
        }
        let as_a_whole = self.answer(purpose, None);
        let on_channel = self.answer(purpose, Some(channel));
        match (on_channel, as_a_whole) {
            (Some(there), Some(whole)) => {
                there.is_granted && (whole.is_granted || whole.answered_at < there.answered_at)
            }
            (Some(answer), None) | (None, Some(answer)) => answer.is_granted,
            (None, None) => is_granted,
        }
    }

    /// The newest answer of this very reach; of two at one instant the refusal counts.
    #[must_use]
    pub fn answer(&self, purpose: &str, channel: Option<&Channel>) -> Option<ConsentAnswer> {
        let of = |purpose: Option<&str>| {
            let scope = ConsentScope {
                purpose: purpose.map(str::to_owned),
                channel: channel.cloned(),
            };
            self.consents.get(&scope).copied()
        };
        let for_all = (purpose != SERVICE_PURPOSE).then(|| of(None)).flatten();
        let answers = [of(Some(purpose)), for_all].into_iter().flatten();
        answers.max_by_key(|answer| (answer.answered_at, !answer.is_granted))
    }

    /// Whether nothing goes out on the channel to that address.
    #[must_use]
    pub fn suppresses(&self, channel: &Channel, address: Option<&str>) -> Option<&Suppression> {
        let suppression = self.suppressed.get(channel)?;
        let is_other = match (suppression.address.as_deref(), address) {
            (Some(suppressed), Some(address)) => suppressed != address,
            (None, _) | (_, None) => false,
        };
        (!is_other).then_some(suppression)
    }

    /// Remembers an answer. Of too many the oldest consent goes first: who has refused is not asked
    /// to refuse again.
    pub(crate) fn remember(&mut self, scope: &ConsentScope, answer: ConsentAnswer) {
        self.consents.insert(scope.clone(), answer);
        if self.consents.len() > CONSENT_ANSWERS_MAX {
            let answers = self.consents.iter();
            let oldest = answers.min_by_key(|(_, it)| (!it.is_granted, it.answered_at));
            if let Some(scope) = oldest.map(|(scope, _)| scope.clone()) {
                self.consents.remove(&scope);
            }
        }
    }
}

impl Measure for Contact {
    fn size_bytes(&self) -> usize {
        let consents = self.consents.keys().map(|scope| {
            let channel = scope.channel.as_ref().map_or(0, |it| it.as_str().len());
            SMALL_RECORD_SIZE_BYTES + scope.purpose.size_bytes() + channel
        });
        let suppressed = self
            .suppressed
            .values()
            .map(|it| RECORD_SIZE_BYTES + it.address.size_bytes());
        let counted = self.counted.values().map(|it| {
            SMALL_RECORD_SIZE_BYTES
                + it.journey.as_str().len()
                + it.purpose.len()
                + it.channel.as_str().len()
        });
        let digests = self.digests.values().map(Measure::size_bytes);
        consents.sum::<usize>()
            + suppressed.sum::<usize>()
            + counted.sum::<usize>()
            + digests.sum::<usize>()
    }
}

/// What a record of two stamps and a few lengths takes beside its texts.
const SMALL_RECORD_SIZE_BYTES: usize = 24;

impl MeasureInMemory for Contact {
    fn memory_size_bytes(&self) -> usize {
        let n_records = self.consents.len() + self.suppressed.len() + self.counted.len();
        self.size_bytes() + n_records * 2 * size_of::<CountedMessage>()
    }
}

/// What may be said to the customer changed, or something was said that counts.
#[derive(Debug, Clone, PartialEq)]
pub enum ContactFact {
    /// The customer agreed or refused.
    ConsentAnswered {
        /// To what.
        scope: ConsentScope,
        /// The answer.
        answer: ConsentAnswer,
    },
    /// An address is no use any more.
    AddressSuppressed {
        /// On which channel.
        channel: Channel,
        /// Which; `None` where nobody has named one.
        address: Option<String>,
        /// What happened.
        cause: String,
    },
    /// A channel is used again.
    SuppressionLifted {
        /// Which.
        channel: Channel,
    },
    /// A message was handed over, and caps count it from now on.
    MessageCounted {
        /// Which.
        effect: EffectKey,
        /// Until when the last of them does.
        until: Timestamp,
        /// Of which journey.
        journey: JourneyId,
        /// For which purpose.
        purpose: String,
        /// On which channel.
        channel: Channel,
    },
    /// A message waits for others until its cap frees; its instance goes on.
    MessageGathered {
        /// Which cap.
        cap: CapId,
        /// When all of them are sent.
        due_at: Timestamp,
        /// What stood in its way.
        reason: String,
        /// The message.
        message: Arc<GatheredMessage>,
    },
    /// What a cap has gathered is ruled on now.
    DigestDue {
        /// Which cap.
        cap: CapId,
    },
    /// An instance ended before its time: what was gathered of it will not go out.
    GatheredWithdrawn {
        /// Which.
        instance: InstanceNumber,
    },
}

impl ContactFact {
    /// An instance has gone on, and its message waits with others.
    fn traces_of_gathered<'f>(message: &'f GatheredMessage, reason: &'f str) -> Traces<'f> {
        let step = &message.step;
        Traces::of(&message.instance, Count::MessageDeferred { step, reason })
    }

    pub(crate) fn traces(&self) -> Traces<'_> {
        match self {
            Self::ConsentAnswered { scope, .. } => Traces::new()
                .told()
                .changing(Change::Consent)
                .carrying(&scope.purpose),
            Self::AddressSuppressed { address, cause, .. } => {
                Traces::new().told().carrying(address).and_carrying(cause)
            }
            Self::SuppressionLifted { .. } => Traces::new().told(),
            Self::MessageCounted { purpose, .. } => Traces::new().carrying(purpose),
            Self::MessageGathered {
                reason, message, ..
            } => Self::traces_of_gathered(message, reason).carrying(message),
            Self::DigestDue { .. } => Traces::new(),
            Self::GatheredWithdrawn { instance } => Traces::new().told_of(*instance),
        }
    }

    pub(crate) fn apply(&self, state: &mut CustomerState) {
        let stamp = state.stamp;
        let contact = &mut *state.contact;
        match self {
            Self::ConsentAnswered { scope, answer } => contact.remember(scope, *answer),
            Self::AddressSuppressed {
                channel,
                address,
                cause,
            } => {
                let suppression = Suppression {
                    since: stamp,
                    address: address.clone(),
                    cause: cause.clone(),
                };
                contact.suppressed.insert(channel.clone(), suppression);
            }
            Self::SuppressionLifted { channel } => {
                contact.suppressed.remove(channel);
            }
            Self::MessageCounted {
                effect,
                until,
                journey,
                purpose,
                channel,
            } => {
                contact.counted.retain(|_, counted| counted.until > stamp);
                let counted = CountedMessage {
                    at: stamp,
                    until: *until,
                    journey: journey.clone(),
                    purpose: purpose.clone(),
                    channel: channel.clone(),
                };
                contact.counted.insert(*effect, counted);
            }
            Self::MessageGathered {
                cap,
                due_at,
                message,
                ..
            } => digest::gather(&mut contact.digests, (cap, *due_at), message),
            Self::DigestDue { cap } => {
                contact.digests.remove(cap);
            }
            Self::GatheredWithdrawn { instance } => {
                digest::withdraw(&mut contact.digests, *instance);
            }
        }
    }
}

/// Gives a message back to the caps: it did not go out.
pub(crate) fn uncount(state: &mut CustomerState, effect: EffectKey) {
    // Looking makes no copy of what others share.
    if state.contact.counted.contains_key(&effect) {
        state.contact.counted.remove(&effect);
    }
}

#[cfg(test)]
mod tests;
