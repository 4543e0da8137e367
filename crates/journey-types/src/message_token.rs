//! The token that travels with a message, so that a bounce or a receipt finds the message again.
//!
//! ```text
//!   address id (10) | customer tag (4) | incarnation (2) | origin (2) | sequence (4) | MAC (8)
//! ```
//!
//! The address id leads to the address record, which lists the customers who have or had the
//! address; the tag selects one of them. The token is written as 48 characters of lower-case base32,
//! which fits the local part of a return path and the tags of e-mail providers.

use std::hash::Hasher as _;

use data_encoding::BASE32_NOPAD;
use siphasher::sip::SipHasher24;

use crate::address_id::AddressId;
use crate::effect_id::EffectKey;
use crate::ids::CustomerKey;
use crate::numbers::{Incarnation, Sequence};
use crate::slot::ClusterKey;

/// The content of a message token. It holds only keyed hashes and counters, no personal data.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct MessageToken {
    /// The address that the message went to.
    pub address: AddressId,
    /// The incarnation of the cluster that created the message.
    pub incarnation: Incarnation,
    /// The message within its customer.
    pub effect: EffectKey,
    customer_tag: [u8; 4],
}

impl MessageToken {
    /// Creates the token of a customer's message.
    #[must_use]
    pub fn new(
        key: &ClusterKey,
        customer: &CustomerKey,
        address: AddressId,
        incarnation: Incarnation,
        effect: EffectKey,
    ) -> Self {
        Self {
            address,
            incarnation,
            effect,
            customer_tag: customer_tag(key, address, customer),
        }
    }

    /// Whether the token was made for this customer.
    #[must_use]
    pub fn is_of(&self, key: &ClusterKey, customer: &CustomerKey) -> bool {
        self.customer_tag == customer_tag(key, self.address, customer)
    }

    /// Writes the authenticated text. Returns `None` if a counter has outgrown its field.
    #[must_use]
    pub fn encode(&self, key: &ClusterKey) -> Option<String> {
        let mut bytes = self.address.bytes().to_vec();
        bytes.extend(self.customer_tag);
        bytes.extend(u16::try_from(self.incarnation.get()).ok()?.to_be_bytes());
        bytes.extend(self.effect.origin.to_be_bytes());
        bytes.extend(
            u32::try_from(self.effect.sequence.get())
                .ok()?
                .to_be_bytes(),
        );
        bytes.extend(keyed_hash(key, MAC_DOMAIN, &[&bytes]));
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
        let expected = u64::from_be_bytes(keyed_hash(key, MAC_DOMAIN, &[content]));
        if u64::from_be_bytes(*mac) != expected {
            return None;
        }
        let (address, rest) = content.split_first_chunk()?;
        let (customer_tag, rest) = rest.split_first_chunk()?;
        let (incarnation, rest) = rest.split_first_chunk()?;
        let (origin, sequence) = rest.split_first_chunk()?;
        Some(Self {
            address: AddressId::new(*address),
            incarnation: Incarnation::new(u16::from_be_bytes(*incarnation).into()),
            effect: EffectKey {
                origin: u16::from_be_bytes(*origin),
                sequence: Sequence::new(u32::from_be_bytes(sequence.try_into().ok()?).into()),
            },
            customer_tag: *customer_tag,
        })
    }
}

/// These prefixes separate the two hashes from all others under the cluster key.
const MAC_DOMAIN: u64 = u64::MAX - 17;
const TAG_DOMAIN: u64 = u64::MAX - 18;

fn customer_tag(key: &ClusterKey, address: AddressId, customer: &CustomerKey) -> [u8; 4] {
    let parts = [address.bytes(), customer.customer.as_str().as_bytes()];
    let hash = keyed_hash(key, TAG_DOMAIN, &parts);
    std::array::from_fn(|idx| hash[idx])
}

fn keyed_hash(key: &ClusterKey, domain: u64, parts: &[&[u8]]) -> [u8; 8] {
    let mut hasher = SipHasher24::new_with_key(key.bytes());
    hasher.write(&domain.to_be_bytes());
    parts.iter().for_each(|part| hasher.write(part));
    hasher.finish().to_be_bytes()
}

#[cfg(test)]
mod tests;
