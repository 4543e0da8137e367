//! The simulated shop. Each visit and each received message plans events, and the agenda yields
//! them when they are due. The shop reads no clock, so the history and the live demo share it.

mod people;
mod reactions;
mod scenes;
mod visits;

use std::collections::BTreeMap;
use std::ops::Range;

use journey_client::{timestamp_to_wire, wire, wire_to_timestamp};
use journey_types::{TimeSpan, Timestamp};
use rand::rngs::SmallRng;
use rand::{RngExt as _, SeedableRng as _};
use serde_json::Value;

pub(super) use self::people::customer_id;
pub(super) use self::reactions::Message;
use self::visits::Cart;

/// The most events that one request can contain.
pub(super) const BATCH_EVENTS_MAX: usize = 1_000;
/// Bounds the memory at a high `--rate`. The most distant events are dropped first.
const AGENDA_EVENTS_MAX: usize = 50_000;

/// Visits from Monday to Sunday, in percent of the average.
const WEEKDAY_PERCENT: [i64; 7] = [125, 120, 110, 105, 95, 65, 80];
/// Visits in each three hours of the UTC day, in percent of the average.
const DAYTIME_PERCENT: [i64; 8] = [45, 35, 75, 120, 135, 150, 150, 90];
/// The time between visits when the live demo starts, so that the user sees activity at once.
const RUSH_GAP_MS: i64 = 3_000;
/// The gap then grows with the time since the start, times this and divided by the daily visits.
/// The rush adds about a third of a day's visits in its first half hour.
const RUSH_DECAY: i64 = 8;

const SECOND: i64 = 1_000;
const MINUTE: i64 = 60 * SECOND;
const HOUR: i64 = 60 * MINUTE;
const DAY: i64 = 24 * HOUR;

#[derive(Debug)]
pub(super) struct Shop {
    /// Distinguishes the ids of this run from those of earlier runs.
    run: i64,
    n_ids: u64,
    /// The customers are numbered from 1.
    n_customers: u32,
    daily_visits: u32,
    next_visit_at: Timestamp,
    live_since: Option<Timestamp>,
    agenda: BTreeMap<(Timestamp, u64), wire::CustomerEvent>,
    /// The last cart that each customer has abandoned, or the last product that a customer awaits.
    carts: BTreeMap<String, Cart>,
    rng: SmallRng,
}

impl Shop {
    pub(super) fn new(now: Timestamp, daily_visits: u32) -> Self {
        Self {
            run: now.unix_ms(),
            n_ids: 0,
            n_customers: 0,
            daily_visits,
            next_visit_at: now,
            live_since: None,
            agenda: BTreeMap::new(),
            carts: BTreeMap::new(),
            rng: SmallRng::seed_from_u64(now.unix_ms().unsigned_abs()),
        }
    }

    pub(super) const fn n_customers(&self) -> u32 {
        self.n_customers
    }

    /// Returns the events that are still planned.
    pub(super) fn into_agenda(self) -> Vec<wire::CustomerEvent> {
        self.agenda.into_values().collect()
    }

    /// Starts the live demo with a sign-up, a rush of visits and the events of an earlier agenda.
    pub(super) fn open_live(
        &mut self,
        now: Timestamp,
        n_customers: u32,
        agenda: Vec<wire::CustomerEvent>,
    ) {
        self.n_customers = n_customers;
        (self.next_visit_at, self.live_since) = (now, Some(now));
        for event in agenda {
            let at = event.occurred_at.as_ref().map_or(now, wire_to_timestamp);
            self.insert(at, event);
        }
        self.sign_up(now);
    }

    /// Returns one batch of the events that are due at the shop's own pace.
    pub(super) fn take_due(&mut self, now: Timestamp) -> Vec<wire::CustomerEvent> {
        // A machine that has slept does not catch up on its visits.
        if self.live_since.is_some() && now.since(self.next_visit_at).ms() > HOUR {
            (self.next_visit_at, self.live_since) = (now, Some(now));
        }
        while self.next_visit_at <= now {
            let at = self.next_visit_at;
            self.visit(at);
            self.next_visit_at = self.after(at, 1..2 * self.mean_gap_ms(at));
        }
        let due = std::iter::from_fn(|| self.pop_due(now));
        due.take(BATCH_EVENTS_MAX).collect()
    }

    /// Returns this many events, and starts as many visits as that takes.
    pub(super) fn take_exactly(&mut self, n: u32, now: Timestamp) -> Vec<wire::CustomerEvent> {
        let next = |_| loop {
            match self.pop_due(now) {
                Some(event) => return event,
                None => self.visit(now),
            }
        };
        (0..n).map(next).collect()
    }

    fn pop_due(&mut self, now: Timestamp) -> Option<wire::CustomerEvent> {
        let first = self.agenda.first_entry()?;
        (first.key().0 <= now).then(|| first.remove())
    }

    /// The mean time between two visits.
    fn mean_gap_ms(&self, at: Timestamp) -> i64 {
        let percent =
            |table: &[i64], idx: i64| table[usize::try_from(idx).unwrap_or(0) % table.len()];
        // 1 January 1970 was a Thursday.
        let weekday = percent(&WEEKDAY_PERCENT, at.unix_ms() / DAY + 3);
        let daytime = percent(&DAYTIME_PERCENT, at.unix_ms() / (3 * HOUR));
        let daily_visits = i64::from(self.daily_visits);
        let usual_ms = DAY * 100 * 100 / (daily_visits * weekday * daytime);
        self.live_since.map_or(usual_ms, |since| {
            let age_ms = at.since(since).ms().max(0);
            usual_ms.min(RUSH_GAP_MS + age_ms * RUSH_DECAY / daily_visits)
        })
    }

    /// Plans an event on the website.
    fn plan(&mut self, at: Timestamp, customer: &str, name: &str, properties: &Value) {
        let event = self.event(at, customer, name, properties);
        self.insert(at, event);
    }

    fn event(
        &mut self,
        at: Timestamp,
        customer: &str,
        name: &str,
        properties: &Value,
    ) -> wire::CustomerEvent {
        let number = self.next_id();
        wire::CustomerEvent {
            customer_id: customer.to_owned(),
            id: format!("{}-{}", self.run, number),
            name: name.to_owned(),
            occurred_at: Some(timestamp_to_wire(at)),
            channel: "web".to_owned(),
            properties_json: properties.to_string(),
            ..Default::default()
        }
    }

    /// Events with the same time keep their order.
    fn insert(&mut self, at: Timestamp, event: wire::CustomerEvent) {
        let position = self.next_id();
        self.agenda.insert((at, position), event);
        if self.agenda.len() > AGENDA_EVENTS_MAX {
            self.agenda.pop_last();
        }
    }

    const fn next_id(&mut self) -> u64 {
        self.n_ids += 1;
        self.n_ids
    }

    /// A reference such as an order number.
    fn reference(&mut self, prefix: &str) -> String {
        format!("{prefix}-{}", self.rng.random_range(100_000..1_000_000))
    }

    fn after(&mut self, at: Timestamp, delay_ms: Range<i64>) -> Timestamp {
        at.plus(TimeSpan::from_ms(self.rng.random_range(delay_ms)))
    }

    fn happens(&mut self, percent: u32) -> bool {
        self.rng.random_ratio(percent, 100)
    }

    fn pick<T: Copy>(&mut self, choices: &[T]) -> T {
        choices[self.rng.random_range(0..choices.len())]
    }
}

#[cfg(test)]
mod tests;
