//! Event aggregates: all-time totals, plus individual events for the longest window in use.

use std::collections::{VecDeque, vec_deque};

use journey_types::{CustomerEvent, Decimal, Sequence, TimeSpan, Timestamp, Value};

use super::Feed;
use crate::kernel::stored_constants::WINDOW_EVENTS_MAX;
use crate::kernel::{Measure, RECORD_SIZE_BYTES};

/// The size of a window entry: a timestamp and an amount.
const WINDOW_EVENT_SIZE_BYTES: usize = 24;

/// Counts of one aggregate.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Aggregate {
    /// The total number of events.
    pub n_events: u64,
    /// The earliest `occurred_at`.
    pub first: Option<Timestamp>,
    /// The latest `occurred_at`.
    pub last: Option<Timestamp>,
    /// The sum over all events in units of 10⁻⁹.
    pub sum_nanos: i128,
    /// Single events for windows, by `occurred_at`, at most [`crate::kernel::stored_constants::WINDOW_EVENTS_MAX`]
    /// (the newest).
    pub recent: VecDeque<(Timestamp, i128)>,
    /// The fact since which every event is included; `None` if created by an earlier stored format.
    pub since: Option<Sequence>,
}

impl Measure for Aggregate {
    fn size_bytes(&self) -> usize {
        RECORD_SIZE_BYTES + self.recent.len() * WINDOW_EVENT_SIZE_BYTES
    }
}

impl Aggregate {
    /// Adds one event. Order does not matter while a window has at most [`WINDOW_EVENTS_MAX`]
    /// events.
    pub(crate) fn feed(&mut self, occurred_at: Timestamp, feed: &Feed, stamp: Timestamp) {
        self.since = feed.since.or(self.since);
        if feed.window_rank.is_none() {
            self.n_events += 1;
            self.first = Some(self.first.map_or(occurred_at, |at| at.min(occurred_at)));
            self.last = Some(self.last.map_or(occurred_at, |at| at.max(occurred_at)));
            self.sum_nanos = self.sum_nanos.saturating_add(feed.amount_nanos);
        } else if !self.window_lacks(occurred_at, feed) {
            return;
        }
        let Some(window_max) = feed.window_max else {
            return;
        };
        let place = self.recent.partition_point(|(at, _)| *at <= occurred_at);
        self.recent.insert(place, (occurred_at, feed.amount_nanos));
        // Stamps are monotonic, so an event that has left every window never returns to one.
        let has_left = |at: Timestamp| at.plus(window_max) <= stamp;
        while self.recent.len() > WINDOW_EVENTS_MAX
            || self.recent.front().is_some_and(|(at, _)| has_left(*at))
        {
            self.recent.pop_front();
        }
    }

    /// Whether the window lacks the event of a ranked feed, and would keep it.
    pub(crate) fn window_lacks(&self, occurred_at: Timestamp, feed: &Feed) -> bool {
        let first = self.recent.partition_point(|(at, _)| *at < occurred_at);
        let same_time = self
            .recent
            .range(first..)
            .take_while(|(at, _)| *at == occurred_at);
        let n_equal = same_time
            .filter(|(_, amount)| *amount == feed.amount_nanos)
            .count();
        let has_room = first > 0 || self.recent.len() < WINDOW_EVENTS_MAX;
        has_room && feed.window_rank.is_some_and(|rank| n_equal < rank as usize)
    }

    /// The single events in (now − window, now], oldest first.
    pub(crate) fn within(&self, window: TimeSpan, now: Timestamp) -> WindowEvents<'_> {
        let (left, entered) = self.bounds(window, now);
        self.recent.range(left..entered.max(left))
    }

    /// The next time after `now` at which an event leaves the window or a future-dated one enters.
    pub(crate) fn next_change(&self, window: TimeSpan, now: Timestamp) -> Option<Timestamp> {
        let (left, entered) = self.bounds(window, now);
        let leaves = self.recent.get(left).map(|(at, _)| at.plus(window));
        let enters = self.recent.get(entered).map(|(at, _)| *at);
        [leaves, enters].into_iter().flatten().min()
    }

    /// How many single events have left the window, and how many have come in.
    fn bounds(&self, window: TimeSpan, now: Timestamp) -> (usize, usize) {
        let has_left = |(at, _): &(Timestamp, i128)| at.plus(window) <= now;
        let has_entered = |(at, _): &(Timestamp, i128)| *at <= now;
        let n_left = self.recent.partition_point(has_left);
        (n_left, self.recent.partition_point(has_entered))
    }
}

/// Single events with their amounts, by `occurred_at`.
pub(crate) type WindowEvents<'a> = vec_deque::Iter<'a, (Timestamp, i128)>;

/// The exact sum of amounts.
pub(crate) fn sum(amounts: impl Iterator<Item = i128>) -> i128 {
    amounts.fold(0, i128::saturating_add)
}

/// The number of a property in units of 10⁻⁹, 0 where there is none.
pub(in crate::profile) fn amount_nanos(event: &CustomerEvent, property: &str) -> i128 {
    let mut parts = property.split('.');
    let first = parts.next().and_then(|name| event.properties.get(name));
    let value = parts.fold(first, |value, name| value?.field(name));
    value.map_or(0, nanos)
}

/// Units of 10⁻⁹ of a number, or of a text that spells one: 0.1 is exactly 100,000,000. Digits
/// beyond the ninth are cut; what is not a number, or not below 10¹⁹ (twice the range of `int`),
/// counts as 0.
fn nanos(value: &Value) -> i128 {
    const NANOS_PER_UNIT: i128 = 1_000_000_000;
    let spelled = |text: &str| Decimal::parse(text).and_then(Decimal::nanos);
    match value {
        Value::Int(number) => i128::from(*number) * NANOS_PER_UNIT,
        // Its shortest decimal text, which never has an exponent.
        Value::Double(number) => spelled(&number.to_string()).unwrap_or(0),
        Value::Text(text) => spelled(text).unwrap_or(0),
        Value::Null | Value::Bool(_) | Value::Time(_) | Value::List(_) | Value::Map(_) => 0,
    }
}

#[cfg(test)]
mod tests;
