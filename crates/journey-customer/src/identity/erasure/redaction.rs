//! Removes an erased person's data from a customer that was once merged with them: their ids, and
//! everything recorded during the merge. Also applies to older copies in backups.

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_types::{ClusterKey, CustomerId, EffectKey, Sequence, Timestamp};

use crate::identity::fact::set_holdings;
use crate::identity::merge::holdings::Holdings;
use crate::identity::state::{Identity, MergePeriod, Merges};
use crate::journeys::Ending;
use crate::kernel::{CustomerState, RelayBody, RelayMessage};
use crate::messaging::{EffectBody, EffectStatus, Incidents, OutboxRow};

/// Erased identifiers, each with its pseudonym.
pub(crate) type ErasedIds = BTreeMap<CustomerId, CustomerId>;

impl Identity {
    /// The period in which this customer received the events of any of the erased identifiers.
    pub(super) fn merge_period(&self, named: &ErasedIds) -> Option<MergePeriod> {
        let stretches = named.keys().filter_map(|id| self.hosted.get(id));
        stretches.copied().reduce(MergePeriod::with)
    }

    /// The periods for which the timeline keeps only this customer's own entries.
    pub fn redacted_periods(&self) -> impl Iterator<Item = &MergePeriod> {
        self.disowned.values().filter_map(|(_, it)| it.as_ref())
    }
}

impl CustomerState {
    /// Records in `gone` which other identifiers this customer had while `member` was merged,
    /// because the messages that leave with `member` may quote them.
    pub(in crate::identity) fn record_other_members(
        &self,
        key: &ClusterKey,
        member: &CustomerId,
        gone: &mut Merges,
    ) {
        let Identity { merges, hosted, .. } = &*self.identity;
        let until_now = |since| MergePeriod {
            since,
            until: self.stamp,
            through: self.last_sequence,
        };
        let Some(merged) = merges.members.get(member).map(|it| until_now(it.since)) else {
            return;
        };
        let current = merges
            .members
            .iter()
            .map(|(id, it)| (id, until_now(it.since)));
        for (id, mut stretch) in current.chain(hosted.iter().map(|(id, it)| (id, *it))) {
            if id != member && !gone.members.contains_key(id) && stretch.overlaps(&merged) {
                stretch.since = stretch.since.max(merged.since);
                let pseudonym = self.key.beside(id).pseudonym(key).customer;
                let known = gone.split_off.entry(pseudonym).or_insert(stretch);
                *known = known.with(stretch);
            }
        }
    }

    /// The identifiers in this state that have one of these pseudonyms. An identifier that
    /// `split_off` stores as a pseudonym maps to itself.
    pub(super) fn erased_among(&self, key: &ClusterKey, pseudonyms: &[CustomerId]) -> ErasedIds {
        let identity = &self.identity;
        let moved = identity.moved_effects.iter();
        let known = (identity.hosted.keys())
            .chain(identity.merges.identifiers())
            .chain(identity.link.iter().map(|it| &it.to))
            .chain(moved.flat_map(|it| [&it.emitter, &it.to]))
            .chain(identity.outgoing.iter().flat_map(|it| it.identifiers()));
        known
            .map(|id| (id.clone(), self.key.beside(id).pseudonym(key).customer))
            .chain(
                identity
                    .merges
                    .split_off
                    .keys()
                    .map(|id| (id.clone(), id.clone())),
            )
            .filter(|(_, pseudonym)| pseudonyms.contains(pseudonym))
            .collect()
    }

    /// The incidents that may contain data of the erased identifiers, or the other incidents if
    /// `may_quote` is false.
    pub(super) fn filter_incidents(&self, named: &ErasedIds, may_quote: bool) -> Incidents {
        let (own, brought) = (
            self.identity.merge_period(named),
            self.identity.merges.merge_period(named),
        );
        let mut sifted = Incidents::clone(&self.incidents);
        let is_shared = |row: &OutboxRow| row.is_shared(named, own, brought);
        sifted
            .dead_letters
            .retain(|_, it| is_shared(&it.row) == may_quote);
        let is_of_then = |since| own.is_some_and(|it| it.spans(since));
        sifted
            .quarantined
            .retain(|_, it| is_of_then(it.since) == may_quote);
        sifted
    }

