//! Limits the total number of effects for a worker, so that no node claims an effect that the
//! worker will not process.
//!
//! Each outcome on the stream grants credit for another effect. The last outcomes are therefore
//! sent in separate unary calls.

use crate::limits::CREDIT_DEFAULT;

/// The remaining effects and the credit of one worker.
///
/// # Invariants
/// `n_credit <= n_left`: nodes cannot claim more effects than the worker will accept.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct EffectLimit {
    /// The number of effects that the worker will still accept.
    n_left: u64,
    /// How many of them nodes may have claimed already.
    n_credit: u64,
}

impl EffectLimit {
    pub(super) const fn of(n_effects: u64) -> Self {
        Self {
            n_left: n_effects,
            n_credit: 0,
        }
    }

    /// Whether the worker has received all its effects.
    pub(super) const fn is_reached(self) -> bool {
        self.n_left == 0
    }

    /// Returns the initial credit of a new stream: `wanted`, capped by the limit. The credit of any
    /// earlier stream is discarded.
    pub(super) fn begin_stream(&mut self, wanted: u32) -> u32 {
        let wanted = if wanted == 0 { CREDIT_DEFAULT } else { wanted };
        let credit = u32::try_from(self.n_left).map_or(wanted, |n_left| n_left.min(wanted));
        self.n_credit = u64::from(credit);
        credit
    }

    /// Counts a received effect. Returns `false` if it exceeds the limit.
    pub(super) const fn take(&mut self) -> bool {
        if self.n_left == 0 {
            return false;
        }
        self.n_left -= 1;
        self.n_credit = self.n_credit.saturating_sub(1);
        true
    }

    /// Returns how many of `n_outcomes` outcomes may grant credit for another effect.
    pub(super) fn refill(&mut self, n_outcomes: usize) -> usize {
        let n_missing = self.n_left - self.n_credit;
        let n_refilled = usize::try_from(n_missing).map_or(n_outcomes, |n| n.min(n_outcomes));
        self.n_credit += n_refilled as u64;
        n_refilled
    }
}

#[cfg(test)]
mod tests;
