//! Transfers holdings between customers in a merge, a split or an import.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::Arc;

use journey_types::{
    AddressId, CustomerEvent, CustomerId, EffectKey, InstanceNumber, Sequence, StoredFormat,
    Timestamp,
};

use super::holdings::Holdings;
use super::recent::evicted;
use super::share::Share;
use crate::identity::fact::{IdentityChange, IdentityFact};
use crate::identity::state::{Link, Member};
use crate::insight::{Care, Learning};
use crate::journeys::{Instance, Journeys, Overrides};
use crate::kernel::limits::SPLIT_WITHIN;
use crate::kernel::{Changes, CustomerState, FactBody, Rejection, RelayBody, Transfer, Turn};
use crate::messaging::orders::attribute_after_merge;
use crate::messaging::{
    AddressBook, AddressFact, Closing, Contact, FallbackScope, IncidentFact, IncidentRef, Outbox,
    recall,
};
use crate::profile::{History, Profile, RecentEvent};

impl Turn<'_> {
    pub(in crate::identity) fn set_holdings(
        &mut self,
        mut holdings: Holdings,
        next_instance: InstanceNumber,
    ) {
        self.record_results();
        // The new history is counted when the turn closes.
        self.count_purchases(None);
        holdings.learning.purchases = None;
        self.record(IdentityFact::HoldingsSet {
            holdings: Arc::new(holdings),
            next_instance,
        });
        self.evaluation.invalidate_holdings();
    }

    /// Removes and returns all holdings of a customer that is being merged.
    pub(super) fn take_holdings(&mut self) -> Box<Transfer> {
        self.trait_handler().date_traits();
        let mut holdings = self.whole_holdings();
        let hosted = self.state.identity.hosted.clone();
        holdings.merges.split_off.extend(hosted);
        let was_split = !self.state.identity.merges.split_from.is_empty();
        let mut transfer = self.transfer_out(holdings, Holdings::default());
        // Events that it forwarded before a split may still be on their way. If their IDs arrived
        // first, they would count as duplicates.
        if !was_split {
            transfer.ids = self.state.dedupe.open.iter().map(|(id, _)| *id).collect();
        }
        transfer.id_segments_end = self.state.dedupe.next_segment;
        self.clear_conditions();
        transfer
    }

    /// The holdings with everything that is stored outside them: dead letters and earlier messages.
    fn whole_holdings(&mut self) -> Holdings {
        let mut holdings = Holdings::of(&self.state);
        recall::include_stored(self, &mut holdings.contact);
        for (effect, letter) in &self.state.incidents.dead_letters {
            holdings
                .outbox
                .insert(*effect, Arc::new(letter.row.clone()));
            holdings.dead_letters.insert(*effect, letter.reason.clone());
        }
        holdings
    }

    fn transfer_out(&mut self, mut gone: Holdings, mut left: Holdings) -> Box<Transfer> {
        for effect in gone.dead_letters.keys() {
            self.record(IncidentFact::Closed {
                what: IncidentRef::DeadLetter(*effect),
                how: Closing::Discarded,
                size_bytes: self.state.incidents.dead_letters[effect].size_bytes,
            });
        }
        for effect in std::mem::take(&mut left.dead_letters).keys() {
            left.outbox.remove(effect);
        }
        for (idx, instance) in gone.instances.iter().enumerate() {
            let mut others = left.instances.iter().chain(&gone.instances[idx + 1..]);
            self.count_transfer(
                instance,
                false,
                others.any(|it| it.journey == instance.journey),
            );
        }
        let memberships = self.state.learning.global_holdout.clone();
        self.set_holdings(left, self.state.next_instance);
        self.recount_global_holdout(memberships);
        gone.merges
            .emitters
            .insert(0, self.state.key.customer.clone());
        // Savepoints do not move, because a revert undoes counts of this partition.
        gone.overrides.savepoints.clear();
        Box::new(self.transfer_of(gone, self.state.conditions.met.clone()))
    }

    fn transfer_of(
        &self,
        holdings: Holdings,
        met: BTreeSet<journey_types::ConditionId>,
    ) -> Transfer {
        let newest = self.context.catalog.operations.keys().next_back();
        Transfer {
            holdings,
            met,
            operation: newest.copied().unwrap_or_default(),
            ids: Vec::new(),
            id_segments_end: 0,
        }
    }

    fn count_transfer(&mut self, instance: &Instance, incoming: bool, is_secondary: bool) {
        self.record(IdentityFact::InstanceTransferred {
            instance: instance.to_ref(),
            incoming,
            step: (!instance.held_out).then(|| instance.step.clone()),
            is_parked: instance.parked.is_some(),
            is_secondary,
            is_branch: instance.parent.is_some(),
        });
    }

    pub(crate) fn merge_member(
        &mut self,
        id: &CustomerId,
        via: &CustomerId,
        link: Sequence,
        transfer: Option<&Transfer>,
        address: Option<AddressId>,
    ) {
        let proved = self.state.addresses.book.proved;
        let member = Member {
            via: via.clone(),
            link,
            since: self.stamp,
            has_past: transfer.is_some(),
            is_former: false,
            share: None,
            unproved_address: address.filter(|address| proved != Some(*address)),
        };
        self.record_change(IdentityChange::Merged, id.as_str());
        let nothing = self.transfer_of(Holdings::default(), BTreeSet::new());
        self.absorb(transfer.unwrap_or(&nothing), Some((id.clone(), member)));
    }

    /// Merges holdings into the customer's, and lets their instances catch up.
    fn absorb(&mut self, transfer: &Transfer, member: Option<(CustomerId, Member)>) {
        self.trait_handler().date_traits();
        let (mut holdings, mut brought) = (Holdings::of(&self.state), transfer.holdings.clone());
        let first = self.state.next_instance;
        let is_merge = member.is_some();
        let next_instance = brought.renumber_for(&self.state, &mut holdings.merges.emitters);
        let dead_letters = std::mem::take(&mut brought.dead_letters);
        let sender = member
            .as_ref()
            .map_or(&self.state.key.customer, |(id, _)| id);
        let incoming = |id: &CustomerId| id == sender || brought.merges.members.contains_key(id);
        let awaited = holdings.merges.awaited.extract_if(.., |id, _| incoming(id));
        let missed = awaited
            .map(|(_, it)| it.events)
            .max_by_key(Vec::len)
            .unwrap_or_default();
        let unseen_by_own = brought.merges.unseen_by(&holdings.merges, self.stamp);
        let mut unseen_by_brought = holdings.merges.unseen_by(&brought.merges, self.stamp);
        let repeated = self.repeated_entries(&holdings, &brought);
        holdings.backfill_assignments();
        brought.backfill_assignments();
        holdings.absorb(brought, member, self.stamp);
        holdings.replace_newest(&repeated);
        holdings
            .merges
            .shares()
            .for_each(|share| share.keeps_ended = true);
        let memberships = self.state.learning.global_holdout.clone();
        self.set_holdings(holdings, next_instance);
        self.recount_global_holdout(memberships.clone());
        self.catch_up_global_holdout(&memberships, &unseen_by_brought);
        self.catch_up_global_holdout(&transfer.holdings.learning.global_holdout, &unseen_by_own);
        let come = self
            .state
            .instances
            .values()
            .filter(|it| it.number >= first);
        let come: Vec<Arc<Instance>> = come.cloned().collect();
        come.iter()
            .for_each(|it| self.count_transfer(it, true, it.is_secondary));
        if self.state.identity.erasure.is_tombstone {
            return self.erase();
        }
        self.adopt_records(transfer, dead_letters);
        self.adopt_conditions(transfer, is_merge);
        repeated.into_iter().for_each(|it| self.end_as_merged(it));
        self.end_superseded();
        // An existing instance that exits now frees its slot for a transferred one.
        self.catch_up(&(InstanceNumber::new(0)..first), &unseen_by_own);
        self.end_excess(&come);
        self.apply_operations_for(first..next_instance, transfer.operation);
        self.match_missed(&come, &missed);
        unseen_by_brought.retain(|recent| !missed.iter().any(|event| recent.is_copy_of(event)));
        self.catch_up(&(first..next_instance), &unseen_by_brought);
        attribute_after_merge(self);
        self.reevaluate_person();
    }

    /// Matches transferred instances against the events that arrived while they were in transit.
    fn match_missed(&mut self, come: &[Arc<Instance>], missed: &[Arc<CustomerEvent>]) {
        for event in missed {
            come.iter()
                .for_each(|it| self.match_event(it.number, event));
            self.advance_if_moving();
        }
    }

    /// Takes over the dead letters and event ids of a transfer.
    fn adopt_records(&mut self, transfer: &Transfer, dead_letters: BTreeMap<EffectKey, String>) {
        for (effect, reason) in dead_letters {
            let size_bytes = self.state.outbox[&effect].dead_size_bytes(&reason);
            self.record(IncidentFact::DeadLettered {
                effect,
                reason,
                size_bytes,
            });
        }
        if !transfer.ids.is_empty() {
            self.record(IdentityFact::IdsRemembered {
                ids: transfer.ids.clone(),
            });
        }
    }

    /// Takes over the standing conditions of a transfer without raising events.
    fn adopt_conditions(&mut self, transfer: &Transfer, is_merge: bool) {
        let own = &self.state.conditions.met;
        let mut adopted: Vec<_> = transfer.met.difference(own).copied().collect();
        let facts = self.state.facts();
        let is_new = facts
            .iter()
            .any(|it| matches!(it.body, FactBody::Created { .. }));
        // A new or split identifier has met its conditions with an empty profile. The person was
        // not in those segments, and so does not leave them.
        if is_new || !is_merge {
            adopted.extend(own.difference(&transfer.met).copied());
        }
        self.store_conditions(|_, id| adopted.contains(&id));
    }

    /// Re-evaluates rulings, struggles and conditions after the person's data has changed.
    fn reevaluate_person(&mut self) {
        self.withdraw_ineligible();
        self.reevaluate_struggles();
        self.reconsider_deferred(|_| true);
        self.changes = Changes::everything();
    }

    /// Makes the identifier a separate customer immediately. Its holdings arrive later.
    ///
    /// # Errors
    /// The identifier is not merged, or the merge is too old to undo.
    pub(crate) fn begin_split(&mut self) -> Result<(), Rejection> {
        let refused = |reason: String| Err(Rejection::IdentityRejected { reason });
        let link = match self.state.identity.link.clone() {
            // A retry after a lost reply.
            None if !self.state.identity.merges.split_from.is_empty() => return Ok(()),
            None => return refused(
                "it is not merged into another identifier; specify the merged identifier to split off"
                    .to_owned(),
            ),
            Some(link) if link.is_leaving => return Ok(()),
            Some(link) => link,
        };
        if self.stamp.since(link.since) > SPLIT_WITHIN {
            return refused(format!(
                "it was merged at {}, and a merge can be undone for {SPLIT_WITHIN}",
                link.since
            ));
        }
        leave(self, link, false);
        Ok(())
    }

    pub(crate) fn release_member(&mut self, member: &CustomerId) {
        // The erasure is on its way to the member.
        if self.state.identity.erasure.is_tombstone {
            return;
        }
        self.record_change(IdentityChange::Split, member.as_str());
        self.dissolve_digests();
        let mut left = self.whole_holdings();
        left.merges.record_split(self.stamp);
        let mut gone = left.split_off(member);
        let key = self.context.cluster_key;
        self.state
            .record_other_members(key, member, &mut gone.merges);
        let transfer = self.transfer_out(gone, left);
        self.send(member, RelayBody::Return(transfer));
        self.reevaluate_person();
    }

    pub(crate) fn end_split(&mut self, transfer: &Transfer) {
        let own = self.state.key.customer.clone();
        self.record(IdentityFact::LinkSet { link: None });
        self.record_change(IdentityChange::Split, own.as_str());
        self.absorb(transfer, None);
    }

    /// Imports a share. Like historical events, it triggers no entry. History is imported once per
    /// origin.
    ///
    /// # Errors
    /// The customer was erased.
    pub(crate) fn import(&mut self, origin: &str, share: &Share) -> Result<(), Rejection> {
        self.reject_erased(self.stamp)?;
        let mut holdings = Holdings::of_share(share.clone());
        // No id holds a control character, so no sender has this name.
        let (sender, last) = self.last_received(&format!("\0{origin}"));
        if last > Sequence::default() {
            holdings.history.clear();
            holdings.summaries = Default::default();
        }
        self.record(IdentityFact::Received {
            sender,
            number: last.next(),
        });
        self.record_change(IdentityChange::Imported, origin);
        self.absorb(&self.transfer_of(holdings, BTreeSet::new()), None);
        self.store_all_conditions();
        Ok(())
    }

    /// Keeps a live event for later merges and late triggers, and evicts old ones.
    pub(crate) fn keep_recent(&mut self, event: &Arc<CustomerEvent>) {
        let catalog = self.context.catalog;
        let kept = if self.prepares_for_merges() {
            (catalog.listened_events.contains(&event.name)).then(|| Arc::clone(event))
        } else {
            self.buffer_in_transit(event);
            let has_format = self.context.stored_format >= StoredFormat::ATTRIBUTION;
            let copy = has_format.then(|| catalog.kept_events.copy_of(event));
            copy.flatten().map(Arc::new)
        };
        let recent = &self.state.identity.merges.recent;
        if kept.is_none() && !recent.first().is_some_and(|it| it.is_expired(self.stamp)) {
            return;
        }
        let added = kept.map(|event| RecentEvent {
            event,
            goals: Vec::new(),
            received_at: self.stamp,
            member: self.state.identity.speaker.clone(),
        });
        let all: Vec<_> = recent.iter().chain(&added).collect();
        let evicted = evicted(&all, self.stamp);
        let added = added.map(|it| it.event);
        self.record(IdentityFact::RecentEventsChanged { added, evicted });
    }

    /// Matches events of the other side against the instances with these numbers, running or ended.
    /// The events start no journey and change neither profile nor history.
    fn catch_up(&mut self, numbers: &Range<InstanceNumber>, events: &[RecentEvent]) {
        // An instance that moves here gets the current stamp, but later events still count for it.
        let instances = self.state.instances.values();
        let at_step_since: BTreeMap<InstanceNumber, Timestamp> = instances
            .filter(|it| it.step_entered_at > it.entered_at || it.parent.is_some())
            .map(|it| (it.number, it.step_entered_at))
            .collect();
        for recent in events {
            for number in self.running() {
                let root = self.state.instances.get(&self.root_of(number));
                let is_meant = root.is_some_and(|it| {
                    numbers.contains(&it.number)
                        && recent.follows_entry(it.entered_at, it.entry.event())
                });
                if is_meant {
                    let since = at_step_since.get(&number);
                    let was_at_step = since.is_none_or(|since| *since <= recent.received_at);
                    self.match_recent(number, recent, was_at_step);
                }
            }
            self.match_recent_for_ended(numbers, recent);
            self.match_pending(&recent.event, |it| {
                recent.follows_entry(it.at, it.entry.event())
            });
            self.exit_completed(&recent.event, |request| {
                let follows =
                    |it: &FallbackScope| recent.follows_entry(it.entered_at, it.entry.event());
                numbers.contains(&request.instance) && request.scope.is_some_and(follows)
            });
            if !self.queues.ready.is_empty() {
                self.advance();
            }
        }
    }
}

