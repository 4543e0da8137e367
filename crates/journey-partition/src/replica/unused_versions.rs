//! Finds the superseded journey versions that no customer of the partition needs.
//!
//! No customer enters a superseded version, so a customer that does not need it now never will. A
//! version without instances is therefore checked against each customer once. If a customer still
//! needs it, for an effect or a goal that is still counting, the check resumes there in the next
//! round.
//!
//! ```text
//!   no customer has entered it here, and none can have brought it ───────► unused
//!   otherwise, if the counts show no instance ──► scan all customers ──────┘
//! ```
//!
//! The progress is not stored. A replica starts again when it is opened.

use std::collections::{BTreeMap, BTreeSet};

use journey_customer::reporting::JourneyCounts;
use journey_model::Catalog;
use journey_types::{CatalogRevision, DefinitionVersion, JourneyId, N_SLOTS, Timestamp};

use super::counts::CountsKey;
use super::{CustomerScan, Replica, SharedReplica};
use crate::error::PartitionError;

/// The progress of each version's check.
#[derive(Debug, Default)]
pub(super) struct UnusedVersions {
    checks: BTreeMap<CountsKey, Check>,
    /// Versions that have been checked against every customer.
    unused: BTreeSet<CountsKey>,
    /// Versions that customers may need although the counts show no entry: a merge can bring a goal
    /// window, an effect or an instance to forward. `None` means all versions published so far.
    uncounted: Option<BTreeSet<CountsKey>>,
    /// The number of checks that were started.
    n_checks: u64,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Check {
    /// Distinguishes a restarted check from the one that a running step began with.
    id: u64,
    /// No customer in a lower slot needs the version.
    next_slot: u16,
    /// Whether this round has found a customer that needs the version.
    is_waiting: bool,
}

impl UnusedVersions {
    /// The state of a replica whose checkpoint has this catalog revision.
    pub(super) fn at(revision: CatalogRevision) -> Self {
        Self {
            uncounted: (revision.get() == 0).then(BTreeSet::new),
            ..Self::default()
        }
    }

    /// Discards all results, because customers have arrived from another partition.
    pub(super) fn restart(&mut self) {
        self.checks.clear();
        self.unused.clear();
        self.uncounted = None;
    }

    /// Discards the progress for versions that a merge has brought into the partition.
    pub(super) fn look_anew_for<'v>(
        &mut self,
        versions: impl Iterator<Item = (&'v JourneyId, DefinitionVersion)>,
    ) {
        for (journey, version) in versions {
            let key = (journey.clone(), version);
            self.checks.remove(&key);
            self.unused.remove(&key);
            if let Some(uncounted) = &mut self.uncounted {
                uncounted.insert(key);
            }
        }
    }

    /// Limits the uncounted versions to those of the catalog that the partition has adopted last.
    fn limit_uncounted(&mut self, catalog: &Catalog) {
        let published = catalog.journeys.iter().flat_map(|(journey, it)| {
            let versions = it.versions.keys();
            versions.map(|version| (journey.clone(), *version))
        });
        self.uncounted = Some(published.filter(|key| self.is_uncounted(key)).collect());
    }

    fn is_uncounted(&self, key: &CountsKey) -> bool {
        self.uncounted.as_ref().is_none_or(|it| it.contains(key))
    }

    /// The lowest slot that a check of this round has yet to read.
    fn next_slot(&self) -> Option<u16> {
        let running = self.checks.values().filter(|check| !check.is_waiting);
        running.map(|check| check.next_slot).min()
    }

    /// Applies a step that read up to `next_slot` to the checks that have not changed since
    /// `before`.
    fn end_step(
        &mut self,
        before: BTreeMap<CountsKey, Check>,
        needed: &BTreeSet<CountsKey>,
        next_slot: u16,
    ) {
        for (key, before) in before {
            let Some(check) = self.checks.get_mut(&key).filter(|check| **check == before) else {
                continue;
            };
            if check.is_waiting || check.next_slot >= next_slot {
                continue;
            }
            if needed.contains(&key) {
                check.is_waiting = true;
            } else if next_slot < N_SLOTS {
                check.next_slot = next_slot;
            } else {
                self.checks.remove(&key);
                self.unused.insert(key);
            }
        }
    }
}

/// Scans at least `n_min` customers, or all remaining ones. Returns the versions that any of them
/// needs, and the slot at which to resume.
fn needed_versions(
    scan: CustomerScan,
    n_min: usize,
    now: Timestamp,
) -> Result<(BTreeSet<CountsKey>, u16), PartitionError> {
    let (customers, next_slot) = scan.read_slots(n_min)?;
    let mut needed = BTreeSet::new();
    for customer in customers {
        let state = customer.state()?;
        let versions = state.iter().flat_map(|state| state.needed_versions(now));
        needed.extend(versions.map(|(journey, version)| (journey.clone(), version)));
    }
    Ok((needed, next_slot))
}

impl Replica {
    /// Starts a round of checks for unused superseded versions. Does nothing until the partition
    /// has adopted the catalog, because customers can still enter those versions.
    pub fn look_for_unused(&mut self, catalog: &Catalog) {
        if self.control.catalog_revision < catalog.revision {
            return;
        }
        let superseded = catalog.superseded(self.control.stamp);
        let found = &mut self.unused_versions;
        if self.control.catalog_revision == catalog.revision {
            found.limit_uncounted(catalog);
        }
        // A retired version is no longer in the catalog.
        found.unused.retain(|key| superseded.contains(key));
        found.checks.retain(|key, check| {
            check.is_waiting = false;
            superseded.contains(key)
        });
        for key in superseded {
            let counts = self.counts.by_version().get(&key);
            let is_known = found.unused.contains(&key) || found.checks.contains_key(&key);
            if is_known || counts.is_some_and(has_instances) {
                continue;
            }
            if !found.is_uncounted(&key)
                && counts.is_none_or(|counts| counts.entered + counts.n_moved_in == 0)
            {
                found.unused.insert(key);
            } else {
                found.n_checks += 1;
                let check = Check {
                    id: found.n_checks,
                    next_slot: 0,
                    is_waiting: false,
                };
                found.checks.insert(key, check);
            }
        }
    }

    /// Advances the checks that are furthest behind by whole slots, with at least `n_min`
    /// customers. Returns whether this round has more to check.
    ///
    /// # Errors
    /// When the replica is stopped or rows cannot be read.
    pub fn look_on(replica: &SharedReplica, n_min: usize) -> Result<bool, PartitionError> {
        let locked = replica.lock();
        locked.check_running()?;
        let Some(from) = locked.unused_versions.next_slot() else {
            return Ok(false);
        };
        let (before, now) = (locked.unused_versions.checks.clone(), locked.control.stamp);
        let rows = locked.rows.clone();
        drop(locked);
        let scan = CustomerScan::from_slot(replica, from);
        let (needed, next_slot) = needed_versions(scan, n_min, now)?;
        let mut locked = replica.lock();
        // Installing a snapshot restarts all checks, and their IDs.
        if locked.rows.is_same_tree(&rows) {
            locked.unused_versions.end_step(before, &needed, next_slot);
        }
        Ok(locked.unused_versions.next_slot().is_some())
    }

    /// The versions found unused so far. A merge, a split or a slot move can remove one again.
    #[must_use]
    pub const fn unused_versions(&self) -> &BTreeSet<CountsKey> {
        &self.unused_versions.unused
    }
}

fn has_instances(counts: &JourneyCounts) -> bool {
    counts.active() + counts.parked() + counts.held_out_now() > 0
}
