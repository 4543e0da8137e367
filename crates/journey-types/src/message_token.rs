//! The token that travels with a message, so that a bounce or a receipt finds the message again.
//!
//! ```text
//!   address id (10)   | customer tag (4) | incarnation (2) | origin (2) | sequence (4) | MAC (8)
//!   slot and time (8) | customer tag (6) | incarnation (2) | origin (2) | sequence (4) | MAC (8)
//! ```
//!
//! The address id leads to the address record, which lists the customers who have or had the
//! address; the tag selects one of them. A message without an address takes the second form, whose
//! longer tag selects one of the customers in a slot. Each form has its own MAC domain.
//!
//! The token is written as 48 characters of lower-case base32, which fits the local part of a
//! return path and the tags of e-mail providers.

use std::hash::Hasher as _;

use data_encoding::BASE32_NOPAD;
use siphasher::sip::SipHasher24;

use crate::address_id::AddressId;
use crate::effect_id::EffectKey;
use crate::ids::CustomerKey;
use crate::numbers::{Incarnation, Sequence};
use crate::slot::{ClusterKey, Slot, slot_of};
use crate::time::Timestamp;

/// The content of a message token. It contains no personal data.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct MessageToken {
    /// Where to look for the customer.
    pub lookup: TokenLookup,
    /// The [short form](Incarnation::short) of the incarnation that created the message.
    pub short_incarnation: u16,
    /// The message within its customer.
    pub effect: EffectKey,
    /// The bytes that encode `lookup` and the customer tag.
    subject: Subject,
}

/// The customers among which a message token selects one.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum TokenLookup {
    /// The current and former holders of the address that the message went to.
    Address(AddressId),
    /// The customers of one slot, for a message without an address.
    Slot {
        /// The customer's slot.
        slot: Slot,
        /// When the message was created. A later erasure invalidates the token, even if the
        /// customer's id is readmitted.
        created_at: Timestamp,
    },
}

impl TokenLookup {
    /// The lookup for a customer's message without an address.
    #[must_use]
    pub fn in_slot(key: &ClusterKey, customer: &CustomerKey, created_at: Timestamp) -> Self {
        let slot = slot_of(key, customer);
        Self::Slot { slot, created_at }
    }

    /// The address that the message went to, if it had one.
    #[must_use]
    pub const fn address(&self) -> Option<AddressId> {
        match self {
            Self::Address(address) => Some(*address),
            Self::Slot { .. } => None,
        }
    }
}

impl MessageToken {
    /// Creates the token of a customer's message.
    #[must_use]
    pub fn new(
        key: &ClusterKey,
        customer: &CustomerKey,
        lookup: TokenLookup,
        incarnation: Incarnation,
        effect: EffectKey,
    ) -> Self {
        Self {
            lookup,
            short_incarnation: incarnation.short(),
            effect,
            subject: subject(key, lookup, customer),
        }
    }

    /// Whether the token was made for this customer.
    #[must_use]
    pub fn is_of(&self, key: &ClusterKey, customer: &CustomerKey) -> bool {
        self.subject == subject(key, self.lookup, customer)
    }

    /// Writes the authenticated text. Returns `None` if a counter has outgrown its field.
    #[must_use]
    pub fn encode(&self, key: &ClusterKey) -> Option<String> {
        let mut bytes = self.subject.to_vec();
        bytes.extend(self.short_incarnation.to_be_bytes());
        bytes.extend(self.effect.origin.to_be_bytes());
        bytes.extend(
            u32::try_from(self.effect.sequence.get())
                .ok()?
                .to_be_bytes(),
        );
        let domain = match self.lookup {
            TokenLookup::Address(_) => MAC_DOMAIN,
            TokenLookup::Slot { .. } => SLOT_MAC_DOMAIN,
        };
        bytes.extend(keyed_hash(key, domain, &[&bytes]));
        Some(BASE32_NOPAD.encode(&bytes).to_ascii_lowercase())
    }

