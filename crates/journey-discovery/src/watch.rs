//! Anomaly detection: compares sliding windows over a stream of events with the previous weeks.
//!
//! ```text
//!   event ─► the customer's last step ─┬─► five-minute slots ─► short windows ─┬─► Alerts
//!                                      └─► hourly History ────► long windows ──┘
//! ```

mod alerts;
mod change;
mod evidence;
mod history;
mod long_windows;
mod recovery;
mod sample;
mod short_windows;
mod study;

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet, HashMap};

use journey_customer::messaging::engagement;
use journey_types::{CustomerEvent, TimeSpan, Timestamp};

pub use self::alerts::{Alert, Alerts};
pub use self::change::{Change, ChangeKind};
use self::evidence::Counts;
pub use self::evidence::Evidence;
use self::history::{History, Tally, end_hour, hour_of};
pub use self::study::ChangeStudy;
use crate::fields::{has_error_property, is_failure_name};
use crate::limits::{WATCHED_STEPS_MAX, WATCHED_TRANSITIONS_MAX};
use crate::names::{Name, Names};
use crate::sighting::person_of;

const SLOT_MS: i64 = 5 * 60_000;
/// The short windows, in slots.
const WINDOWS: [i64; 3] = [1, 3, 12];
/// A customer who does not continue within this time has stalled. With a minute for events in
/// transit, it is one slot.
const STALL_TIMEOUT: TimeSpan = TimeSpan::from_secs(4 * 60);
/// The slots that are stored separately: the longest short window, and two for customers who may
/// still continue.
const SLOTS_KEPT: i64 = 14;
/// Customers behave differently at night, so each part of the day has its own baseline.
const DAY_PARTS: usize = 6;
const DAY_PART_MS: i64 = 4 * 3_600_000;
const WEEK_MS: i64 = 7 * 86_400_000;
/// The complete weeks that are retained before the current one.
const WEEKS_KEPT: i64 = 4;
/// A customer who returns later starts a new sequence. Otherwise the share of returns would grow
/// with the age of the watch.
const FOLLOWS_WITHIN: TimeSpan = TimeSpan::from_days(1);
/// The length of a visit. Repeats within it count once, so that one customer causes no anomaly.
const VISIT_LENGTH: TimeSpan = TimeSpan::from_hours(1);
/// Receipts and tracking events are not steps. They depend on the messages that were sent, so every
/// broadcast would be an anomaly.
const IGNORED: [&str; 6] = [
    "message_delivered",
    "message_bounced",
    engagement::OPENED,
    engagement::CLICKED,
    engagement::MACHINE_OPENED,
    engagement::MACHINE_CLICKED,
];

/// The counts of one workspace in one partition. They identify no customer.
#[derive(Debug)]
pub struct Watch {
    names: Names,
    failures: BTreeSet<Name>,
    transitions: BTreeSet<(Name, Name)>,
    /// Two generations of recent customers. The older one is evicted when the newer one is full.
    people: [HashMap<u64, Last>; 2],
    n_people_max: usize,
    /// The current slot.
    slot: i64,
    recent: BTreeMap<i64, Counts>,
    /// By week and part of the day.
    past: BTreeMap<(i64, usize), Counts>,
    /// The sum of `past` over the weeks.
    usual: [Counts; DAY_PARTS],
    history: History,
    earliest: Option<Timestamp>,
}

/// The last step of a customer.
#[derive(Debug, Clone, Copy, Default)]
struct Last {
    step: Name,
    at: Timestamp,
    is_counted: bool,
    /// A bit for each step and transition that was counted in this visit.
    counted: u128,
    counted_since: Timestamp,
}

impl Watch {
    /// The maximum age of an event that counts.
    pub const LOOKBACK: TimeSpan = TimeSpan::from_ms((WEEKS_KEPT + 1) * WEEK_MS);

    /// Remembers the last step of at least `n_people_max` customers, and of at most twice as many.
    #[must_use]
    pub fn new(n_people_max: usize) -> Self {
        Self {
            names: Names::default(),
            failures: BTreeSet::new(),
            transitions: BTreeSet::new(),
            people: Default::default(),
            n_people_max,
            slot: 0,
            recent: BTreeMap::new(),
            past: BTreeMap::new(),
            usual: Default::default(),
            history: History::default(),
            earliest: None,
        }
    }

    /// Counts the next event in arrival order. An event with a future time counts at its arrival.
    pub fn observe(&mut self, event: &CustomerEvent, received_at: Timestamp) {
        let Some((step, is_failure)) = step_of(event) else {
            return;
        };
        self.advance(received_at);
        let at = event.occurred_at.min(received_at);
        self.record_step(person_of(event), &step, is_failure, at);
    }

