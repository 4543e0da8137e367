//! Consent: the newest answer for each scope, and what the answers allow together.
//!
//! The result depends only on the set of answers and their times, never on their order of arrival.

use journey_model::SERVICE_PURPOSE;
use journey_types::{Channel, ResolvedChannel, Timestamp};

use super::Contact;
use crate::kernel::stored_constants::CONSENT_ANSWERS_MAX;

/// The purpose that a customer denies to pause all non-service messages, and grants to resume.
pub const ALL_JOURNEYS: &str = "all_journeys";

/// The subject of a consent answer.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct ConsentScope {
    /// The purpose; `None` means every purpose except `service`.
    pub purpose: Option<String>,
    /// The channel; `None` means every channel.
    pub channel: Option<Channel>,
    /// Whether the answer came from `context.consent`, which SDKs repeat on every call. Such an
    /// answer is stored apart, so that it cannot replace an explicit one.
    pub is_implicit: bool,
}

/// A consent answer.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ConsentAnswer {
    /// Yes or no.
    pub is_granted: bool,
    /// The `occurred_at` of the event that carried the answer.
    pub answered_at: Timestamp,
}

impl ConsentScope {
    /// Whether the scope includes the purpose. Letter case is ignored.
    pub(super) fn covers_purpose(&self, purpose: &str) -> bool {
        match &self.purpose {
            Some(own) => own.eq_ignore_ascii_case(purpose),
            None => purpose != SERVICE_PURPOSE,
        }
    }

    /// Whether the scope includes messages of the purpose on the channel.
    pub(in crate::messaging) fn covers(&self, purpose: &str, channel: ResolvedChannel<'_>) -> bool {
        let own = self.channel.as_ref();
        self.covers_purpose(purpose) && own.is_none_or(|own| channel.is_covered_by(own))
    }

    /// Whether this is the scope of the customer's pause.
    pub(crate) fn is_pause(&self) -> bool {
        self.purpose.as_deref() == Some(ALL_JOURNEYS) && self.channel.is_none() && !self.is_implicit
    }
}

impl ConsentAnswer {
    /// The sort key of answers: the later one wins, and an opt-out wins a tie.
    pub(super) const fn rank(&self) -> (Timestamp, bool) {
        (self.answered_at, !self.is_granted)
    }
}

impl Contact {
    /// Whether the customer has paused all non-service messages.
    #[must_use]
    pub fn has_paused(&self) -> bool {
        let mut answers = self.consents.iter();
        answers.any(|(scope, answer)| !answer.is_granted && scope.is_pause())
    }

    /// Whether the customer's pause holds messages of the purpose.
    #[must_use]
    pub fn has_paused_purpose(&self, purpose: &str) -> bool {
        self.has_paused() && purpose != SERVICE_PURPOSE
    }

    /// Whether messages of a purpose may be sent on a channel. `by_default` applies when the
    /// customer has not answered.
    ///
    /// The narrowest answer decides: for the channel, the main channel of its kind or the whole
    /// purpose. A wider opt-out overrides an earlier opt-in, but a wider opt-in undoes no opt-out.
    #[must_use]
    pub fn allows(&self, purpose: &str, channel: ResolvedChannel<'_>, by_default: bool) -> bool {
        let answer = self.deciding_answer(purpose, channel);
        answer.map_or(by_default, |it| it.is_granted)
    }

    /// The answer that [`Self::allows`] follows; `None` if the default applies.
    pub(in crate::messaging) fn deciding_answer(
        &self,
        purpose: &str,
        channel: ResolvedChannel<'_>,
    ) -> Option<ConsentAnswer> {
        if self.consents.is_empty() {
            return None;
        }
        let on_kind = self.answer(purpose, Some(&channel.main()));
        let Some(on_channel) = self.answer(purpose, Some(channel.name)).or(on_kind) else {
            return self.answer(purpose, None);
        };
        let of_purpose = [false, true].map(|is_implicit| self.newest(purpose, None, is_implicit));
        let wider = of_purpose.into_iter().chain([on_kind]).flatten();
        let refusals = wider.filter(|it| !it.is_granted);
        refusals.chain([on_channel]).max_by_key(ConsentAnswer::rank)
    }

    /// The answer that counts for exactly this channel, or for the purpose as a whole. It is the
    /// newest one, except that an implicit yes never overrides an explicit answer.
    #[must_use]
    pub fn answer(&self, purpose: &str, channel: Option<&Channel>) -> Option<ConsentAnswer> {
        let explicit = self.newest(purpose, channel, false);
        let implicit = self.newest(purpose, channel, true);
        let implicit = implicit.filter(|it| !it.is_granted || explicit.is_none());
        explicit
            .into_iter()
            .chain(implicit)
            .max_by_key(ConsentAnswer::rank)
    }

    /// The answers to show, one for each scope. Of an explicit and an implicit answer to a purpose,
    /// this is the one that counts.
    pub fn effective_answers(&self) -> impl Iterator<Item = (&ConsentScope, &ConsentAnswer)> {
        let counts = |(scope, answer): (&ConsentScope, &ConsentAnswer)| {
            let purpose = scope.purpose.as_deref().unwrap_or_default();
            self.answer(purpose, None) == Some(*answer)
                && self.newest(purpose, None, false) != Some(*answer)
        };
        self.consents.iter().filter(move |&(scope, answer)| {
            let implicit = ConsentScope {
                is_implicit: true,
                ..scope.clone()
            };
            if scope.is_implicit {
                counts((scope, answer))
            } else {
                !self.consents.get_key_value(&implicit).is_some_and(counts)
            }
        })
    }

    /// Whether the customer explicitly agreed to the purpose on the channel after an instant.
    pub(in crate::messaging) fn has_agreed_after(
        &self,
        purpose: &str,
        channel: ResolvedChannel<'_>,
        at: Timestamp,
    ) -> bool {
        self.consents.iter().any(|(scope, answer)| {
            let is_later_yes = answer.is_granted && answer.answered_at > at;
            is_later_yes && !scope.is_implicit && scope.covers(purpose, channel)
        })
    }

    fn newest(
        &self,
        purpose: &str,
        channel: Option<&Channel>,
        is_implicit: bool,
    ) -> Option<ConsentAnswer> {
        let answers = self.consents.iter().filter(|(scope, _)| {
            scope.is_implicit == is_implicit
                && scope.channel.as_ref() == channel
                && scope.covers_purpose(purpose)
        });
        answers.map(|(_, it)| *it).max_by_key(ConsentAnswer::rank)
    }

    /// Stores an answer. At the limit the oldest opt-in is evicted first, so that opt-outs last.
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