    /// Reads a token in any letter case. Returns `None` unless this cluster has written it.
    #[must_use]
    pub fn decode(key: &ClusterKey, text: &str) -> Option<Self> {
        let bytes = BASE32_NOPAD
            .decode(text.to_ascii_uppercase().as_bytes())
            .ok()?;
        let (content, mac) = bytes.split_last_chunk()?;
        // One comparison of integers takes the same time wherever they differ.
        let is_signed_in = |domain| {
            u64::from_be_bytes(*mac) == u64::from_be_bytes(keyed_hash(key, domain, &[content]))
        };
        let (subject, rest) = content.split_first_chunk::<SUBJECT_SIZE_BYTES>()?;
        let lookup = if is_signed_in(MAC_DOMAIN) {
            TokenLookup::Address(AddressId::new(*subject.first_chunk()?))
        } else if is_signed_in(SLOT_MAC_DOMAIN) {
            slot_lookup(key, subject)?
        } else {
            return None;
        };
        let (incarnation, rest) = rest.split_first_chunk()?;
        let (origin, sequence) = rest.split_first_chunk()?;
        Some(Self {
            lookup,
            short_incarnation: u16::from_be_bytes(*incarnation),
            effect: EffectKey {
                origin: u16::from_be_bytes(*origin),
                sequence: Sequence::new(u32::from_be_bytes(sequence.try_into().ok()?).into()),
            },
            subject: *subject,
        })
    }
}

/// These prefixes separate the hashes from each other and from all others under the cluster key.
const MAC_DOMAIN: u64 = u64::MAX - 17;
const TAG_DOMAIN: u64 = u64::MAX - 18;
const SLOT_MAC_DOMAIN: u64 = u64::MAX - 19;
const SLOT_TAG_DOMAIN: u64 = u64::MAX - 20;
const SLOT_MASK_DOMAIN: u64 = u64::MAX - 21;

/// The bits below the slot number, which hold Unix milliseconds up to the year 10889.
const TIME_BITS: u32 = 48;
const SUBJECT_SIZE_BYTES: usize = 14;

type Subject = [u8; SUBJECT_SIZE_BYTES];

fn subject(key: &ClusterKey, lookup: TokenLookup, customer: &CustomerKey) -> Subject {
    let id = customer.customer.as_str().as_bytes();
    let mut subject = [0; SUBJECT_SIZE_BYTES];
    match lookup {
        TokenLookup::Address(address) => {
            let (start, tag) = subject.split_at_mut(address.bytes().len());
            let hash = keyed_hash(key, TAG_DOMAIN, &[address.bytes(), id]);
            tag.copy_from_slice(&hash[..tag.len()]);
            start.copy_from_slice(address.bytes());
        }
        TokenLookup::Slot { slot, created_at } => {
            let (start, tag) = subject.split_at_mut(size_of::<u64>());
            let place = (u64::from(slot.get()) << TIME_BITS) | created_at.unix_ms().unsigned_abs();
            let workspace = customer.workspace.as_str().as_bytes();
            let length = (workspace.len() as u64).to_be_bytes();
            let hash = keyed_hash(
                key,
                SLOT_TAG_DOMAIN,
                &[&place.to_be_bytes(), &length, workspace, id],
            );
            tag.copy_from_slice(&hash[..tag.len()]);
            start.copy_from_slice(&(place ^ slot_mask(key, tag)).to_be_bytes());
        }
    }
    subject
}

fn slot_lookup(key: &ClusterKey, subject: &Subject) -> Option<TokenLookup> {
    let (masked, tag) = subject.split_first_chunk()?;
    let place = u64::from_be_bytes(*masked) ^ slot_mask(key, tag);
    let unix_ms = i64::try_from(place & ((1 << TIME_BITS) - 1)).ok()?;
    Some(TokenLookup::Slot {
        slot: Slot::new(u16::try_from(place >> TIME_BITS).ok()?)?,
        created_at: Timestamp::from_unix_ms(unix_ms),
    })
}

/// Hides the slot, so that recipients cannot learn which customer ids share a partition.
fn slot_mask(key: &ClusterKey, tag: &[u8]) -> u64 {
    u64::from_be_bytes(keyed_hash(key, SLOT_MASK_DOMAIN, &[tag]))
}

fn keyed_hash(key: &ClusterKey, domain: u64, parts: &[&[u8]]) -> [u8; 8] {
    let mut hasher = SipHasher24::new_with_key(key.bytes());
    hasher.write(&domain.to_be_bytes());
    parts.iter().for_each(|part| hasher.write(part));
    hasher.finish().to_be_bytes()
}

#[cfg(test)]
mod tests;
