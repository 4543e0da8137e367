//! Queries of a customer's state about identifiers and holdings.

use journey_model::Catalog;
use journey_types::{CustomerId, EffectKey, Sequence, WorkspaceId};

use super::CustomerState;

impl CustomerState {
    /// The stronger identifier that this one is merged into, if any.
    #[must_use]
    pub fn merged_into(&self) -> Option<&CustomerId> {
        self.identity
            .link
            .as_ref()
            .filter(|link| !link.is_leaving)
            .map(|link| &link.to)
    }

    /// Whether this identifier was split off and its data has not arrived yet. Its consent, caps
    /// and time zone are unknown until then, so no message is dispatched.
    #[must_use]
    pub fn awaits_split(&self) -> bool {
        self.identity.link.as_ref().is_some_and(|it| it.is_leaving)
    }

    /// Whether this is a customer, not a merged or erased identifier or an address record.
    #[must_use]
    pub fn is_person(&self) -> bool {
        self.merged_into().is_none()
            && !self.identity.erasure.is_tombstone
            && !self.key.is_address_record()
    }

    /// Whether this is a tombstone that new input turns into a customer or an address record. Only
    /// an erasure on request blocks an id, and only until its workspace is deleted.
    #[must_use]
    pub fn may_return(&self, catalog: &Catalog) -> bool {
        let erasure = &self.identity.erasure;
        let is_lifted = |at| catalog.is_deleted_since(&self.key.workspace, at);
        erasure.is_tombstone
            && (erasure.is_expiry
                || self.key.is_address_record()
                || erasure.erased_at.is_some_and(is_lifted))
    }

    /// The workspace whose deletion erases this customer or address record; `None` if there is
    /// nothing left to erase.
    #[must_use]
    pub fn deletable_workspace(&self) -> Option<&WorkspaceId> {
        let is_erased = self.identity.is_pseudonymized
            || (self.identity.erasure.is_tombstone && self.key.customer.is_pseudonym());
        if is_erased || self.last_sequence == Sequence::default() {
            return None;
        }
        if self.key.is_address_record() {
            self.addresses.record.as_ref().map(|it| &it.workspace)
        } else {
            Some(&self.key.workspace)
        }
    }

    /// The other identifiers that lead to this person.
    pub fn identifiers(&self) -> impl Iterator<Item = &CustomerId> {
        let members = self.identity.merges.members.iter();
        members
            .filter(|(_, member)| !member.is_former)
            .map(|(id, _)| id)
    }

    /// Whether the data received under an identifier belongs to this person. False after a split.
    #[must_use]
    pub fn owns_past_of(&self, identifier: &str) -> bool {
        self.key.customer.as_str() == identifier
            || self.identity.merges.members.contains_key(identifier)
    }

    /// Whether an event that was sent for `sent_for` and accepted at `sequence` still belongs to
    /// this customer.
    #[must_use]
    pub fn keeps(&self, sent_for: &CustomerId, sequence: Sequence) -> bool {
        let identity = &self.identity;
        // A device that was split off and later linked again brings no history.
        let has_left = identity.hosted.get(sent_for);
        let has_left = has_left.is_some_and(|it| sequence <= it.through);
        let member = identity.merges.members.get(sent_for);
        *sent_for == self.key.customer || member.is_some_and(|it| it.has_past || !has_left)
    }

    /// The key that an effect of this emitter has here.
    #[must_use]
    pub fn effect_key(&self, emitter: &CustomerId, sequence: Sequence) -> Option<EffectKey> {
        let mut emitters = [(&0, &self.key.customer)]
            .into_iter()
            .chain(&self.identity.merges.emitters);
        let (&origin, _) = emitters.find(|(_, known)| *known == emitter)?;
        Some(EffectKey { origin, sequence })
    }

    /// The customer that an effect of this emitter was transferred to, unless it has returned.
    #[must_use]
    pub fn effect_moved_to(&self, emitter: &CustomerId, sequence: Sequence) -> Option<&CustomerId> {
        let mut moved = self.identity.moved_effects.iter();
        moved
            .rfind(|it| it.emitter == *emitter && it.sequence == sequence)
            .map(|it| &it.to)
    }

    /// Whether this is the tombstone of an expired customer, which the next event brings back.
    #[must_use]
    pub fn has_expired(&self) -> bool {
        self.identity.erasure.is_tombstone && self.identity.erasure.is_expiry
    }
}
