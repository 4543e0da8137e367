//! Counts by journey version and step, derived only from facts. Each version's row has its own
//! mark. The counts of retired versions are summed under [`RETIRED`].

use std::collections::{BTreeMap, BTreeSet};

use journey_customer::insight::{ModelKey, Sums};
use journey_customer::kernel::Fact;
use journey_customer::reporting::JourneyCounts;
use journey_model::Catalog;
use journey_types::{CustomerKey, DefinitionVersion, JourneyId, Lsn, StoredFormat};

/// A version of a journey.
pub(super) type CountsKey = (JourneyId, DefinitionVersion);

/// Represents all retired versions of a journey. Real versions start at 1.
pub(super) const RETIRED: DefinitionVersion = DefinitionVersion::new(0);

/// # Invariants
/// A version's counts reflect every applied entry. Its row reflects the entries up to its mark.
#[derive(Debug, Default)]
pub(super) struct Counts {
    by_version: BTreeMap<CountsKey, JourneyCounts>,
    /// The last entry that each row reflects.
    marks: BTreeMap<CountsKey, Lsn>,
    /// Versions with unwritten changes, and the last entry that changed each.
    changed: BTreeMap<CountsKey, Lsn>,
    /// Retired versions that may still have a row, and the entry that retired each.
    retired: BTreeMap<CountsKey, Lsn>,
}

impl Counts {
    /// Loads the counts of a stored row.
    pub(super) fn restore(&mut self, key: CountsKey, mark: Lsn, counts: JourneyCounts) {
        self.marks.insert(key.clone(), mark);
        self.by_version.insert(key, counts);
    }

    pub(super) const fn by_version(&self) -> &BTreeMap<CountsKey, JourneyCounts> {
        &self.by_version
    }

    /// Counts a customer's fact as far as the active stored format supports it. Skips versions
    /// whose rows already reflect the entry.
    pub(super) fn count(
        &mut self,
        lsn: Lsn,
        customer: &CustomerKey,
        fact: &Fact,
        format: StoredFormat,
    ) {
        for (journey, version, count) in fact.body.meta().counts() {
            let key = (journey.clone(), version);
            if self.marks.get(&key).is_some_and(|mark| lsn <= *mark) {
                continue;
            }
            let counts = match self.by_version.get_mut(&key) {
                Some(counts) => counts,
                None => {
                    self.retired.remove(&key);
                    self.by_version.entry(key.clone()).or_default()
                }
            };
            counts.record(count, customer, fact.stamp, format);
            self.note_change(key, lsn);
        }
    }

    /// Adds or subtracts the counts of customers that move between partitions.
    pub(super) fn count_move(
        &mut self,
        lsn: Lsn,
        moved: &[(CountsKey, JourneyCounts)],
        change: fn(&mut JourneyCounts, &JourneyCounts),
    ) {
        for (key, moved) in moved {
            if self.marks.get(key).is_none_or(|mark| lsn > *mark) {
                self.retired.remove(key);
                change(self.by_version.entry(key.clone()).or_default(), moved);
                self.note_change(key.clone(), lsn);
            }
        }
    }

    /// Removes an erased customer from the examples.
    pub(super) fn forget(&mut self, lsn: Lsn, customer: &CustomerKey) {
        self.change_all(lsn, |counts| counts.forget(|it| it == customer));
    }

    /// Applies a change to every version. `change` returns whether it changed the counts.
    pub(super) fn change_all(&mut self, lsn: Lsn, change: impl Fn(&mut JourneyCounts) -> bool) {
        for (key, counts) in &mut self.by_version {
            if self.marks.get(key).is_none_or(|mark| lsn > *mark) && change(counts) {
                self.changed.insert(key.clone(), lsn);
            }
        }
    }

    fn note_change(&mut self, key: CountsKey, lsn: Lsn) {
        match self.changed.get_mut(&key) {
            Some(last) => *last = lsn,
            None => {
                self.changed.insert(key, lsn);
            }
        }
    }

    /// The versions that have their own counts.
    pub(super) fn versions(&self) -> impl Iterator<Item = &CountsKey> {
        let versions = self.by_version.keys();
        versions.filter(|(_, version)| *version != RETIRED)
    }

