//! Decides how simultaneous events are ordered: in input order, or by the numbers in their IDs.
//!
//! The form of an ID does not show whether its number is a counter, because a hash or a random ID
//! may consist of digits too. The data does: a counter increases with time. The IDs are used only
//! if they agree with the event times, and agree better than the input order does. A file that
//! lists each customer's events in time order therefore keeps its order, regardless of its IDs.

use std::collections::HashMap;

use journey_types::{CustomerEvent, Timestamp};
use serde::{Deserialize, Serialize};
use xxhash_rust::xxh3::xxh3_64_with_seed;

use crate::sighting::{Sighting, sender_of};

/// Id series whose latest event is kept as evidence. This sample takes about 3 MiB.
const SERIES_MAX: usize = 50_000;

/// Pairs of events needed to trust the ids. Random ids pass with about two chances in 100,000.
const PAIRS_MIN: u64 = 20;

/// One in this many pairs may contradict a counter, for example after a clock adjustment.
const PAIRS_PER_CONTRADICTION_MIN: u64 = 20;

/// The number at the end of an event id, such as the 17 of `order-17`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct IdNumber {
    /// The hash of the customer, the source and the rest of the id. Only numbers of the same series
    /// are comparable.
    pub(crate) series: u64,
    pub(crate) number: u64,
}

impl IdNumber {
    /// An id without a number forms a series of its own. `seed` identifies the customer and source.
    pub(crate) fn of(id: &str, seed: u64) -> Self {
        let prefix = id.trim_end_matches(|it: char| it.is_ascii_digit());
        let number = id[prefix.len()..].parse();
        let (prefix, number) = number.map_or((id, 0), |number| (prefix, number));
        Self {
            series: xxh3_64_with_seed(prefix.as_bytes(), seed),
            number,
        }
    }
}

/// Evidence on whether the IDs or the input order agree better with the event times.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(crate) struct IdOrder {
    /// The time and number of the event that was read last, by series.
    #[serde(skip)]
    latest: HashMap<u64, (Timestamp, u64)>,
    /// Events that were read after another event of their series with a different time.
    n_pairs: u64,
    n_reversed_in_reading: u64,
    n_reversed_in_ids: u64,
}

impl IdOrder {
    /// Adds the next event in input order.
    pub(crate) fn observe(&mut self, event: &CustomerEvent) {
        let IdNumber { series, number } = IdNumber::of(event.id.as_str(), sender_of(event));
        let at = event.occurred_at;
        if self.latest.len() >= SERIES_MAX && !self.latest.contains_key(&series) {
            return;
        }
        let before = self.latest.insert(series, (at, number));
        if let Some((at_before, number_before)) = before.filter(|it| it.0 != at) {
            self.n_pairs += 1;
            self.n_reversed_in_reading += u64::from(at < at_before);
            self.n_reversed_in_ids += u64::from(number.cmp(&number_before) != at.cmp(&at_before));
        }
    }

    pub(crate) const fn add(&mut self, other: &Self) {
        self.n_pairs += other.n_pairs;
        self.n_reversed_in_reading += other.n_reversed_in_reading;
        self.n_reversed_in_ids += other.n_reversed_in_ids;
    }

    /// Sorts simultaneous events of one series by their numbers, if the ids are the better
    /// evidence.
    pub(crate) fn reorder(&self, sightings: &mut [Sighting]) {
        let are_counters = self.n_pairs >= PAIRS_MIN
            && self.n_reversed_in_ids * PAIRS_PER_CONTRADICTION_MIN <= self.n_pairs;
        if !are_counters || self.n_reversed_in_ids >= self.n_reversed_in_reading {
            return;
        }
        let key = |it: &Sighting| (it.case, it.at, it.id_number.series);
        for simultaneous in sightings.chunk_by_mut(|one, next| key(one) == key(next)) {
            simultaneous.sort_by_key(|it| it.id_number.number);
        }
    }
}