/// Ends a link, and requests the identifier's data.
pub(super) fn leave(turn: &mut Turn<'_>, link: Link, may_rejoin: bool) {
    let own = turn.state.key.customer.clone();
    turn.send(&link.to, RelayBody::Leave(own.clone()));
    turn.record(IdentityFact::LinkSet {
        link: Some(Link {
            is_leaving: true,
            ..link
        }),
    });
    turn.record(IdentityFact::Awaited {
        identifier: own,
        until: Some(Timestamp::MAX),
    });
    let book = &turn.state.addresses.book;
    if book.may_rejoin != may_rejoin {
        turn.record(AddressFact::BookSet(AddressBook {
            may_rejoin,
            ..book.clone()
        }));
    }
    turn.store_all_conditions();
}

impl Holdings {
    pub(in crate::identity) fn of(state: &CustomerState) -> Self {
        // Destructured exhaustively, so that a new part cannot be forgotten here.
        let CustomerState {
            profile,
            history,
            summaries,
            contact,
            journeys,
            instances,
            outbox,
            overrides,
            identity,
            care,
            learning,
            key: _,
            generation: _,
            last_sequence: _,
            stamp: _,
            dedupe: _,
            next_instance: _,
            incidents: _,
            conditions: _,
            addresses: _,
            paused_turn: _,
            timeline: _,
        } = state;
        Self {
            profile: Profile::clone(profile),
            history: History::clone(history),
            summaries: summaries.clone(),
            contact: Contact::clone(contact),
            journeys: Journeys::clone(journeys),
            instances: instances.values().cloned().collect(),
            outbox: Outbox::clone(outbox),
            dead_letters: BTreeMap::new(),
            overrides: Overrides::clone(overrides),
            merges: identity.merges.clone(),
            care: Care::clone(care),
            learning: Learning::clone(learning),
        }
    }
}
