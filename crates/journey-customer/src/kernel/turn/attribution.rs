//! Attributes a turn's facts to one of the person's identifiers, so that a split can return them.

use journey_types::{CustomerId, InstanceNumber, Timestamp};

use super::Turn;
use crate::identity::IdentityFact;
use crate::journeys::{ArmRef, EntrySource};
use crate::kernel::instance_ref::InstanceRef;
use crate::kernel::rejection::Rejection;
use crate::messaging::Contact;

impl Turn<'_> {
    /// Rejects input that would recreate an erased person.
    ///
    /// # Errors
    /// The customer is a tombstone, or the input occurred before an erasure.
    pub(crate) fn reject_erased(&self, occurred_at: Timestamp) -> Result<(), Rejection> {
        let erasure = &self.state.identity.erasure;
        let (catalog, workspace) = (self.context.catalog, &self.state.key.workspace);
        match erasure
            .erased_at
            .filter(|at| !catalog.is_deleted_since(workspace, *at))
            .filter(|at| erasure.is_tombstone || occurred_at < *at)
        {
            Some(at) if erasure.is_tombstone => Err(Rejection::Erased { at }),
            Some(at) => Err(Rejection::BeforeErasure { at }),
            None => Ok(()),
        }
    }

    /// Attributes all consequences of `act` to a member's share.
    pub(crate) fn attributed_to<R>(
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
        self.queues
            .owners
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
    pub(crate) fn owner_of_entry(&self, entry: &EntrySource) -> Option<CustomerId> {
        let identity = &self.state.identity;
        let merges = &identity.merges;
        let ingested_by = entry.event().map(|it| &it.customer.customer);
        ingested_by
            .filter(|id| merges.own.is_some() && merges.members.contains_key(*id))
            .or(identity.speaker.as_ref())
            .cloned()
    }

    /// Attributes entries to a member's share; `None` is the person's own share.
    pub(crate) fn enter_as(&mut self, owner: Option<CustomerId>, enter: impl FnOnce(&mut Self)) {
        let speaker = self.state.identity.speaker.clone();
        if owner == speaker {
            return enter(self);
        }
        self.record(IdentityFact::Attributed { to: owner });
        enter(self);
        self.record(IdentityFact::Attributed { to: speaker });
    }

    /// The answers that a split would give to the identifier of the current event.
    pub(crate) fn source_contact(&self) -> Option<&Contact> {
        let identity = &self.state.identity;
        Some(&identity.merges.share(identity.speaker.as_ref())?.contact)
    }

    /// The fact that records the identifier of a first assignment, if a merge may need it.
    pub(crate) fn assignment_fact(
        &self,
        instance: &InstanceRef,
        arm: &ArmRef,
    ) -> Option<IdentityFact> {
        // A merge by an operator leaves assignments even without an identity document.
        let is_recorded =
            self.prepares_for_merges() || !self.state.identity.merges.assignments.is_empty();
        is_recorded.then(|| IdentityFact::AssignmentRecorded {
            journey: instance.journey.clone(),
            experiment: arm.experiment.clone(),
            instance: instance.number,
        })
    }
}
