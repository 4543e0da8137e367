//! The counters for reports, derived only from facts, in one row per journey and UTC day.
//!
//! ```text
//!   fact ─► load its day ─► count, unless the row's mark covers the entry ─► checkpoint ─► unload
//! ```
//!
//! Memory holds only the days that were touched since the last checkpoint. Expiry and the deletion
//! of a journey replace a day with an empty one, whose row the next checkpoint removes. Both follow
//! from the journal, so all replicas hold the same days.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::{Bound, RangeInclusive};
use std::sync::Arc;

use bytes::Bytes;
use journey_codec::{HashChain, encode_series_day};
use journey_customer::kernel::Fact;
use journey_customer::reporting::{SeriesDay, SeriesUpdate};
use journey_types::report::{REPORT_RETENTION_DEFAULT, UtcDay};
use journey_types::{JourneyId, Lsn, StoredFormat, Timestamp};
use xxhash_rust::xxh3::xxh3_128;

use super::Replica;
use super::rows::{DayKey, DayRange, Rows};
use crate::error::PartitionError;

/// Rows read per acquisition of the replica's lock: typically less than a millisecond of work.
const PAGE_DAYS_MAX: usize = 16;

/// Days as of one entry.
pub(super) type Days = BTreeMap<DayKey, Arc<SeriesDay>>;

/// The days in memory.
///
/// # Invariants
/// A checkpoint writes only rows of days that are here, so the rows of all other days are current
/// and stable while the replica is locked.
#[derive(Debug, Default)]
pub(super) struct LoadedSeries {
    days: BTreeMap<DayKey, LoadedDay>,
    never_expires: bool,
}

#[derive(Debug)]
struct LoadedDay {
    day: Arc<SeriesDay>,
    /// The last entry that the row reflected when it was loaded.
    mark: Lsn,
    /// The last entry that changed the day; 0 if none has.
    changed_at: Lsn,
}

impl LoadedDay {
    fn new(mark: Lsn, day: SeriesDay) -> Self {
        Self {
            day: Arc::new(day),
            mark,
            changed_at: Lsn::default(),
        }
    }
}

impl LoadedSeries {
    /// The days whose rows lack an entry.
    pub(super) fn changed(&self) -> Days {
        let changed = self.days.iter().filter(|(_, it)| it.changed_at > it.mark);
        let changed = changed.map(|(key, it)| (key.clone(), Arc::clone(&it.day)));
        changed.collect()
    }

    /// Unloads the days whose rows are current after a checkpoint at that entry.
    pub(super) fn settle(&mut self, checkpoint: Lsn) {
        self.days.retain(|_, it| it.changed_at > checkpoint);
    }

    #[cfg(test)]
    pub(super) fn n_days(&self) -> usize {
        self.days.len()
    }

    fn load(&mut self, rows: &Rows, key: &DayKey) -> Result<&mut LoadedDay, PartitionError> {
        Ok(match self.days.entry(key.clone()) {
            Entry::Occupied(loaded) => loaded.into_mut(),
            Entry::Vacant(place) => {
                let (mark, day) = rows.read_day(key)?;
                place.insert(LoadedDay::new(mark, day))
            }
        })
    }
}

/// Reads the encoded days of a range in order, one page at a time.
#[derive(Debug)]
pub(crate) struct SeriesScan {
    /// `None` after the last page.
    rest: Option<DayRange>,
}

impl SeriesScan {
    pub(super) const fn all() -> Self {
        Self {
            rest: Some((Bound::Unbounded, Bound::Unbounded)),
        }
    }

    pub(crate) fn of(journey: &JourneyId, days: RangeInclusive<UtcDay>) -> Self {
        Self {
            rest: (!days.is_empty()).then(|| range_of(journey, days)),
        }
    }

    /// Returns `None` after the last page. The days in `saved` replace the current ones.
    pub(crate) fn next_page(
        &mut self,
        replica: &Replica,
        saved: &Days,
    ) -> Result<Option<BTreeMap<DayKey, Bytes>>, PartitionError> {
        replica.check_running()?;
        let Some(mut range) = self.rest.take() else {
            return Ok(None);
        };
        let rows = replica.rows.day_rows(&range, PAGE_DAYS_MAX)?;
        if let Some(last) = rows.get(PAGE_DAYS_MAX - 1) {
            let end = std::mem::replace(&mut range.1, Bound::Included(last.key.clone()));
            self.rest = Some((Bound::Excluded(last.key.clone()), end));
        }
        let loaded = replica.series.days.range(range.clone());
        let mut in_memory: BTreeMap<_, _> = loaded.map(|(key, it)| (key, &it.day)).collect();
        in_memory.extend(saved.range(range));
        let mut page = BTreeMap::new();
        for row in rows.iter().filter(|it| !in_memory.contains_key(&it.key)) {
            page.insert(row.key.clone(), replica.rows.bytes_of_day(row)?);
        }
        in_memory.retain(|_, day| !day.series.is_empty());
        let in_memory = in_memory.into_iter();
        page.extend(in_memory.map(|(key, day)| (key.clone(), encode_series_day(day))));
        Ok(Some(page))
    }
}

