//! Fills an empty replica with copies of another replica's customers, for a fork.

use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::Bytes;
use journey_codec::{Control, Moves};
use journey_customer::kernel::CustomerState;
use journey_customer::reporting::JourneyCounts;
use journey_types::{CatalogRevision, Lsn};

use super::Replica;
use super::counts::CountsKey;
use super::place::Place;
use crate::body::Body;
use crate::error::PartitionError;

/// The state of a replica besides its customers.
#[derive(Debug)]
pub(crate) struct Seed {
    pub(crate) control: Control,
    counts: BTreeMap<CountsKey, JourneyCounts>,
}

impl Replica {
    /// The seed has no adopted catalog, so its copy accepts any catalog.
    pub(crate) fn seed(&self) -> Seed {
        Seed {
            control: Control {
                catalog_revision: CatalogRevision::default(),
                catalog_digest: [0; 32],
                n_erasures: 0,
                needs_backfill: false,
                moves: Moves::default(),
                ..self.control.clone()
            },
            counts: self.counts.by_version().clone(),
        }
    }

    /// Takes over a seed and customers, as the first entry of an empty replica.
    pub(crate) fn plant(
        &mut self,
        seed: &Seed,
        customers: &[Arc<CustomerState>],
    ) -> Result<(), PartitionError> {
        let lsn = self.applied.next();
        self.control = seed.control.clone();
        for (key, counts) in &seed.counts {
            self.counts
                .restore(key.clone(), Lsn::default(), counts.clone());
        }
        for customer in customers {
            let mut state = Arc::clone(customer);
            // Older event ids are stored in rows, which are not copied.
            if !state.dedupe.chunks.is_empty() || state.dedupe.next_segment > 0 {
                let dedupe = &mut Arc::make_mut(&mut state).dedupe;
                let open = std::mem::take(dedupe).open;
                dedupe.open = open;
            }
            self.control.stamp = self.control.stamp.max(state.stamp);
            let place = Place::of(&self.cluster_key, &state.key);
            let idx = self.at_hand(&place)?;
            self.change(lsn, idx, &place, |body, _| {
                *body = Body::of(state);
                Ok(())
            })?;
        }
        (self.applied, self.consensus) = (lsn, Some(Bytes::new()));
        Ok(())
    }
}