    /// Rewrites an older copy of a customer as if these identifiers had been split off and erased
    /// by then. `erased` maps each pseudonym to the fact at which the identifier actually left.
    pub fn redact_copy(&mut self, key: &ClusterKey, erased: &BTreeMap<CustomerId, Sequence>) {
        let pseudonyms: Vec<_> = erased.keys().cloned().collect();
        if self.key.is_address_record() {
            let holders = self.addresses.erase(key, &pseudonyms);
            // As in the live record, this mark distinguishes an erased address from an unused one.
            for holder in holders.iter().filter_map(|it| self.addresses.key_of(it)) {
                let pseudonym = holder.pseudonym(key).customer;
                self.identity.disowned.insert(pseudonym, (self.stamp, None));
            }
            return self
                .identity
                .outgoing
                .retain(|it| !holders.contains(&it.to));
        }
        let named = self.erased_among(key, &pseudonyms);
        let mut leaving = named.clone();
        leaving.retain(|_, pseudonym| erased[pseudonym] > self.last_sequence);
        let segments = self.contact.message_segments();
        self.include_messages(&[]);
        let mut holdings = Holdings::of(self);
        holdings.split_off_all(&leaving);
        set_holdings(self, holdings.clone());
        let stretch = self.identity.merge_period(&named);
        *self.incidents = self.filter_incidents(&named, false);
        holdings.redact_erased(&named, stretch);
        if (self.identity.link.take_if(|it| named.contains_key(&it.to))).is_some() {
            holdings.merges.awaited.remove(&self.key.customer);
        }
        set_holdings(self, holdings);

        let outgoing = &mut self.identity.outgoing;
        outgoing.retain(|it| !it.subjects().any(|id| named.contains_key(id)));
        for message in outgoing.iter_mut() {
            if let RelayBody::Merge {
                transfer: Some(transfer),
                ..
            }
            | RelayBody::Return(transfer) = &mut Arc::make_mut(message).body
            {
                transfer.holdings.split_off_all(&named);
                transfer.holdings.redact_erased(&named, stretch);
            }
        }
        redact_ids(self, &named);
        self.store_message_history(&segments);
    }
}

/// Removes the erased ids and the timeline entries that may mention them. Part of `apply`.
pub(in crate::identity) fn redact_ids(state: &mut CustomerState, named: &ErasedIds) {
    if let Some(stretch) = state.identity.merge_period(named) {
        state.on_redacted(&stretch);
    }
    let identity = &mut *state.identity;
    identity.hosted.retain(|id, _| !named.contains_key(id));
    (identity.moved_effects)
        .retain(|it| !named.contains_key(&it.to) && !named.contains_key(&it.emitter));
}

impl Holdings {
    fn split_off_all(&mut self, leaving: &ErasedIds) {
        for id in leaving.keys() {
            if self.merges.members.contains_key(id) {
                self.split_off(id);
            }
        }
    }

    /// Removes the ids of erased people and any data that may quote them.
    pub(super) fn redact_erased(&mut self, named: &ErasedIds, stretch: Option<MergePeriod>) {
        // The notice can reach an unrelated customer, such as the next user of a shared device.
        if named.is_empty() {
            return;
        }
        let brought = self.merges.merge_period(named);
        for row in self.outbox.values_mut() {
            if row.is_shared(named, stretch, brought) {
                Arc::make_mut(row).blank(named);
                let reason = self.dead_letters.get_mut(&row.effect);
                reason
                    .into_iter()
                    .for_each(|it| Ending::ERASED.clone_into(it));
            }
        }
        let is_shared = |effect: &EffectKey, created_at| {
            let emitter = self.merges.emitters.get(&effect.origin);
            let emitter = emitter.filter(|_| effect.origin > 0);
            was_shared(created_at, emitter, named, stretch, brought)
        };
        (self.contact.inbox).retain(|effect, it| !is_shared(effect, it.created_at));
        // A reason, a subject or a logged text may quote an address, and a fallback holds the event
        // of an entry.
        for (effect, message) in &mut self.contact.messages {
            let message = Arc::make_mut(message);
            message.redact();
            message
                .fallback
                .take_if(|it| is_shared(effect, it.created_at));
        }
        self.contact.rewrite_history(|earlier| {
            for message in earlier.values_mut() {
                Arc::make_mut(message).redact();
            }
        });
        let is_erased = |id: &CustomerId| named.contains_key(id);
        (self.contact.orders).retain(|order| !order.member.as_ref().is_some_and(is_erased));
        self.pseudonymize_ids(named);
        let merges = &mut self.merges;
        merges.split_from.retain(|id| !named.contains_key(id));
        merges.split_off.retain(|id, _| !named.contains_key(id));
        merges.awaited.retain(|id, _| !named.contains_key(id));
        for emitter in merges.emitters.values_mut() {
            *emitter = named.get(emitter).unwrap_or(emitter).clone();
        }
        let both = stretch.into_iter().chain(brought).reduce(MergePeriod::with);
        let Some(MergePeriod { since, until, .. }) = both else {
            return;
        };
        for awaited in merges.awaited.values_mut() {
            (awaited.events).retain(|it| !(since..=until).contains(&it.occurred_at));
        }
        (merges.recent).retain(|it| !(since..=until).contains(&it.received_at));
        // These signals were combined in the merge and do not record which person they came from.
        let care = &mut self.care;
        care.curve.retain(|it| it.at > until);
        care.unscored_texts.retain(|at| *at > until);
        care.struggles.evidence.retain(|it| it.at > until);
        care.struggles.last_error.take_if(|it| it.at <= until);
        care.struggles.cases.clear();
        care.sightings.retain(|_, seen| {
            seen.retain(|it| it.at > until);
            !seen.is_empty()
        });
        for trial in self
            .learning
            .open
            .iter_mut()
            .chain(&mut self.learning.taught)
        {
            Arc::make_mut(trial).inputs.clear();
        }
    }
}

