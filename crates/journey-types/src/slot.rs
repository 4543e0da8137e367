//! Where a customer lies: the hash from its key to one of 4,096 slots, and the fingerprint of an
//! event id.
//!
//! Both are contracts with the stored data: golden tests hold them.

use std::fmt::Write as _;
use std::hash::Hasher as _;

use siphasher::sip128::{Hasher128 as _, SipHasher24};
use xxhash_rust::xxh3::{Xxh3, xxh3_64};

use crate::PartitionId;
use crate::ids::{CustomerId, CustomerKey, EnrollmentId, EventId, JourneyId, SourceName};

/// How many slots there are: the finest grain of placement, fixed for ever.
pub const N_SLOTS: u16 = 4_096;

/// One of [`N_SLOTS`] slots.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Slot(u16);

impl Slot {
    /// The slot of that number, or `None` from 4,096 on.
    #[must_use]
    pub const fn new(number: u16) -> Option<Self> {
        if number < N_SLOTS {
            Some(Self(number))
        } else {
            None
        }
    }

    /// The slot of the customer with this [`customer_hash`].
    #[must_use]
    pub fn of_hash(hash: u64) -> Self {
        let number = hash % u64::from(N_SLOTS);
        Self(u16::try_from(number).expect("below 4,096"))
    }

    /// Its number, 0 to 4,095.
    #[must_use]
    pub const fn get(self) -> u16 {
        self.0
    }

    /// The partition that owns the slot in a cluster that was never resized.
    #[must_use]
    pub fn partition(self, n_partitions: u32) -> PartitionId {
        PartitionId::new(u32::from(self.0) * n_partitions / u32::from(N_SLOTS))
    }
}

/// The cluster's salt, generated at its creation. It keeps outsiders from choosing customer ids that
/// map to one partition, and keys the fingerprints of event ids.
///
/// Every API token can read it, because clients route with it. A hash under this key therefore
/// neither authenticates a caller nor hides its input from one.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct ClusterKey([u8; 16]);

impl ClusterKey {
    /// Wraps 16 random bytes.
    #[must_use]
    pub const fn new(bytes: [u8; 16]) -> Self {
        Self(bytes)
    }

    /// Its bytes, for storage.
    #[must_use]
    pub const fn bytes(&self) -> &[u8; 16] {
        &self.0
    }
}

impl std::fmt::Debug for ClusterKey {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.write_str("ClusterKey(…)")
    }
}

/// The slot of a customer: `xxh3(cluster salt, workspace, customer id) mod 4096`, each part led by
/// its length so that two keys never run into one another.
#[must_use]
pub fn slot_of(key: &ClusterKey, customer: &CustomerKey) -> Slot {
    Slot::of_hash(customer_hash(key, customer))
}

/// The hash that gives a customer its slot, whole. Salted, so that nobody outside can choose
/// customers whose hashes meet.
#[must_use]
pub fn customer_hash(key: &ClusterKey, customer: &CustomerKey) -> u64 {
    let id = customer.customer.as_str();
    let (id, shift) = split_pseudonym(id).unwrap_or((id, 0));
    hash_of(key, customer.workspace.as_str(), id).wrapping_add(shift)
}

/// What a pseudonym begins with. 32 hexadecimal digits of a keyed hash follow, and three that shift it into
/// the slot of the id that it stands for.
const PSEUDONYM_PREFIX: &str = "erased:";
const PSEUDONYM_HASH_DIGITS: usize = 32;
const PSEUDONYM_SHIFT_DIGITS: usize = 3;
const PSEUDONYM_SIZE_BYTES: usize =
    PSEUDONYM_PREFIX.len() + PSEUDONYM_HASH_DIGITS + PSEUDONYM_SHIFT_DIGITS;

impl CustomerKey {
    /// What stands for the customer once it is erased: an address of the same slot, which the id leads
    /// to and which does not lead to the id.
    #[must_use]
    #[expect(clippy::missing_panics_doc, reason = "a short text is an id")]
    pub fn pseudonym(&self, key: &ClusterKey) -> Self {
        let workspace = self.workspace.as_str();
        let hash = pseudonym_hash(key, workspace.as_bytes(), self.customer.as_str().as_bytes());
        // A backup computes the pseudonym of every customer, so the string must not grow.
        let mut id = String::with_capacity(PSEUDONYM_SIZE_BYTES);
        write!(id, "{PSEUDONYM_PREFIX}{hash:032x}").expect("a string accepts any text");
        let shift = customer_hash(key, self).wrapping_sub(hash_of(key, workspace, &id));
        write!(id, "{:03x}", shift % u64::from(N_SLOTS)).expect("a string accepts any text");
        self.beside(&CustomerId::new(id).expect("a short text is an id"))
    }
}

