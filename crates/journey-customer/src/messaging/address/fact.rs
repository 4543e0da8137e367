//! The facts of address books and address records.

use journey_types::{AddressId, Channel, CustomerId};

use super::{AddressBook, AddressRecord, Holder, SendClaim, SuppressionReason, add_claim};
use crate::kernel::{CustomerState, FactMeta};

/// An address book or an address record changed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum AddressFact {
    /// A customer's address book was replaced.
    BookSet(AddressBook),
    /// A record's address or restrictions were replaced.
    RecordSet(AddressRecord),
    /// A holder was added to a record, changed or removed.
    HolderSet {
        /// The customer.
        customer: CustomerId,
        /// `None` removes the holder.
        holder: Option<Holder>,
    },
    /// The timeline entry for a change in the suppressions of a customer's address.
    SuppressionChanged {
        /// The channel; `None` means all channels.
        channel: Option<Channel>,
        /// The address, if it is known.
        address: Option<String>,
        /// `None` if the suppression was lifted.
        reason: Option<SuppressionReason>,
    },
    /// A suppression that an earlier stored format kept with the customer moved to its record.
    SuppressionMigrated {
        /// The channel of the suppression.
        channel: Channel,
    },
    /// The customer won a claim as the delegate of an address. Since stored format 6.
    SendClaimed {
        /// The address.
        address: AddressId,
        /// The claim.
        claim: SendClaim,
    },
}

impl AddressFact {
    pub(crate) fn meta(&self) -> FactMeta<'_> {
        match self {
            Self::BookSet(book) => FactMeta::new().payload(book),
            Self::RecordSet(record) => FactMeta::new().payload(record),
            Self::SuppressionChanged { address, .. } => FactMeta::new().shown().payload(address),
            Self::HolderSet { .. }
            | Self::SuppressionMigrated { .. }
            | Self::SendClaimed { .. } => FactMeta::new(),
        }
    }

    pub(crate) fn apply(&self, state: &mut CustomerState) {
        match self {
            Self::BookSet(book) => state.addresses.book.clone_from(book),
            Self::RecordSet(record) => state.addresses.record = Some(Box::new(record.clone())),
            Self::HolderSet { customer, holder } => {
                match holder {
                    Some(holder) => state.addresses.holders.insert(customer.clone(), *holder),
                    None => state.addresses.holders.remove(customer),
                };
            }
            Self::SuppressionChanged { .. } => {}
            Self::SendClaimed { address, claim } => {
                if let Some(lookup) = state.addresses.book.current.get_mut(address) {
                    add_claim(&mut lookup.own_claims, *claim);
                }
            }
            Self::SuppressionMigrated { channel } => {
                state.contact.suppressed.remove(channel);
            }
        }
    }
}
