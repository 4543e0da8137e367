//! The cross-partition messages between customers and address records.

use journey_types::{AddressId, Channel, Fingerprint, Sequence, Timestamp, WorkspaceId};

use super::{AddressLookup, AddressSuppression, SuppressionReason};
use crate::contact::ConsentScope;
use crate::measure::Measure;

/// A request to an address record, from a customer or an operator.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AddressRequest {
    /// The record.
    pub id: AddressId,
    /// The workspace of the address.
    pub workspace: WorkspaceId,
    /// The normalized address, if the sender knows it and the record needs it.
    pub address: Option<String>,
    /// The requested change.
    pub change: AddressChange,
}

/// A change of an address record.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum AddressChange {
    /// The sender has the address.
    Register,
    /// The sender has the push device that the record stands for.
    RegisterDevice {
        /// The time of the sender's registration.
        at: Timestamp,
    },
    /// The sender has stopped using the address.
    Release,
    /// The sender is erased. The record forgets the sender and keeps its restrictions.
    Erase,
    /// As [`Self::Erase`], for a sender that has expired. Backups of the record stay unchanged.
    Expire,
    /// Suppresses the address.
    Suppress(AddressSuppression),
    /// Removes suppressions.
    Lift {
        /// Only the suppression of this channel.
        channel: Option<Channel>,
        /// Only suppressions with this reason.
        reason: Option<SuppressionReason>,
    },
    /// The owner of the address opted out.
    OptOut {
        /// The scopes of the opt-out.
        scopes: Vec<ConsentScope>,
        /// The time of the opt-out.
        at: Timestamp,
    },
    /// The owner of the address sent a keyword such as STOP or START.
    Keyword {
        /// The channel on which the keyword arrived.
        channel: Channel,
        /// Whether the keyword opts out.
        is_opt_out: bool,
        /// Identifies the inbound message, so that a repeat cannot undo a later keyword.
        message: Fingerprint,
    },
}

/// The state of an address record, sent to one customer.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AddressStatus {
    /// The record.
    pub id: AddressId,
    /// The workspace of the customer.
    pub workspace: WorkspaceId,
    /// The newest request of that customer which the record has processed.
    pub acknowledges: Sequence,
    /// The state.
    pub lookup: AddressLookup,
}

impl Measure for AddressRequest {
    fn size_bytes(&self) -> usize {
        size_of::<Self>() + self.address.size_bytes()
    }
}

impl Measure for AddressStatus {
    fn size_bytes(&self) -> usize {
        size_of::<Self>() + self.lookup.address.size_bytes() + self.lookup.restrictions.size_bytes()
    }
}