impl Replica {
    /// Keeps the counters of reports forever, for a simulation of any length.
    #[must_use]
    pub(crate) fn without_report_retention(mut self) -> Self {
        self.series.never_expires = true;
        self
    }

    /// The first day that has not expired, at the journal's time or at `now` if that is later.
    pub(crate) fn first_retained_day(&self, now: Timestamp) -> UtcDay {
        if self.series.never_expires {
            return UtcDay(0);
        }
        let retention = self.control.report_retention;
        let now = now.max(self.control.stamp);
        UtcDay::of(now.minus(retention.unwrap_or(REPORT_RETENTION_DEFAULT)))
    }

    /// Returns a function that decodes the days of a [`SeriesScan`] without the replica's lock.
    pub(crate) fn day_decoder(
        &self,
    ) -> impl Fn(&[u8]) -> Result<SeriesDay, PartitionError> + use<> {
        let rows = self.rows.clone();
        move |bytes: &[u8]| rows.decode_day(bytes)
    }

    pub(super) fn count_in_series(&mut self, lsn: Lsn, fact: &Fact) -> Result<(), PartitionError> {
        let is_stored = self.control.stored_format >= StoredFormat::SERIES;
        let Some(update) = SeriesUpdate::of(fact).filter(|_| is_stored) else {
            return Ok(());
        };
        let key = (update.journey.clone(), UtcDay::of(update.at));
        if key.1 < self.first_retained_day(fact.stamp) {
            return Ok(());
        }
        let loaded = self.series.load(&self.rows, &key)?;
        if lsn > loaded.mark {
            self.streams.before_day_change(&key, &loaded.day);
            update.add_to(Arc::make_mut(&mut loaded.day));
            loaded.changed_at = lsn;
        }
        Ok(())
    }

    /// Deletes the days that have expired since `was_first` was the first retained day.
    pub(super) fn expire_series(
        &mut self,
        lsn: Lsn,
        was_first: UtcDay,
    ) -> Result<(), PartitionError> {
        let first = self.first_retained_day(Timestamp::EPOCH);
        if first > was_first {
            // Every journey with series also has lifetime counts.
            let journeys = self.counts().keys().map(|(journey, _)| journey.clone());
            for journey in journeys.collect::<BTreeSet<_>>() {
                self.clear_days(lsn, range_of(&journey, UtcDay(0)..=UtcDay(first.0 - 1)))?;
            }
        }
        Ok(())
    }

    pub(super) fn delete_series(
        &mut self,
        lsn: Lsn,
        journey: &JourneyId,
    ) -> Result<(), PartitionError> {
        self.clear_days(lsn, range_of(journey, UtcDay(0)..=UtcDay(u32::MAX)))
    }

    /// Empties the days of a range, except those whose rows are ahead of this entry.
    fn clear_days(&mut self, lsn: Lsn, range: DayRange) -> Result<(), PartitionError> {
        let mut rest = range.clone();
        loop {
            let rows = self.rows.day_rows(&rest, PAGE_DAYS_MAX)?;
            for row in &rows {
                let mark = self.rows.mark_of_day(row)?;
                // Only a snapshot needs the old value, and a year of rows takes long to decode.
                if lsn > mark && self.streams.is_any_open() {
                    self.series.load(&self.rows, &row.key)?;
                } else if lsn > mark {
                    let empty = LoadedDay::new(mark, SeriesDay::default());
                    self.series.days.entry(row.key.clone()).or_insert(empty);
                }
            }
            let Some(last) = rows.get(PAGE_DAYS_MAX - 1) else {
                break;
            };
            rest.0 = Bound::Excluded(last.key.clone());
        }
        for (key, loaded) in self.series.days.range_mut(range) {
            if lsn > loaded.mark {
                self.streams.before_day_change(key, &loaded.day);
                (loaded.day, loaded.changed_at) = (Arc::default(), lsn);
            }
        }
        Ok(())
    }
}

/// Adds an encoded day to the state hash of a partition.
pub(super) fn push_day(hashes: &mut HashChain, key: &DayKey, bytes: &[u8]) {
    let (journey, day) = key;
    hashes.push(xxh3_128(format!("{journey} day {}", day.0).as_bytes()));
    hashes.push(xxh3_128(bytes));
}

fn range_of(journey: &JourneyId, days: RangeInclusive<UtcDay>) -> DayRange {
    let bound = |day| Bound::Included((journey.clone(), day));
    let (first, last) = days.into_inner();
    (bound(first), bound(last))
}