    /// Names the deleted journeys that still have counts, for [`Self::retire`]. That includes a
    /// journey that reuses the id, until it has counts of its own.
    pub(super) fn deleted(&self, catalog: &Catalog) -> BTreeSet<CountsKey> {
        // The keys are ordered, so the highest version of each journey remains.
        let keys = self.by_version.keys();
        let highest: BTreeMap<_, _> = keys.map(|(journey, version)| (journey, *version)).collect();
        let deleted = highest.into_iter().filter(|(journey, version)| {
            let tombstone = catalog.recent_tombstone(journey);
            tombstone.is_some_and(|tombstone| *version < tombstone)
        });
        deleted.map(|(it, _)| (it.clone(), RETIRED)).collect()
    }

    /// Drops all counts of a journey, except rows that are ahead of this entry.
    fn delete(&mut self, lsn: Lsn, journey: &JourneyId) {
        let keys = self
            .by_version
            .keys()
            .filter(|key| key.0 == *journey && self.marks.get(*key).is_none_or(|mark| lsn > *mark));
        let keys: Vec<CountsKey> = keys.cloned().collect();
        for key in &keys {
            self.remove(lsn, key);
        }
    }

    fn remove(&mut self, lsn: Lsn, key: &CountsKey) -> Option<JourneyCounts> {
        self.marks.remove(key);
        self.changed.remove(key);
        self.retired.insert(key.clone(), lsn);
        self.by_version.remove(key)
    }

    /// Adds the counts of retired versions to the journey's [`RETIRED`] counts, unless that row
    /// already reflects the entry. This preserves the journey's totals.
    ///
    /// Since stored format 4, retiring [`RETIRED`] itself deletes the journey's counts.
    pub(super) fn retire(&mut self, lsn: Lsn, retired: &[CountsKey]) {
        for key in retired {
            if key.1 == RETIRED {
                self.delete(lsn, &key.0);
                continue;
            }
            let counts = self.remove(lsn, key);
            let sums = (key.0.clone(), RETIRED);
            if let Some(counts) = counts
                && self.marks.get(&sums).is_none_or(|mark| lsn > *mark)
            {
                self.retired.remove(&sums);
                self.by_version
                    .entry(sums.clone())
                    .or_default()
                    .add(&counts);
                self.note_change(sums, lsn);
            }
        }
    }

    /// The counts with unwritten changes.
    pub(super) fn changed(&self) -> BTreeMap<CountsKey, JourneyCounts> {
        let changed = self.changed.keys();
        changed
            .map(|key| (key.clone(), self.by_version[key].clone()))
            .collect()
    }

    /// The retired versions whose rows must be removed.
    pub(super) fn retired(&self) -> Vec<CountsKey> {
        self.retired.keys().cloned().collect()
    }

    /// Records a checkpoint at `mark`. It wrote the rows of `keys`, and removed the rows of the
    /// versions that were retired by then.
    pub(super) fn settle<'a>(&mut self, mark: Lsn, keys: impl Iterator<Item = &'a CountsKey>) {
        self.retired.retain(|_, retired_at| *retired_at > mark);
        // Skip versions that were retired during the pass.
        for key in keys.filter(|key| self.by_version.contains_key(key)) {
            self.marks.insert(key.clone(), mark);
            if self.changed.get(key).is_some_and(|last| *last <= mark) {
                self.changed.remove(key);
            }
        }
    }
}

impl super::Replica {
    /// See [`JourneyCounts::remove_error_texts`].
    pub(super) fn remove_error_texts(&mut self, lsn: Lsn) {
        if self.control.stored_format >= StoredFormat::COUNTS_WITHOUT_ERROR_TEXTS {
            self.counts
                .change_all(lsn, JourneyCounts::remove_error_texts);
        }
    }

    /// The model statistics learned from this partition's customers, by placement or journey.
    pub(crate) fn learned_sums(&self) -> Vec<(JourneyId, ModelKey, Sums)> {
        let all = self.counts().iter().flat_map(|((subject, _), counts)| {
            counts
                .learned
                .iter()
                .map(|(key, sums)| (subject.clone(), key.clone(), sums.clone()))
        });
        all.collect()
    }
}