/// Whether an effect was created while its customer, or the member that brought it, was merged with
/// one of the erased identifiers. `emitter` is set if another identifier created the effect.
fn was_shared(
    created_at: Timestamp,
    emitter: Option<&CustomerId>,
    named: &ErasedIds,
    own: Option<MergePeriod>,
    brought: Option<MergePeriod>,
) -> bool {
    let is_of = |stretch: Option<MergePeriod>| stretch.is_some_and(|it| it.spans(created_at));
    is_of(own) || emitter.is_some_and(|it| named.contains_key(it) || is_of(brought))
}

impl OutboxRow {
    fn is_shared(
        &self,
        named: &ErasedIds,
        own: Option<MergePeriod>,
        brought: Option<MergePeriod>,
    ) -> bool {
        was_shared(self.created_at, self.emitter.as_ref(), named, own, brought)
    }

    /// Clears the effect's content and makes it expire before it can be dispatched.
    fn blank(&mut self, named: &ErasedIds) {
        self.send_by = Some(Timestamp::EPOCH);
        if let Some(emitter) = &mut self.emitter {
            *emitter = named.get(emitter).unwrap_or(emitter).clone();
        }
        self.redact_failures(Ending::ERASED);
        if let EffectStatus::Retrying { reason, .. } = &mut self.status {
            Ending::ERASED.clone_into(reason);
        }
        match &mut self.body {
            EffectBody::Message(message) => {
                message.rendered.clear();
                message.traits.clear();
                message.why.clear();
                (message.address, message.fallback) = (None, None);
                (message.address_id, message.scope, message.digest) = (None, None, None);
            }
            EffectBody::Work(work) => work.input.clear(),
        }
    }
}

impl Merges {
    fn identifiers(&self) -> impl Iterator<Item = &CustomerId> {
        (self.members.keys())
            .chain(self.emitters.values())
            .chain(self.awaited.keys())
            .chain(&self.split_from)
            .chain(self.split_off.keys())
    }

    /// The period in which members were merged with any of the erased identifiers.
    fn merge_period(&self, named: &ErasedIds) -> Option<MergePeriod> {
        let stretches = named.keys().filter_map(|id| self.split_off.get(id));
        stretches.copied().reduce(MergePeriod::with)
    }
}

impl RelayMessage {
    /// The receiver and the identifiers that the message is about.
    fn subjects(&self) -> impl Iterator<Item = &CustomerId> {
        let about = match &self.body {
            RelayBody::Join(join) => vec![&join.named, &join.with],
            RelayBody::Event { event, .. } => vec![&event.customer.customer],
            RelayBody::Declined { named: id, .. }
            | RelayBody::Merge { member: id, .. }
            | RelayBody::Enroll { member: id, .. }
            | RelayBody::Earlier { member: id, .. }
            | RelayBody::Unlink { member: id, .. }
            | RelayBody::Settle { emitter: id, .. }
            | RelayBody::Leave(id) => vec![id],
            RelayBody::FromAddress(status) => status.same_person.iter().collect(),
            RelayBody::Split
            | RelayBody::Detach { .. }
            | RelayBody::FindOwner
            | RelayBody::Return(_)
            | RelayBody::Erase
            | RelayBody::Forget { .. }
            | RelayBody::Expire { .. }
            | RelayBody::Redact { .. }
            | RelayBody::Readmit
            | RelayBody::Import { .. }
            | RelayBody::ToAddress(_)
            | RelayBody::Delivered { .. } => Vec::new(),
        };
        about.into_iter().chain([&self.to])
    }

    /// The subjects, plus the identifiers in the message's holdings.
    pub(crate) fn identifiers(&self) -> impl Iterator<Item = &CustomerId> {
        let carried = self.body.holdings().into_iter();
        (self.subjects()).chain(carried.flat_map(|it| it.merges.identifiers()))
    }
}
