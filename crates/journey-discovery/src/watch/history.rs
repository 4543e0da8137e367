//! Five weeks of counts by hour, and their sums by day.
//!
//! A partition applies no threshold, because it may have only a few events of a step. It sends
//! sums, and the windows are evaluated on the sums of all partitions.

use std::collections::BTreeMap;
use std::ops::Range;

use journey_types::{TimeSpan, Timestamp};
use serde::{Deserialize, Serialize};

use super::SLOT_MS;
use crate::chance::Share;
use crate::names::Name;

/// The days of a summary: the week window, and four weeks of baseline.
pub(super) const DAYS: usize = 35;
/// After the days, a summary has three hours: the next, the current and the previous hour of the
/// week, each summed over the earlier weeks.
pub(super) const SAME_HOURS: Range<usize> = DAYS..DAYS + 3;
const HOUR_MS: i64 = 3_600_000;
const WEEK_HOURS: usize = 7 * 24;
/// Logarithms are counted in these fractions of 1, so that sums are exact in any order.
pub(super) const LOG_UNITS: f64 = 16.0;

/// A value for each period of a summary. Index 0 is the last 24 hours.
pub(super) type Periods<T> = [T; SAME_HOURS.end];

/// A count. For a transition, it also has the sums of `ln(1 + seconds)` of the waits.
#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize)]
#[serde(from = "[u64; 3]", into = "[u64; 3]")]
pub(super) struct Tally {
    pub(super) n: u64,
    pub(super) sum: u64,
    pub(super) squares: u64,
}

/// The tallies that are not zero, sorted by hour or by period.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(super) struct Series(Vec<(usize, Tally)>);

#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(super) struct StepHistory {
    pub(super) came: Series,
    pub(super) went_on: Series,
    pub(super) next: BTreeMap<Name, Series>,
}

/// The series of each step. The arrivals at [`Name::NONE`] are the visits.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(super) struct History(pub(super) BTreeMap<Name, StepHistory>);

/// The hours since 1970.
pub(super) fn hour_of(at: Timestamp) -> usize {
    usize::try_from(at.unix_ms() / HOUR_MS).unwrap_or(0)
}

/// The hour before which the day and week windows end. Customers have had a slot to continue.
pub(super) fn end_hour(now: Timestamp) -> usize {
    hour_of(now.minus(TimeSpan::from_ms(SLOT_MS)))
}

impl Tally {
    pub(super) const ONE: Self = Self {
        n: 1,
        sum: 0,
        squares: 0,
    };

    pub(super) fn of_wait(wait: TimeSpan) -> Self {
        #[expect(clippy::cast_possible_truncation, reason = "below 1,000")]
        let sum = ((wait.ms().max(0) as f64 / 1e3).ln_1p() * LOG_UNITS).round() as u64;
        let squares = sum * sum;
        Self { n: 1, sum, squares }
    }

    pub(super) const fn add(&mut self, other: Self) {
        self.n += other.n;
        self.sum += other.sum;
        self.squares += other.squares;
    }
}

impl From<[u64; 3]> for Tally {
    fn from([n, sum, squares]: [u64; 3]) -> Self {
        Self { n, sum, squares }
    }
}

impl From<Tally> for [u64; 3] {
    fn from(tally: Tally) -> Self {
        [tally.n, tally.sum, tally.squares]
    }
}

impl Series {
    pub(super) fn count(&mut self, index: usize, tally: Tally) {
        match self.0.binary_search_by_key(&index, |it| it.0) {
            Ok(at) => self.0[at].1.add(tally),
            Err(at) => self.0.insert(at, (index, tally)),
        }
    }

    fn add(&mut self, other: &Self) {
        for (index, tally) in &other.0 {
            self.count(*index, *tally);
        }
    }

    /// Sums the hours by period.
    fn summary(&self, end_hour: usize) -> Self {
        let mut periods: Periods<Tally> = [Tally::default(); SAME_HOURS.end];
        for (hour, tally) in self.0.iter().take_while(|it| it.0 < end_hour) {
            let age = end_hour - 1 - hour;
            if age < DAYS * 24 {
                periods[age / 24].add(*tally);
            }
            // The next hour is two hours after the last complete one.
            let (weeks, offset) = ((age + 2) / WEEK_HOURS, (age + 2) % WEEK_HOURS);
            if weeks > 0 && offset < SAME_HOURS.len() {
                periods[SAME_HOURS.start + offset].add(*tally);
            }
        }
        let periods = periods.into_iter().enumerate();
        Self(periods.filter(|it| it.1.n > 0).collect())
    }

    /// The tallies of a summary.
    pub(super) fn periods(&self) -> Periods<Tally> {
        let mut periods = [Tally::default(); SAME_HOURS.end];
        for (index, tally) in self.0.iter().filter(|it| it.0 < SAME_HOURS.end) {
            periods[*index] = *tally;
        }
        periods
    }

    /// The share of `whole` in each period of a summary.
    pub(super) fn shares_of(&self, whole: &Self) -> Periods<Share> {
        let (parts, wholes) = (self.periods(), whole.periods());
        std::array::from_fn(|idx| Share {
            part: parts[idx].n.min(wholes[idx].n),
            whole: wholes[idx].n,
        })
    }
}

impl StepHistory {
    /// All transitions from the step.
    pub(super) fn left(&self) -> Series {
        let mut left = Series::default();
        self.next.values().for_each(|it| left.add(it));
        left
    }
}

impl History {
    pub(super) fn of(&mut self, step: Name) -> &mut StepHistory {
        self.0.entry(step).or_default()
    }

    pub(super) fn add(&mut self, other: &Self) {
        for (step, theirs) in &other.0 {
            let ours = self.of(*step);
            ours.came.add(&theirs.came);
            ours.went_on.add(&theirs.went_on);
            for (next, series) in &theirs.next {
                ours.next.entry(*next).or_default().add(series);
            }
        }
    }

    /// Drops the hours that no summary needs any more.
    pub(super) fn expire(&mut self, end_hour: usize) {
        let first_hour = end_hour.saturating_sub(DAYS * 24);
        for step in self.0.values_mut() {
            let stays = [&mut step.came, &mut step.went_on];
            for series in stays.into_iter().chain(step.next.values_mut()) {
                let n_expired = series.0.partition_point(|it| it.0 < first_hour);
                series.0.drain(..n_expired);
            }
        }
    }

    pub(super) fn summary(&self, end_hour: usize) -> Self {
        let of_step = |step: &StepHistory| StepHistory {
            came: step.came.summary(end_hour),
            went_on: step.went_on.summary(end_hour),
            next: (step.next.iter())
                .map(|(next, series)| (*next, series.summary(end_hour)))
                .collect(),
        };
        Self(self.0.iter().map(|it| (*it.0, of_step(it.1))).collect())
    }
}
