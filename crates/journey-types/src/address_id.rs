//! The id of an address, and the key of the record that the cluster keeps for it.

use std::fmt;
use std::hash::Hasher as _;
use std::str::FromStr;

use data_encoding::HEXLOWER;
use siphasher::sip128::{Hasher128 as _, SipHasher24};

use crate::error::InvalidId;
use crate::ids::{CustomerId, CustomerKey, WorkspaceId};
use crate::slot::ClusterKey;

/// The reserved workspace of all address records. It keeps them out of every tenant's lists, counts
/// and quotas, and lets a message token find its record without naming a workspace.
const ADDRESS_WORKSPACE: &str = "journeyd:addresses";

/// 80 bits: among a billion addresses, two share an id with a probability below one in a million.
pub const ADDRESS_ID_SIZE_BYTES: usize = 10;

/// A keyed hash of a workspace and a normalized address. It does not reveal the address.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct AddressId([u8; ADDRESS_ID_SIZE_BYTES]);

impl AddressId {
    /// Hashes a normalized address.
    #[must_use]
    pub fn of(key: &ClusterKey, workspace: &WorkspaceId, normalized: &str) -> Self {
        let mut hasher = SipHasher24::new_with_key(key.bytes());
        // Separates this hash from fingerprints and pseudonyms, which use the same key.
        hasher.write(&(u64::MAX - 16).to_be_bytes());
        hasher.write(&(workspace.as_str().len() as u64).to_be_bytes());
        hasher.write(workspace.as_str().as_bytes());
        hasher.write(normalized.as_bytes());
        let hash = hasher.finish128().as_u128().to_be_bytes();
        Self(std::array::from_fn(|idx| hash[idx]))
    }

    /// Wraps stored bytes.
    #[must_use]
    pub const fn new(bytes: [u8; ADDRESS_ID_SIZE_BYTES]) -> Self {
        Self(bytes)
    }

    /// Returns the bytes to store.
    #[must_use]
    pub const fn bytes(&self) -> &[u8; ADDRESS_ID_SIZE_BYTES] {
        &self.0
    }

    /// The key of the address record. The record is placed in a slot like a customer.
    #[must_use]
    #[expect(clippy::missing_panics_doc, reason = "a short text is a valid id")]
    pub fn record_key(&self) -> CustomerKey {
        CustomerKey {
            workspace: WorkspaceId::new(ADDRESS_WORKSPACE).expect("a short text is a valid id"),
            customer: CustomerId::new(self.to_string()).expect("a short text is a valid id"),
        }
    }
}

impl CustomerKey {
    /// Whether this is the key of an address record and not of a customer.
    #[must_use]
    pub fn is_address_record(&self) -> bool {
        self.workspace.is_reserved()
    }
}

impl WorkspaceId {
    /// Whether this is the internal workspace that stores the address records.
    #[must_use]
    pub fn is_reserved(&self) -> bool {
        self.as_str() == ADDRESS_WORKSPACE
    }
}

impl fmt::Display for AddressId {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&HEXLOWER.encode(&self.0))
    }
}

impl FromStr for AddressId {
    type Err = InvalidId;

    fn from_str(text: &str) -> Result<Self, InvalidId> {
        let bytes = HEXLOWER.decode(text.as_bytes()).ok();
        let bytes = bytes.and_then(|bytes| bytes.try_into().ok());
        bytes.map(Self).ok_or_else(|| InvalidId::Malformed {
            kind: "address id",
            text: text.to_owned(),
            form: "20 lower-case hexadecimal digits",
        })
    }
}
