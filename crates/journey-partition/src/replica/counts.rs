//! Counts by journey version and step, kept from the facts alone; each version's row has a mark of
//! its own. What was counted of retired versions stands together under [`RETIRED`].

use std::collections::{BTreeMap, BTreeSet};

use journey_customer::{Fact, JourneyCounts, ModelKey, Sums};
use journey_model::Catalog;
use journey_types::{CustomerKey, DefinitionVersion, JourneyId, Lsn, StoredFormat};

/// A version of a journey.
pub(super) type CountsKey = (JourneyId, DefinitionVersion);

/// Stands for all retired versions of a journey: versions count from 1.
pub(super) const RETIRED: DefinitionVersion = DefinitionVersion::new(0);

/// # Invariants
/// A version's counts reflect every entry applied, and its row those up to its mark.
#[derive(Debug, Default)]
pub(super) struct Counts {
    by_version: BTreeMap<CountsKey, JourneyCounts>,
    /// The last entry that each row reflects.
    marks: BTreeMap<CountsKey, Lsn>,
    /// Versions whose rows lack an entry, with the last one that changed them.
    changed: BTreeMap<CountsKey, Lsn>,
    /// Retired versions that may have a row still, with the entry that retired them.
    retired: BTreeMap<CountsKey, Lsn>,
}

impl Counts {
    /// Takes in a row.
    pub(super) fn restore(&mut self, key: CountsKey, mark: Lsn, counts: JourneyCounts) {
        self.marks.insert(key.clone(), mark);
        self.by_version.insert(key, counts);
    }

    pub(super) const fn by_version(&self) -> &BTreeMap<CountsKey, JourneyCounts> {
        &self.by_version
    }

    /// Counts a fact of a customer, as the format that is active then can tell it, but not where
    /// the row has counted its entry already.
    pub(super) fn count(
        &mut self,
        lsn: Lsn,
        customer: &CustomerKey,
        fact: &Fact,
        format: StoredFormat,
    ) {
        for (journey, version, count) in fact.body.traces().counts() {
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

    /// Adds or gives up the counts of customers that move between partitions.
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

    /// Takes an erased customer out of the examples.
    pub(super) fn forget(&mut self, lsn: Lsn, customer: &CustomerKey) {
        self.forget_all(lsn, |it| it == customer);
    }

    /// Takes all matching customers out of the examples.
    pub(super) fn forget_all(&mut self, lsn: Lsn, matches: impl Fn(&CustomerKey) -> bool) {
        for (key, counts) in &mut self.by_version {
            if self.marks.get(key).is_none_or(|mark| lsn > *mark) && counts.forget(&matches) {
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

    /// Versions that are counted one by one.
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

    /// Counts retired versions for the journey as a whole, so that its sums stay what they are,
    /// unless the row of these sums has done so already. [`RETIRED`] itself deletes the journey's
    /// counts, since stored format 4.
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

    /// Counts that rows lack.
    pub(super) fn changed(&self) -> BTreeMap<CountsKey, JourneyCounts> {
        let changed = self.changed.keys();
        changed
            .map(|key| (key.clone(), self.by_version[key].clone()))
            .collect()
    }

    /// Retired versions whose rows are to go.
    pub(super) fn retired(&self) -> Vec<CountsKey> {
        self.retired.keys().cloned().collect()
    }

    /// The rows of these versions reflect every entry up to `mark`, and versions retired by then
    /// have none.
    pub(super) fn settle<'a>(&mut self, mark: Lsn, keys: impl Iterator<Item = &'a CountsKey>) {
        self.retired.retain(|_, retired_at| *retired_at > mark);
        // One that was retired meanwhile is counted no more.
        for key in keys.filter(|key| self.by_version.contains_key(key)) {
            self.marks.insert(key.clone(), mark);
            if self.changed.get(key).is_some_and(|last| *last <= mark) {
                self.changed.remove(key);
            }
        }
    }
}

impl super::Replica {
    /// What its customers have taught, by placement or journey.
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
