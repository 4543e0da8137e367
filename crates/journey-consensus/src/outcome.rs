//! Call outcomes, delivered by a callback that always runs exactly once.

use std::sync::Arc;

use parking_lot::Mutex;

use crate::Payload;
use crate::limits::{PROPOSALS_IN_FLIGHT_BYTES_MAX, PROPOSALS_IN_FLIGHT_MAX};

/// The outcome of a proposal.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ProposeOutcome {
    /// Committed, durable and applied; it took effect.
    Applied {
        /// Its log index.
        index: u64,
    },
    /// Committed and applied, but a no-op on every replica.
    Superseded {
        /// Its log index.
        index: u64,
    },
    /// Rejected for the given reason. The entry is in no log and never will be.
    Refused(String),
    /// The outcome is unknown: the entry may be in the log and may still be applied.
    Lost,
}

/// Receives the outcome of a proposal. Runs on a thread of consensus, mostly the group's applier
/// thread: it must be fast, must not block and must not panic.
pub type OnProposeOutcome = Box<dyn FnOnce(ProposeOutcome) + Send>;

/// Whether this replica was the leader at some moment after it was asked.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum LeadershipProof {
    /// It was, and everything committed before that moment is applied here.
    Confirmed {
        /// Applied through at least this index.
        index: u64,
    },
    /// It is not the leader, or could not reach a quorum.
    Refused(String),
    /// The group stopped before the check completed.
    Lost,
}

/// Receives a [`LeadershipProof`]; the rules of [`OnProposeOutcome`] hold.
pub type OnLeadershipProof = Box<dyn FnOnce(LeadershipProof) + Send>;

/// A fault that a test injects into a proposal.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ProposalFault {
    /// No fault.
    Pass,
    /// It is rejected before anything is written.
    Refuse,
    /// The proposal proceeds, but the caller immediately gets [`ProposeOutcome::Lost`].
    Lose,
}

/// Injects faults into a group's proposals, for tests of order-dependent behavior.
pub trait ProposalFaults: Send + Sync + std::fmt::Debug {
    /// Asked once per proposal, in the order of proposals.
    fn on_propose(&self, payload: &Payload) -> ProposalFault;
}

/// A callback that is called exactly once: with an answer, or with `lost` when it is dropped
/// unanswered.
pub(crate) struct Answer<T> {
    done: Option<Box<dyn FnOnce(T) + Send>>,
    lost: fn() -> T,
    permit: Option<Permit>,
}

impl Answer<ProposeOutcome> {
    pub(crate) fn to_proposal(done: OnProposeOutcome, permit: Option<Permit>) -> Self {
        Self {
            done: Some(done),
            lost: || ProposeOutcome::Lost,
            permit,
        }
    }
}

impl Answer<LeadershipProof> {
    pub(crate) fn to_proof(done: OnLeadershipProof) -> Self {
        Self {
            done: Some(done),
            lost: || LeadershipProof::Lost,
            permit: None,
        }
    }
}

impl<T> Answer<T> {
    pub(crate) fn give(mut self, answer: T) {
        self.call(answer);
    }

    fn call(&mut self, answer: T) {
        // Release the permit first, so that the callback can propose again.
        self.permit = None;
        if let Some(done) = self.done.take() {
            done(answer);
        }
    }
}

impl<T> Drop for Answer<T> {
    fn drop(&mut self) {
        if self.done.is_some() {
            self.call((self.lost)());
        }
    }
}

/// Limits a group's pending proposals.
#[derive(Debug, Clone, Default)]
pub(crate) struct InFlight {
    used: Arc<Mutex<ProposalUsage>>,
}

#[derive(Debug, Default, Clone, Copy)]
struct ProposalUsage {
    n_proposals: usize,
    size_bytes: usize,
}

/// Capacity for one proposal, released on drop.
#[derive(Debug)]
pub(crate) struct Permit {
    in_flight: InFlight,
    size_bytes: usize,
}

impl InFlight {
    /// Acquires a permit for a proposal of that size. One always fits if none is pending.
    pub(crate) fn admit(&self, size_bytes: usize) -> Result<Permit, String> {
        let mut used = self.used.lock();
        let fits = used.n_proposals < PROPOSALS_IN_FLIGHT_MAX
            && used.size_bytes + size_bytes <= PROPOSALS_IN_FLIGHT_BYTES_MAX;
        if !fits {
            return Err(format!(
                "{} proposals of {} bytes are in flight (at most {PROPOSALS_IN_FLIGHT_MAX} and {PROPOSALS_IN_FLIGHT_BYTES_MAX}); wait for outcomes",
                used.n_proposals, used.size_bytes
            ));
        }
        used.n_proposals += 1;
        used.size_bytes += size_bytes;
        Ok(Permit {
            in_flight: self.clone(),
            size_bytes,
        })
    }

    /// Proposals without an outcome.
    pub(crate) fn n_proposals(&self) -> usize {
        self.used.lock().n_proposals
    }
}

impl Drop for Permit {
    fn drop(&mut self) {
        let mut used = self.in_flight.used.lock();
        used.n_proposals -= 1;
        used.size_bytes -= self.size_bytes;
    }
}

#[cfg(test)]
mod tests;
