//! Sends relay messages. Joins, transfers and erasures are in `identity/`.

mod catch_up;
mod duplicates;
mod earlier;
mod erasure;
mod expiry;
mod join;
mod transfer;

use std::sync::Arc;

use journey_types::{CustomerId, Fingerprint, InstanceNumber, Sequence, StoredFormat, TimeSpan};

use super::Turn;
use crate::entry::EntrySource;
use crate::identity::fact::{IdentityChange, IdentityFact};
use crate::identity::{RelayBody, RelayLane, RelayMessage};
use crate::limits::{
    LOOKUP_RESEND_GROWTH, LOOKUP_RESEND_PAUSE_FIRST, LOOKUP_RESEND_PAUSE_MAX, RELAY_MESSAGES_MAX,
    RELAY_SIZE_BYTES_MAX, RESEND_PAUSE_FIRST, RESEND_PAUSE_LATER,
};
use crate::measure::Measure;
use crate::rejection::Rejection;

impl Turn<'_> {
    /// Whether every node can read identity facts.
    pub(crate) fn knows_identities(&self) -> bool {
        self.context.stored_format >= StoredFormat::IDENTITIES
    }

    /// Whether every node reads recent events and assignments.
    fn knows_merge_records(&self) -> bool {
        self.context.stored_format >= StoredFormat::MESSAGING
    }

    /// Whether recent events and assignments are recorded. They use space, so they require an
    /// identity document.
    pub(super) fn prepares_for_merges(&self) -> bool {
        !self.context.catalog.identity.is_empty() && self.knows_merge_records()
    }

    /// A sender's fingerprint and the number of its last received relay message.
    pub(crate) fn last_received(&self, sender: &str) -> (u64, Sequence) {
        let sender = Fingerprint::of_sender(self.context.cluster_key, sender);
        let known = self.state.identity.received.get(&sender);
        (sender, known.map(|(number, _)| *number).unwrap_or_default())
    }

    pub(crate) fn send(&mut self, to: &CustomerId, body: RelayBody) {
        self.record_creation();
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
        self.must_have_room()?;
        self.send(to, body);
        Ok(())
    }

    fn must_have_room(&self) -> Result<(), Rejection> {
        let outgoing = &self.state.identity.outgoing;
        match outgoing.len() < RELAY_MESSAGES_MAX && outgoing.size_bytes() < RELAY_SIZE_BYTES_MAX {
            true => Ok(()),
            false => Err(Rejection::not_now(
                "the queue from this identifier to its merged customer is full",
            )),
        }
    }

    pub(crate) fn note_delivered(&mut self, numbers: &[Sequence]) {
        let outgoing = self.state.identity.outgoing.iter().map(|it| it.number);
        let numbers: Vec<Sequence> = outgoing.filter(|it| numbers.contains(it)).collect();
        let has_told =
            self.state.identity.outgoing.iter().any(|it| {
                matches!(it.body, RelayBody::Disown { .. }) && numbers.contains(&it.number)
            });
        if !numbers.is_empty() {
            self.record(IdentityFact::Delivered { numbers });
        }
        // This fact makes replicas recheck their unfinished erasures.
        if has_told && !self.state.identity.erasure.is_tombstone {
            let (identifiers, named) = Default::default();
            self.record(IdentityFact::Disowned { identifiers, named });
        }
    }

    /// The relay runs after every turn that leaves relay messages, so recording a fact triggers the
    /// resend.
    pub(crate) fn resend_if_due(&mut self) {
        if self
            .state
            .identity
            .resend_at
            .is_some_and(|at| at < self.stamp)
        {
            let pause = if self.relays_only_lookups() {
                let waited = self.stamp.since(self.state.stamp);
                TimeSpan::from_ms(waited.ms().saturating_mul(LOOKUP_RESEND_GROWTH))
                    .clamp(LOOKUP_RESEND_PAUSE_FIRST, LOOKUP_RESEND_PAUSE_MAX)
            } else {
                RESEND_PAUSE_LATER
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
            (None, true) => LOOKUP_RESEND_PAUSE_FIRST,
            (None, false) => RESEND_PAUSE_FIRST,
            (Some(at), false) if at > self.stamp.plus(RESEND_PAUSE_LATER) => RESEND_PAUSE_FIRST,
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

    /// Runs all pending work, because no instance may be mid-step when holdings are transferred.
    ///
    /// # Errors
    /// The work exceeds one turn's budget. A sweep then completes it.
    pub(crate) fn come_to_rest(&mut self) -> Result<(), Rejection> {
        self.advance_if_moving();
        match self.can_move() || !self.out_of_steps.is_empty() {
            true => Err(Rejection::not_now(
                "pending operations must be applied to it first",
            )),
            false => Ok(()),
        }
    }

    /// Attributes all consequences of `act` to a member's share.
    pub(crate) fn speaking_for<R>(
        &mut self,
        member: &CustomerId,
        act: impl FnOnce(&mut Self) -> R,
    ) -> R {
        if self.state.identity.merges.own.is_none() {
            return act(self);
        }
        self.record(IdentityFact::Attributed {
            to: Some(member.clone()),
        });
        let done = act(self);
        self.advance_if_moving();
        self.record(IdentityFact::Attributed { to: None });
        done
    }

    /// The member whose share has the instance; `None` for the person's own share. The turn keeps
    /// the result, because the instance can end before the entries that it causes.
    pub(crate) fn resolve_owner(&mut self, instance: InstanceNumber) -> Option<CustomerId> {
        let (identity, root) = (&self.state.identity, self.root_of(instance));
        let Some(own) = &identity.merges.own else {
            return identity.speaker.clone();
        };
        let members = identity.merges.members.iter();
        let shares = members.filter_map(|(id, it)| Some((Some(id), it.share.as_ref()?)));
        let found = shares
            .chain([(None, own)])
            .find(|(_, it)| it.instances.contains(&root));
        let owner = found.map_or(identity.speaker.as_ref(), |(id, _)| id);
        self.owners
            .entry(instance)
            .or_insert_with(|| owner.cloned())
            .clone()
    }

    /// Attributes the entries that an instance causes to its owner, so that a split keeps them together.
    pub(crate) fn enter_for(&mut self, instance: InstanceNumber, enter: impl FnOnce(&mut Self)) {
        let owner = self.resolve_owner(instance);
        self.enter_as(owner, enter);
    }

    /// The identifier that owns an entry. An event that has waited since before a merge belongs to
    /// the member that ingested it.
    pub(super) fn owner_of_entry(&self, entry: &EntrySource) -> Option<CustomerId> {
        let identity = &self.state.identity;
        let merges = &identity.merges;
        let ingested_by = entry.event().map(|it| &it.customer.customer);
        ingested_by
            .filter(|id| merges.own.is_some() && merges.members.contains_key(*id))
            .or(identity.speaker.as_ref())
            .cloned()
    }

    /// Attributes entries to a member's share; `None` is the person's own share.
    pub(super) fn enter_as(&mut self, owner: Option<CustomerId>, enter: impl FnOnce(&mut Self)) {
        let speaker = self.state.identity.speaker.clone();
        if owner == speaker {
            return enter(self);
        }
        self.record(IdentityFact::Attributed { to: owner });
        enter(self);
        self.record(IdentityFact::Attributed { to: speaker });
    }

    fn tell_change(&mut self, change: IdentityChange, detail: &str) {
        self.record(IdentityFact::Changed {
            change,
            detail: detail.to_owned(),
        });
    }
}
