//! Sends cross-partition messages, and resends them until they are acknowledged.

pub(crate) mod lane;
pub(crate) mod message;

use std::sync::Arc;

use journey_types::{CustomerId, Fingerprint, Sequence, TimeSpan};

use self::lane::RelayLane;
use self::message::{RelayBody, RelayMessage};
use super::limits::{
    LOOKUP_BACKOFF_FACTOR, LOOKUP_BACKOFF_FIRST, LOOKUP_BACKOFF_MAX, RELAY_MESSAGES_MAX,
    RELAY_SIZE_BYTES_MAX, RESEND_DELAY_FIRST, RESEND_DELAY_LATER,
};
use super::measure::Measure;
use super::rejection::Rejection;
use super::turn::Turn;
use crate::identity::IdentityFact;

impl Turn<'_> {
    /// A sender's fingerprint and the number of its last received relay message.
    pub(crate) fn last_received(&self, sender: &str) -> (u64, Sequence) {
        let sender = Fingerprint::of_sender(self.context.cluster_key, sender);
        let known = self.state.identity.received.get(&sender);
        (sender, known.map(|(number, _)| *number).unwrap_or_default())
    }

    pub(crate) fn send(&mut self, to: &CustomerId, body: RelayBody) {
        self.recorder().record_creation();
        self.record(IdentityFact::Sent(Arc::new(RelayMessage {
            from: self.state.key.customer.clone(),
            to: to.clone(),
            number: self.state.last_sequence.next(),
            after: Sequence::default(),
            revision: self.context.catalog.revision,
            body,
        })));
    }

    /// Forwards a message to another customer.
    ///
    /// # Errors
    /// The relay queue is full.
    pub(crate) fn forward(&mut self, to: &CustomerId, body: RelayBody) -> Result<(), Rejection> {
        self.ensure_capacity()?;
        self.send(to, body);
        Ok(())
    }

    pub(crate) fn ensure_capacity(&self) -> Result<(), Rejection> {
        let outgoing = &self.state.identity.outgoing;
        if outgoing.len() < RELAY_MESSAGES_MAX && outgoing.size_bytes() < RELAY_SIZE_BYTES_MAX {
            Ok(())
        } else {
            Err(Rejection::not_now(
                "the queue from this identifier to its merged customer is full",
            ))
        }
    }

    pub(crate) fn record_delivered(&mut self, numbers: &[Sequence]) {
        let outgoing = self.state.identity.outgoing.iter().map(|it| it.number);
        let numbers: Vec<Sequence> = outgoing.filter(|it| numbers.contains(it)).collect();
        let has_told =
            self.state.identity.outgoing.iter().any(|it| {
                matches!(it.body, RelayBody::Redact { .. }) && numbers.contains(&it.number)
            });
        if !numbers.is_empty() {
            self.record(IdentityFact::Delivered { numbers });
        }
        // This fact makes replicas recheck their unfinished erasures.
        if has_told && !self.state.identity.erasure.is_tombstone {
            let (identifiers, named) = Default::default();
            self.record(IdentityFact::Redacted { identifiers, named });
        }
    }

    /// The relay runs after every turn that leaves relay messages, so recording a fact triggers the
    /// resend.
    pub(super) fn resend_if_due(&mut self) {
        if self
            .state
            .identity
            .resend_at
            .is_some_and(|at| at < self.stamp)
        {
            let pause = if self.relays_only_lookups() {
                let waited = self.stamp.since(self.state.stamp);
                TimeSpan::from_ms(waited.ms().saturating_mul(LOOKUP_BACKOFF_FACTOR))
                    .clamp(LOOKUP_BACKOFF_FIRST, LOOKUP_BACKOFF_MAX)
            } else {
                RESEND_DELAY_LATER
            };
            let at = self.stamp.plus(pause);
            self.record(IdentityFact::ResendArmed { at });
        }
    }

    /// Whether the unacknowledged relay messages only register or release addresses. An import
    /// queues these for every customer at once, so their resends need exponential backoff: at a
    /// fixed interval, the timers alone would starve the relay.
    fn relays_only_lookups(&self) -> bool {
        self.state.identity.relay_lane() == Some(RelayLane::Lookups)
    }

    /// Arms the resend timer, or brings it forward if an urgent message has joined the lookups.
    fn arm_resend(&mut self) {
        let pause = match (self.state.identity.resend_at, self.relays_only_lookups()) {
            (None, true) => LOOKUP_BACKOFF_FIRST,
            (None, false) => RESEND_DELAY_FIRST,
            (Some(at), false) if at > self.stamp.plus(RESEND_DELAY_LATER) => RESEND_DELAY_FIRST,
            (Some(_), _) => return,
        };
        let at = self.stamp.plus(pause);
        self.record(IdentityFact::ResendArmed { at });
    }

    /// Records the last facts of a turn: the resend timer and the completion of an erasure.
    pub(super) fn close_identity(&mut self) {
        let identity = &self.state.identity;
        let oldest = identity.outgoing.front().map(|it| it.number);
        let is_forgotten = identity
            .erasure
            .forgets_after
            .is_some_and(|last| oldest.is_none_or(|it| it > last));
        if oldest.is_some() {
            self.arm_resend();
        }
        if is_forgotten {
            self.record(IdentityFact::Forgotten);
        }
        self.pseudonymize_if_done();
    }
}
