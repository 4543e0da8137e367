//! Which superseded versions of journeys nobody in the partition needs any more.
//!
//! Nobody enters a superseded version, so it only loses those who need it: a customer who was seen
//! not to need it never will. So each version that all instances have left is led past every
//! customer once. Before one who still needs it, for an effect or a goal that counts on, it waits
//! until the next look.
//!
//! ```text
//!   counts say that nobody ever entered ─────────────────────────────────────► unused
//!   counts say that all have ended ─► past customers, page by page ─► the last ─┘
//! ```
//!
//! Nothing of it is stored: a replica that is opened begins anew.

use std::collections::{BTreeMap, BTreeSet};

use journey_customer::JourneyCounts;
use journey_model::Catalog;
use journey_types::{DefinitionVersion, JourneyId};

use super::Replica;
use super::counts::CountsKey;
use super::place::Place;
use crate::error::PartitionError;

/// How far each version has come.
#[derive(Debug, Default)]
pub(super) struct UnusedVersions {
    /// By the last customer that they are past, `None` before the first.
    under_way: BTreeMap<Option<Place>, BTreeSet<CountsKey>>,
    /// Those behind whom stands a customer that needs them, as this look has found.
    waiting: BTreeMap<Option<Place>, BTreeSet<CountsKey>>,
    /// Those that are past the last one.
    unused: BTreeSet<CountsKey>,
}

impl UnusedVersions {
    /// Forgets what was found of versions that a merge has brought.
    pub(super) fn look_anew_for<'v>(
        &mut self,
        versions: impl Iterator<Item = (&'v JourneyId, DefinitionVersion)>,
    ) {
        for (journey, version) in versions {
            let key = (journey.clone(), version);
            for found in self
                .under_way
                .values_mut()
                .chain(self.waiting.values_mut())
                .chain([&mut self.unused])
            {
                found.remove(&key);
            }
        }
    }

    fn contains(&self, key: &CountsKey) -> bool {
        let mut waiting = self.under_way.values().chain(self.waiting.values());
        self.unused.contains(key) || waiting.any(|versions| versions.contains(key))
    }

    /// Lets go of what is retired by now.
    fn keep(&mut self, superseded: &BTreeSet<CountsKey>) {
        self.unused.retain(|key| superseded.contains(key));
        for places in [&mut self.under_way, &mut self.waiting] {
            places.retain(|_, versions| {
                versions.retain(|key| superseded.contains(key));
                !versions.is_empty()
            });
        }
    }
}

impl Replica {
    /// Begins a look for versions that the catalog has superseded and nobody needs any more. Finds
    /// none where the partition has not adopted that catalog yet: somebody may enter them still.
    pub fn look_for_unused(&mut self, catalog: &Catalog) {
        if self.control.catalog_revision < catalog.revision {
            return;
        }
        let superseded = catalog.superseded(self.control.stamp);
        let found = &mut self.unused_versions;
        found.keep(&superseded);
        for (place, versions) in std::mem::take(&mut found.waiting) {
            found.under_way.entry(place).or_default().extend(versions);
        }
        for key in superseded {
            let counts = self.counts.by_version().get(&key);
            if found.contains(&key) || counts.is_some_and(has_instances) {
                continue;
            }
            if counts.is_none_or(|counts| counts.entered + counts.n_moved_in == 0) {
                found.unused.insert(key);
            } else {
                found.under_way.entry(None).or_default().insert(key);
            }
        }
    }

    /// Leads the versions that are furthest behind past the next customers; answers whether there
    /// is more to look at.
    ///
    /// # Errors
    /// When the replica is stopped or rows cannot be read.
    pub fn look_on(&mut self, n_customers: usize) -> Result<bool, PartitionError> {
        self.check_running()?;
        let now = self.control.stamp;
        let Some((mut place, mut versions)) = self.unused_versions.under_way.pop_first() else {
            return Ok(false);
        };
        let next = self.places_after(place.as_ref(), n_customers)?;
        let is_last = next.len() < n_customers;
        for next in next {
            let state = self.state_as_it_lies(&next)?;
            let found = &mut self.unused_versions;
            // Others have come as far before.
            while let Some(others) = found.under_way.first_entry()
                && others.key().as_ref() < Some(&next)
            {
                versions.extend(others.remove());
            }
            for (journey, version) in state.iter().flat_map(|state| state.needed_versions(now)) {
                if let Some(needed) = versions.take(&(journey.clone(), version)) {
                    found
                        .waiting
                        .entry(place.clone())
                        .or_default()
                        .insert(needed);
                }
            }
            if versions.is_empty() {
                return Ok(!found.under_way.is_empty());
            }
            place = Some(next);
        }
        let found = &mut self.unused_versions;
        if is_last {
            found.unused.extend(versions);
        } else {
            found.under_way.entry(place).or_default().extend(versions);
        }
        Ok(!found.under_way.is_empty())
    }

    /// What looks have found so far. Stays true for good.
    #[must_use]
    pub const fn unused_versions(&self) -> &BTreeSet<CountsKey> {
        &self.unused_versions.unused
    }
}

fn has_instances(counts: &JourneyCounts) -> bool {
    counts.active() + counts.parked() + counts.held_out_now() > 0
}
