//! Texts without a score. While one is recent, the customer's emotion is unknown rather than calm.

use journey_types::Timestamp;

use super::Care;
use crate::kernel::stored_constants::{UNSCORED_TEXT_KEPT_FOR, UNSCORED_TEXTS_MAX};

/// Why a text will never get a score.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum UnscoredReason {
    /// The word list cannot read the text, and no policy names a scorer.
    NoScorer,
    /// The event is imported history, which is not sent to the scorer.
    Imported,
    /// Too many of the customer's texts are waiting for the scorer.
    BacklogFull,
    /// The scorer returned an empty result.
    Declined,
    /// The scorer's result is malformed.
    InvalidResult,
    /// The call failed permanently or exhausted its retries.
    Failed,
    /// No scorer answered in time.
    Expired,
}

impl UnscoredReason {
    /// The number of reasons. `reason as usize` is below it.
    pub const COUNT: usize = Self::Expired as usize + 1;

    /// The reason code, which is also a metric label.
    #[must_use]
    pub const fn code(self) -> &'static str {
        match self {
            Self::NoScorer => "no_scorer",
            Self::Imported => "imported",
            Self::BacklogFull => "backlog_full",
            Self::Declined => "declined",
            Self::InvalidResult => "invalid_result",
            Self::Failed => "failed",
            Self::Expired => "expired",
        }
    }

    /// Whether the text was queued for a scorer, and is therefore counted already.
    pub(super) const fn follows_call(self) -> bool {
        !matches!(self, Self::NoScorer | Self::Imported | Self::BacklogFull)
    }
}

impl Care {
    /// The number of recent texts that have no score, including those that wait for the scorer.
    #[must_use]
    pub fn n_unscored_texts(&self, now: Timestamp) -> usize {
        let texts = self.unscored_texts.iter();
        texts.filter(|at| is_recent(**at, now)).count()
    }

    /// Describes the emotion, such as `unhappy, wary`. Without a notable emotion, the customer is
    /// `calm` only if every recent text has a score.
    #[must_use]
    pub fn emotion_text(&self, now: Timestamp) -> String {
        let words = self.emotion(now).notable_labels();
        match (words.is_empty(), self.n_unscored_texts(now)) {
            (false, _) => words.join(", "),
            (true, 0) => "calm".to_owned(),
            (true, _) => "unknown".to_owned(),
        }
    }

    pub(super) fn add_unscored_text(&mut self, occurred_at: Timestamp, now: Timestamp) {
        self.add_unscored_texts([occurred_at]);
        self.unscored_texts.retain(|at| is_recent(*at, now));
    }

    pub(super) fn add_unscored_texts(&mut self, times: impl IntoIterator<Item = Timestamp>) {
        let texts = &mut self.unscored_texts;
        texts.extend(times);
        texts.sort_unstable();
        texts.drain(..texts.len().saturating_sub(UNSCORED_TEXTS_MAX));
    }

    pub(super) fn remove_unscored_text(&mut self, occurred_at: Timestamp) {
        if let Ok(idx) = self.unscored_texts.binary_search(&occurred_at) {
            self.unscored_texts.remove(idx);
        }
    }
}

fn is_recent(occurred_at: Timestamp, now: Timestamp) -> bool {
    now.since(occurred_at) < UNSCORED_TEXT_KEPT_FOR
}
