//! The messages that workers received, in journal order.
//!
//! The time of a dispatch is the stamp of its claim, at which the policies are evaluated. A stamp
//! is the later of the leader's clock and the previous stamp. Stamps never decrease, even across
//! leaders, so they stay constant until a lagging clock catches up. The message is dispatched when
//! its claim is applied, at most `DISPATCH_AFTER_TURN_MAX` later. An opt-out in that interval is
//! too late. `partition/watch.rs` checks both the stamp and the delay during the run.

use std::fmt;

use journey_customer::kernel::FactBody;
use journey_customer::messaging::{EffectFact, OutboxRow};
use journey_types::Timestamp;

use crate::oracle::{EffectId, Journaled, Oracle};

/// A message that a worker received.
#[derive(Clone, Copy)]
pub(super) struct Dispatch<'o> {
    pub(super) claim: &'o Journaled,
    pub(super) effect: &'o EffectId,
    pub(super) row: &'o OutboxRow,
    pub(super) purpose: &'o str,
    pub(super) channel: &'o str,
}

impl<'o> Dispatch<'o> {
    /// The message that went out under this fact, if the fact is its claim.
    pub(super) fn of(oracle: &'o Oracle, claim: &'o Journaled) -> Option<Self> {
        let FactBody::Effect(EffectFact::Claimed { attempt, .. }) = &claim.fact.body else {
            return None;
        };
        let effect = claim.effect.as_ref()?;
        let row = oracle.rows.get(&(effect.clone(), *attempt))?;
        Some(Self {
            claim,
            effect,
            row,
            purpose: &row.purpose,
            channel: row.destination.channel()?.as_str(),
        })
    }

    pub(super) const fn at(&self) -> Timestamp {
        self.claim.fact.stamp
    }
}

impl fmt::Display for Dispatch<'_> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            formatter,
            "{} ({}, {})",
            self.claim, self.purpose, self.channel
        )
    }
}