/// The keyed hash in a [`CustomerKey::pseudonym`].
#[must_use]
pub fn pseudonym_hash(key: &ClusterKey, workspace: &[u8], id: &[u8]) -> u128 {
    let mut hasher = SipHasher24::new_with_key(&key.0);
    // No source is that long, so no fingerprint has this hash.
    hasher.write(&(u64::MAX - 1).to_be_bytes());
    hasher.write(&(workspace.len() as u64).to_be_bytes());
    hasher.write(workspace);
    hasher.write(id);
    hasher.finish128().as_u128()
}

impl CustomerId {
    /// Whether it has the form of a [`CustomerKey::pseudonym`].
    #[must_use]
    pub fn is_pseudonym(&self) -> bool {
        split_pseudonym(self.as_str()).is_some()
    }
}

fn split_pseudonym(id: &str) -> Option<(&str, u64)> {
    let digits = id.strip_prefix(PSEUDONYM_PREFIX)?;
    if id.len() != PSEUDONYM_SIZE_BYTES || !digits.bytes().all(|it| it.is_ascii_hexdigit()) {
        return None;
    }
    let (name, shift) = id.split_at(id.len() - PSEUDONYM_SHIFT_DIGITS);
    Some((name, u64::from_str_radix(shift, 16).ok()?))
}

fn hash_of(key: &ClusterKey, workspace: &str, id: &str) -> u64 {
    let parts = [&key.0[..], workspace.as_bytes(), id.as_bytes()];
    // In one go where the parts are short, as they nearly always are: three times as fast as piece
    // by piece.
    let mut joined = [0; 128];
    let mut n_joined = 0;
    for part in parts {
        let end = n_joined + size_of::<u64>() + part.len();
        let Some(room) = joined.get_mut(n_joined..end) else {
            return hash_piecewise(parts);
        };
        let (length, bytes) = room.split_at_mut(size_of::<u64>());
        length.copy_from_slice(&(part.len() as u64).to_be_bytes());
        bytes.copy_from_slice(part);
        n_joined = end;
    }
    xxh3_64(&joined[..n_joined])
}

fn hash_piecewise(parts: [&[u8]; 3]) -> u64 {
    let mut hasher = Xxh3::new();
    for part in parts {
        hasher.update(&(part.len() as u64).to_be_bytes());
        hasher.update(part);
    }
    hasher.digest()
}

/// 16 bytes that stand for an event id, or that of an enroll call, in the window of remembered ids.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Fingerprint([u8; 16]);

impl Fingerprint {
    /// The keyed fingerprint (SipHash-2-4, 128 bits) of an event id of a source.
    #[must_use]
    pub fn of(key: &ClusterKey, source: &SourceName, id: &EventId) -> Self {
        let mut hasher = SipHasher24::new_with_key(&key.0);
        hasher.write(&(source.as_str().len() as u64).to_be_bytes());
        hasher.write(source.as_str().as_bytes());
        hasher.write(id.as_str().as_bytes());
        Self(hasher.finish128().as_u128().to_be_bytes())
    }

    /// The keyed fingerprint of the id of an enroll call into a journey. Never that of an event: no
    /// source is as long as its first part says.
    #[must_use]
    pub fn of_enrollment(key: &ClusterKey, journey: &JourneyId, id: &EnrollmentId) -> Self {
        let mut hasher = SipHasher24::new_with_key(&key.0);
        hasher.write(&u64::MAX.to_be_bytes());
        hasher.write(&(journey.as_str().len() as u64).to_be_bytes());
        hasher.write(journey.as_str().as_bytes());
        hasher.write(id.as_str().as_bytes());
        Self(hasher.finish128().as_u128().to_be_bytes())
    }

    /// The keyed fingerprint of several texts, such as the fields of a request.
    #[must_use]
    pub fn of_texts(key: &ClusterKey, texts: &[&str]) -> Self {
        let mut hasher = SipHasher24::new_with_key(&key.0);
        // Distinct from the fingerprints of events and enrollments.
        hasher.write(&(u64::MAX - 1).to_be_bytes());
        for text in texts {
            hasher.write(&(text.len() as u64).to_be_bytes());
            hasher.write(text.as_bytes());
        }
        Self(hasher.finish128().as_u128().to_be_bytes())
    }

    /// What stands for the sender of relay messages.
    #[must_use]
    pub fn of_sender(key: &ClusterKey, sender: &str) -> u64 {
        let mut hasher = SipHasher24::new_with_key(&key.0);
        hasher.write(sender.as_bytes());
        hasher.finish128().h1
    }

    /// Wraps stored bytes.
    #[must_use]
    pub const fn from_bytes(bytes: [u8; 16]) -> Self {
        Self(bytes)
    }

    /// Its bytes.
    #[must_use]
    pub const fn bytes(&self) -> &[u8; 16] {
        &self.0
    }
}

impl std::fmt::Debug for Fingerprint {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(
            formatter,
            "Fingerprint({:032x})",
            u128::from_be_bytes(self.0)
        )
    }
}

#[cfg(test)]
mod tests;
