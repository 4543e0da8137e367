//! Addresses: the lookup from an address to its customers, and the restrictions that belong to it.
//!
//! Each address has a record, which is stored and replicated like a customer under a keyed hash of
//! the address. A customer registers every address with its record and caches the answer, because
//! `decide` cannot read another partition. The record pushes later changes to its holders.
//!
//! ```text
//!   customer                              address record
//!      ──── Register, Suppress, … ────►   holders, suppressions, opt-outs
//!      ◄─── AddressStatus (reply) ─────   messages to the address wait until here
//!      ◄─── AddressStatus (push) ──────   another customer or an operator changed a restriction
//! ```

pub(crate) mod fact;
mod normalize;
mod queries;
mod request;
mod restrictions;

use std::collections::BTreeMap;

use journey_types::{
    AddressId, ClusterKey, CustomerId, CustomerKey, Fingerprint, Sequence, Timestamp, WorkspaceId,
};

pub use self::normalize::Address;
pub use self::request::{AddressChange, AddressRequest, AddressStatus};
pub use self::restrictions::{AddressSuppression, Restrictions, SuppressionReason};
use crate::measure::{Measure, RECORD_SIZE_BYTES};
use crate::part::{Empty, MeasureInMemory};

/// The state part for addresses. A customer uses `book`; an address record uses the other fields.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Addresses {
    /// The addresses of a customer.
    pub book: AddressBook,
    /// The address that a record stands for.
    pub record: Option<Box<AddressRecord>>,
    /// The customers who have or had that address.
    pub holders: BTreeMap<CustomerId, Holder>,
}

/// The addresses of one identifier. A merge does not move them: the surviving customer registers
/// its own.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct AddressBook {
    /// The addresses in use, each with the newest answer of its record.
    pub current: BTreeMap<AddressId, AddressLookup>,
    /// Other records that know this customer, oldest first. An erasure must reach them.
    pub former: Vec<AddressId>,
}

/// A customer's cached copy of an address record.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct AddressLookup {
    /// The record's last fact when it answered; an older answer is ignored.
    pub version: Sequence,
    /// Whether the record had no room for this customer and pushes no changes. The customer then
    /// repeats the lookup for each message.
    pub is_untracked: bool,
    /// The normalized address, while it is suppressed.
    pub address: Option<String>,
    /// The restrictions on the address.
    pub restrictions: Restrictions,
}

/// The address of a record and its restrictions.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AddressRecord {
    /// The workspace of the address.
    pub workspace: WorkspaceId,
    /// The normalized address. `None` after an erasure, and while the address is neither in use nor
    /// suppressed.
    pub address: Option<String>,
    /// The restrictions on the address.
    pub restrictions: Restrictions,
    /// The last inbound messages with a keyword, oldest first.
    pub keywords: Vec<Fingerprint>,
}

/// A customer in an address record.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Holder {
    /// When the customer stopped using the address; `None` while the customer has it. Former
    /// holders are kept so that the tokens of their messages resolve.
    pub released_at: Option<Timestamp>,
}

impl Addresses {
    /// The customers who have the record's address now.
    pub fn current_holders(&self) -> impl Iterator<Item = &CustomerId> {
        let holders = self.holders.iter();
        holders.filter_map(|(id, holder)| holder.released_at.is_none().then_some(id))
    }

    /// The key of a customer in the record's workspace.
    #[must_use]
    pub fn key_of(&self, holder: &CustomerId) -> Option<CustomerKey> {
        self.record.as_ref().map(|record| CustomerKey {
            workspace: record.workspace.clone(),
            customer: holder.clone(),
        })
    }

    /// Removes erased customers from a backup's copy of a record, and returns their ids.
    pub(crate) fn erase(&mut self, key: &ClusterKey, pseudonyms: &[CustomerId]) -> Vec<CustomerId> {
        let holders = self.holders.keys().filter_map(|id| self.key_of(id));
        let erased = holders.filter(|it| pseudonyms.contains(&it.pseudonym(key).customer));
        let erased: Vec<CustomerId> = erased.map(|it| it.customer).collect();
        self.holders.retain(|id, _| !erased.contains(id));
        let is_in_use = self.current_holders().next().is_some();
        if let Some(record) = self.record.as_mut().filter(|_| !is_in_use) {
            record.address = None;
        }
        erased
    }
}

impl Empty for Addresses {
    const EMPTY: &'static Self = &Self {
        book: AddressBook {
            current: BTreeMap::new(),
            former: Vec::new(),
        },
        record: None,
        holders: BTreeMap::new(),
    };
}

impl Measure for AddressBook {
    fn size_bytes(&self) -> usize {
        let current = self.current.values();
        let current = current.map(|it| it.address.size_bytes() + it.restrictions.size_bytes());
        current.sum::<usize>()
            + (2 * self.current.len() + self.former.len()) * size_of::<AddressId>()
    }
}

impl Measure for AddressRecord {
    fn size_bytes(&self) -> usize {
        let keywords = size_of_val(self.keywords.as_slice());
        RECORD_SIZE_BYTES + keywords + self.address.size_bytes() + self.restrictions.size_bytes()
    }
}

impl Measure for Addresses {
    fn size_bytes(&self) -> usize {
        let holders = self
            .holders
            .keys()
            .map(|id| id.as_str().len() + size_of::<Holder>());
        self.book.size_bytes() + self.record.size_bytes() + holders.sum::<usize>()
    }
}

impl MeasureInMemory for Addresses {
    fn memory_size_bytes(&self) -> usize {
        // A node of an ordered map has room for eleven entries, however few it holds.
        let book = usize::from(!self.book.current.is_empty()) * 11 * size_of::<AddressLookup>();
        let holders = self.holders.len().div_ceil(6) * 11 * size_of::<(CustomerId, Holder)>();
        self.size_bytes() + book + holders
    }
}