    fn record_step(&mut self, person: u64, text: &str, is_failure: bool, at: Timestamp) {
        let (step, limit_factor) = (Name::of(text), 1 + usize::from(is_failure));
        let [newer, before] = &self.people;
        let known = newer.get(&person).or_else(|| before.get(&person));
        let known = known.filter(|it| at.since(it.at) <= FOLLOWS_WITHIN);
        let mut last = known.copied().unwrap_or_default();
        let is_over_limit =
            !self.names.has(step) && self.names.len() >= limit_factor * WATCHED_STEPS_MAX;
        if at < last.at || is_over_limit || at.unix_ms() / WEEK_MS < self.first_week() {
            return;
        }
        self.names.intern(text);
        self.failures.extend(is_failure.then_some(step));
        self.earliest = Some(self.earliest.map_or(at, |it| it.min(at)));
        if at.since(last.counted_since) > VISIT_LENGTH {
            (last.counted, last.counted_since) = (0, at);
            (self.history.of(Name::NONE).came).count(hour_of(at), Tally::ONE);
        }
        let (from, waited) = (last.step, at.since(last.at));
        if last.is_counted && waited <= STALL_TIMEOUT {
            self.count(last.at, from, |it| it.n_went_on += 1);
            (self.history.of(from).went_on).count(hour_of(last.at), Tally::ONE);
        }
        if self.transitions.len() < limit_factor * WATCHED_TRANSITIONS_MAX {
            self.transitions.insert((from, step));
        }
        if self.transitions.contains(&(from, step)) && last.is_new(from.0.rotate_left(17) ^ !step.0)
        {
            self.count(at, from, |it| {
                it.next.entry(step).or_default().record_coarse(waited)
            });
            let series = self.history.of(from).next.entry(step).or_default();
            series.count(hour_of(at), Tally::of_wait(waited));
        }
        (last.step, last.at, last.is_counted) = (step, at, last.is_new(step.0));
        if last.is_counted {
            self.count(at, step, |it| it.n_came += 1);
            self.history.of(step).came.count(hour_of(at), Tally::ONE);
        }
        if self.people[0].len() >= self.n_people_max {
            self.people.swap(0, 1);
            self.people[0].clear();
        }
        self.people[0].insert(person, last);
    }

    fn count(&mut self, at: Timestamp, step: Name, count: impl Fn(&mut evidence::StepCounts)) {
        let slot = at.unix_ms() / SLOT_MS;
        if slot >= self.slot - SLOTS_KEPT {
            return count(self.recent.entry(slot).or_default().of(step));
        }
        let (week, part) = week_and_day_part(slot);
        count(self.past.entry((week, part)).or_default().of(step));
        count(self.usual[part].of(step));
    }

    const fn first_week(&self) -> i64 {
        self.slot * SLOT_MS / WEEK_MS - WEEKS_KEPT
    }

    /// Moves old slots into the baseline, and drops expired counts.
    fn advance(&mut self, now: Timestamp) {
        if now.unix_ms() / SLOT_MS <= self.slot {
            return;
        }
        if hour_of(now) > hour_of(Timestamp::from_unix_ms(self.slot * SLOT_MS)) {
            self.history.expire(end_hour(now));
        }
        self.slot = now.unix_ms() / SLOT_MS;
        let recent = self.recent.split_off(&(self.slot - SLOTS_KEPT));
        for (slot, counts) in std::mem::replace(&mut self.recent, recent) {
            let (week, part) = week_and_day_part(slot);
            self.past.entry((week, part)).or_default().add(&counts);
            self.usual[part].add(&counts);
        }
        let kept = self.past.split_off(&(self.first_week(), 0));
        if !std::mem::replace(&mut self.past, kept).is_empty() {
            self.usual = Default::default();
            for ((_, part), counts) in &self.past {
                self.usual[*part].add(counts);
            }
            let first = Timestamp::from_unix_ms(self.first_week() * WEEK_MS);
            self.earliest = self.earliest.max(Some(first));
        }
    }

    /// Returns the counts of all windows. Call it after all events up to `now` were observed.
    pub fn evidence(&mut self, now: Timestamp) -> Evidence {
        let mut evidence = self.recent_evidence(now);
        self.add_baseline(&mut evidence);
        evidence.history = self.history.summary(end_hour(now));
        evidence
    }

    /// The counts of the short windows, without their baseline.
    fn recent_evidence(&mut self, now: Timestamp) -> Evidence {
        self.advance(now);
        let mut evidence = Evidence {
            earliest_ms: self.earliest.map(Timestamp::unix_ms),
            names: self.names.clone(),
            failures: self.failures.clone(),
            ..Evidence::default()
        };
        for (window_idx, n_slots) in WINDOWS.into_iter().enumerate() {
            for (_, counts) in self.recent.range(self.slot - n_slots..) {
                evidence.recent[window_idx].add(counts);
            }
            for (_, counts) in self.recent.range(self.slot - 1 - n_slots..self.slot - 1) {
                evidence.settled[window_idx].add_stays(counts);
            }
        }
        evidence
    }

    fn add_baseline(&self, evidence: &mut Evidence) {
        self.usual.iter().for_each(|it| evidence.usual.add(it));
        let part = week_and_day_part(self.slot).1;
        evidence.usual_around =
            [0, 1, DAY_PARTS - 1].map(|by| self.usual[(part + by) % DAY_PARTS].clone());
    }
}

impl Last {
    /// Marks `hash` as counted in this visit, and returns whether it is new. Hash collisions affect
    /// window and baseline alike.
    const fn is_new(&mut self, hash: u64) -> bool {
        let bit = 1 << (hash % 128);
        let is_new = self.counted & bit == 0;
        self.counted |= bit;
        is_new
    }
}

/// The week and the part of the day.
fn week_and_day_part(slot: i64) -> (i64, usize) {
    let part = usize::try_from(slot * SLOT_MS / DAY_PART_MS).unwrap_or(0) % DAY_PARTS;
    (slot * SLOT_MS / WEEK_MS, part)
}

/// Returns the step of an event, and whether it is a failure. An event whose properties report an
/// error is a separate step.
fn step_of(event: &CustomerEvent) -> Option<(Cow<'_, str>, bool)> {
    let name = event.name.as_str();
    if IGNORED.contains(&name) {
        None
    } else if is_failure_name(name) {
        Some((name.into(), true))
    } else if has_error_property(event) {
        Some((format!("{name} (failed)").into(), true))
    } else {
        Some((name.into(), false))
    }
}

#[cfg(test)]
mod tests;
