//! The cross-partition messages between customers and address records.

use std::sync::Arc;

use journey_types::{
    AddressId, Channel, ClusterKey, CustomerId, CustomerKey, Fingerprint, Sequence, Timestamp,
    WorkspaceId,
};

use super::{AddressLookup, AddressSuppression, SendClaim, SuppressionReason};
use crate::kernel::{Measure, RECORD_SIZE_BYTES};
use crate::messaging::contact::ConsentScope;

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
    /// The sender has the push device that the record represents.
    RegisterDevice {
        /// The time of the sender's registration.
        at: Timestamp,
    },
    /// A message of the sender needs the record, although the sender does not have the address.
    Watch,
    /// Stores a chunk of a file. A record that has another chunk rejects it.
    Store(FileChunk),
    /// The sender has stopped using the address. As a node's request, it deletes a file chunk.
    Release,
    /// The sender is erased. The record forgets the sender and keeps its restrictions.
    Erase,
    /// As [`Self::Erase`], for a sender that has expired. Backups of the record stay unchanged.
    Expire,
    /// A node reports that the owner of the address is being erased. Since stored format 6.
    EraseOwner,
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
        /// Whether the record ignores the opt-out while another customer has the address.
        unless_shared: bool,
    },
    /// The sender is about to send a message that the address must get only once.
    Claim(SendClaim),
    /// The sender has stopped deciding the claims. Since stored format 6.
    ReturnClaims {
        /// The winning claims, oldest first.
        claims: Vec<SendClaim>,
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
    /// The other holders that are the same person as that customer. Since stored format 6.
    pub same_person: Vec<CustomerId>,
    /// As [`super::AddressRecord::erased_at`].
    pub erased_at: Option<Timestamp>,
    /// Whether the customer must return the claims. Since stored format 6.
    pub recalls_claims: bool,
}

impl Measure for AddressRequest {
    fn size_bytes(&self) -> usize {
        let size_bytes = size_of::<Self>() + self.address.size_bytes();
        if let AddressChange::Store(chunk) = &self.change {
            return size_bytes + chunk.size_bytes();
        }
        size_bytes
    }
}

impl Measure for AddressStatus {
    fn size_bytes(&self) -> usize {
        let ids = self.same_person.iter().map(|id| id.as_str().len());
        size_of::<Self>()
            + self.lookup.address.size_bytes()
            + self.lookup.restrictions.size_bytes()
            + ids.sum::<usize>()
    }
}

/// A part of an image, or of the bytes of one message's attachments.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FileChunk {
    /// Identifies the file, because records are reused.
    pub upload: Fingerprint,
    /// The position in the file.
    pub index: u32,
    /// When the chunk is deleted if no customer has released it, as after a failed call.
    /// [`Timestamp::MAX`] means never.
    pub expires_at: Timestamp,
    /// The bytes.
    pub content: Arc<[u8]>,
}

impl FileChunk {
    /// When the chunk expires, if it does.
    pub(crate) fn expiry(&self) -> Option<Timestamp> {
        (self.expires_at != Timestamp::MAX).then_some(self.expires_at)
    }

    /// The hash of a customer's attachment record `number`. Reusing the numbers keeps the
    /// customer's records few, although an empty record is never deleted.
    #[must_use]
    pub fn record_id(key: &ClusterKey, customer: &CustomerKey, number: usize) -> AddressId {
        // A normalized address never starts with a space.
        let name = format!(" attachment {number} {}", customer.customer);
        AddressId::of(key, &customer.workspace, &name)
    }
}

impl Measure for FileChunk {
    fn size_bytes(&self) -> usize {
        RECORD_SIZE_BYTES + self.content.len()
    }
}
