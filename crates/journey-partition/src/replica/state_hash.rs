//! The canonical hash of a whole partition: equal on every replica and machine after the same
//! entries (G8).

use std::collections::BTreeMap;

use journey_codec::{Control, HashChain, control_hash, counts_hash, state_hash};
use journey_customer::reporting::JourneyCounts;
use xxhash_rust::xxh3::xxh3_128;

use super::Replica;
use super::counts::CountsKey;
use super::reads::is_in_state;
use super::series::{SeriesScan, push_day};
use crate::error::PartitionError;

impl Replica {
    /// Hashes every customer in the order of (slot, customer), then the series, counts and control
    /// state.
    ///
    /// This reads every row, so use it only for verification. Hashes of different replicas are
    /// comparable only if [`Self::is_exact`] holds.
    ///
    /// # Errors
    /// When the replica is stopped or rows cannot be read.
    pub fn state_hash(&mut self) -> Result<u128, PartitionError> {
        let mut hashes = HashChain::default();
        let mut next_slot = 0;
        while let Some(slot) = self.open_slot(next_slot, &self.control.moves.released)? {
            next_slot = slot.number.saturating_add(1);
            for (place, source) in slot.read(&self.rows)? {
                let state = source.decode(&self.rows, &place)?;
                if is_in_state(&state) {
                    hashes.push(state_hash(&state));
                }
            }
        }
        let mut series = SeriesScan::all();
        while let Some(page) = series.next_page(self, &BTreeMap::new())? {
            for (key, bytes) in &page {
                push_day(&mut hashes, key, bytes);
            }
        }
        push_partition(&mut hashes, self.counts(), &self.control);
        Ok(hashes.finish())
    }
}

/// Adds the counts and the control state, which come last in the state hash.
pub(super) fn push_partition(
    hashes: &mut HashChain,
    counts: &BTreeMap<CountsKey, JourneyCounts>,
    control: &Control,
) {
    for ((journey, version), counts) in counts {
        let name = format!("{journey} {version}");
        hashes.push(xxh3_128(name.as_bytes()));
        hashes.push(counts_hash(counts));
    }
    hashes.push(control_hash(control));
}
