//! State hashes for detecting replica divergence. They cover decoded state, never stored bytes.

use journey_customer::kernel::CustomerState;
use journey_customer::reporting::JourneyCounts;
use xxhash_rust::xxh3::{Xxh3, xxh3_128};

use crate::control::Control;
use crate::customer::write_state;
use crate::wire::Writer;
use crate::wire::message::Message;

fn canonical<'c>(
    customer: Option<&'c journey_types::CustomerKey>,
    write: impl FnOnce(&mut Writer<'c>),
) -> u128 {
    let mut out = Writer::new(customer);
    out.canonical = true;
    write(&mut out);
    xxh3_128(&out.into_bytes())
}

/// The version of the hashes: they are compared only within one.
pub const HASH_VERSION: u32 = 2;

/// The hash of a customer's logical state, independent of the machine and of how the state was
/// reached. It excludes the timeline, which is only displayed and affects no decision.
///
/// Doubles that are equal hash alike (-0.0 as 0.0), every NaN as one.
#[must_use]
pub fn state_hash(state: &CustomerState) -> u128 {
    canonical(Some(&state.key), |out| write_state(state, out))
}

/// The hash of a partition's control state.
#[must_use]
pub fn control_hash(control: &Control) -> u128 {
    canonical(None, |out| control.write_fields(out))
}

/// The hash of the counts of one version.
#[must_use]
pub fn counts_hash(counts: &JourneyCounts) -> u128 {
    canonical(None, |out| counts.write_fields(out))
}

/// Combines a sequence of hashes into one, in order.
#[derive(Clone, Default)]
pub struct HashChain(Xxh3);

impl HashChain {
    /// Adds a hash.
    pub fn push(&mut self, hash: u128) {
        self.0.update(&hash.to_be_bytes());
    }

    /// The hash of all so far.
    #[must_use]
    pub fn finish(&self) -> u128 {
        self.0.digest128()
    }
}

impl std::fmt::Debug for HashChain {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(formatter, "HashChain({:032x})", self.finish())
    }
}

#[cfg(test)]
mod tests;
