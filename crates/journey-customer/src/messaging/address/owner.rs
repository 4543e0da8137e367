//! Decides whose an email address is.
//!
//! The *owner* of an address is the only customer id that holds it. An `email:` profile with that
//! address is the same person. If two customer ids hold the address, it has no owner.

use journey_types::{
    AddressId, CustomerId, IdentifierKind, Sequence, StoredFormat, Timestamp, Value,
};

use super::{Address, Addresses};
use crate::kernel::{CustomerState, Turn};

/// The trait that holds the address by which a customer is found.
pub(crate) const EMAIL_TRAIT: &str = "email";

impl Address {
    /// The address in an `email:` id, in any spelling.
    #[must_use]
    pub fn of_identifier(id: &CustomerId) -> Option<Self> {
        let text = id.as_str().strip_prefix(IdentifierKind::Email.prefix())?;
        Self::new(text).filter(Self::is_email)
    }

    /// The normalized `email:` id of an email address.
    #[must_use]
    pub fn identifier(&self) -> Option<CustomerId> {
        let id = CustomerId::new([IdentifierKind::Email.prefix(), self.as_str()].concat());
        id.ok().filter(|_| self.is_email())
    }
}

impl Addresses {
    /// The holders of a record that have this kind of id, weakest first.
    pub fn holders_of(&self, kind: IdentifierKind) -> impl Iterator<Item = &CustomerId> {
        self.current_holders().filter(move |id| id.kind() == kind)
    }

    /// The only customer id that holds the record's address.
    #[must_use]
    pub fn owner(&self) -> Option<&CustomerId> {
        let first = self.holders_of(IdentifierKind::Customer).next();
        first.filter(|_| !self.is_shared())
    }

    /// Whether two or more customer ids hold the record's address.
    pub(super) fn is_shared(&self) -> bool {
        self.holders_of(IdentifierKind::Customer).nth(1).is_some()
    }

    /// Whether the record has both an owner and an `email:` profile.
    pub(super) fn has_pair(&self) -> bool {
        self.owner().is_some() && self.holders_of(IdentifierKind::Email).next().is_some()
    }

    /// The holders that a holder must join. Without an owner, `email:` profiles join each other.
    #[must_use]
    pub fn same_person_as(&self, holder: &CustomerId) -> Vec<CustomerId> {
        let profiles = || self.holders_of(IdentifierKind::Email);
        if self.owner() == Some(holder) {
            profiles().cloned().collect()
        } else if profiles().any(|id| id == holder) {
            let other_profile = || profiles().filter(|id| *id != holder).last();
            self.owner()
                .or_else(other_profile)
                .into_iter()
                .cloned()
                .collect()
        } else {
            Vec::new()
        }
    }
}

impl CustomerState {
    /// The email address by which this customer is found: the trait `email`, or else the address in
    /// the id. Visitors, devices and phone numbers have none, and a filler is not an address.
    #[must_use]
    pub fn identifying_address(&self) -> Option<Address> {
        let id = &self.key.customer;
        if id.kind() < IdentifierKind::Email || !self.is_person() || id.is_placeholder() {
            return None;
        }
        let of_trait = self
            .profile
            .traits
            .get(EMAIL_TRAIT)
            .and_then(Value::as_text);
        let address = of_trait.and_then(Address::new).filter(Address::is_email);
        let address = address.or_else(|| Address::of_identifier(id))?;
        (!address.identifier()?.is_placeholder()).then_some(address)
    }

    /// Whether another profile with the same address is about to be joined.
    fn awaits_address_join(&self, now: Timestamp) -> bool {
        self.identity.merges.awaited.iter().any(|(id, awaited)| {
            id.kind() >= IdentifierKind::Email && *id != self.key.customer && awaited.until > now
        })
    }
}

/// The customer's identifying address, once the stored format lets it join profiles.
pub(crate) fn joining_address(turn: &Turn<'_>) -> Option<Address> {
    let can_join = turn.context.stored_format >= StoredFormat::ADDRESS_JOINS;
    can_join.then(|| turn.state.identifying_address())?
}

/// The id of [`joining_address`].
pub(crate) fn joining_address_id(turn: &Turn<'_>) -> Option<AddressId> {
    joining_address(turn).map(|address| turn.address_id(&address))
}

/// Whether the customer may still turn out to be a person who has another profile: the record of the
/// address has never answered, or a join is in progress.
pub(crate) fn is_identity_pending(turn: &Turn<'_>) -> bool {
    let Some(address) = joining_address_id(turn) else {
        return false;
    };
    let state = &turn.state;
    let is_unanswered = match state.addresses.book.current.get(&address) {
        Some(lookup) => lookup.version == Sequence::default() && state.awaits_record(address),
        None => {
            turn.messaging.addresses_may_differ
                || state.key.customer.kind() == IdentifierKind::Email
        }
    };
    is_unanswered || state.awaits_address_join(turn.stamp)
}
