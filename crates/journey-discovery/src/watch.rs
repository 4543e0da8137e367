//! Change as it happens: the last minutes of a stream of events, beside the weeks before.
//!
//! ```text
//!   event ─► her last step ─► counts of five minutes ─► counts of a week and a time of day
//!                                   └────────────► Evidence ◄───────────┘
//! ```

mod alerts;
mod changes;
mod evidence;
mod study;

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet, HashMap};

use journey_types::{CustomerEvent, TimeSpan, Timestamp};

pub use self::alerts::{Alert, Alerts};
pub use self::changes::{Change, ChangeKind};
use self::evidence::Counts;
pub use self::evidence::Evidence;
pub use self::study::ChangeStudy;
use crate::fields::{names_failure, tells_of_error};
use crate::limits::{WATCHED_STEPS_MAX, WATCHED_TRANSITIONS_MAX};
use crate::names::{Name, Names};
use crate::sighting::person_of;

const SLOT_MS: i64 = 5 * 60_000;
/// The slots that are looked at together: a sudden change shows in few, a slight one in many.
const WINDOWS: [i64; 3] = [1, 3, 12];
/// Who does not go on within this time has stalled; with a minute for events on their way it is a
/// slot.
const PATIENCE: TimeSpan = TimeSpan::from_secs(4 * 60);
/// Slots that are kept one by one: the longest window, and two for who may still go on.
const SLOTS_KEPT: i64 = 14;
/// People are different at night: each part of the day has its own usual.
const DAY_PARTS: usize = 6;
const DAY_PART_MS: i64 = 4 * 3_600_000;
const WEEK_MS: i64 = 7 * 86_400_000;
/// Whole weeks that are kept before the one that runs.
const WEEKS_KEPT: i64 = 4;
/// Who comes back later begins anew. Else returns would grow with the time that a watch has run.
const FOLLOWS_WITHIN: TimeSpan = TimeSpan::from_days(1);
/// What somebody repeats within this time counts once, so that one person changes nothing.
const REPEAT: TimeSpan = TimeSpan::from_hours(1);

/// The sums of one workspace in one partition. They name nobody.
#[derive(Debug)]
pub struct Watch {
    names: Names,
    failures: BTreeSet<Name>,
    transitions: BTreeSet<(Name, Name)>,
    /// Those seen lately, and those before them, who are forgotten when the first are too many.
    people: [HashMap<u64, Last>; 2],
    n_people_max: usize,
    /// The slot that runs.
    slot: i64,
    recent: BTreeMap<i64, Counts>,
    /// By week and part of the day.
    past: BTreeMap<(i64, usize), Counts>,
    /// The same, added over the weeks.
    usual: [Counts; DAY_PARTS],
    earliest: Option<Timestamp>,
}

/// The last step of a person.
#[derive(Debug, Clone, Copy, Default)]
struct Last {
    step: Name,
    at: Timestamp,
    is_counted: bool,
    /// A bit for each step and transition that was counted since then.
    counted: u128,
    counted_since: Timestamp,
}

impl Watch {
    /// How far back events still count.
    pub const LOOKS_BACK: TimeSpan = TimeSpan::from_ms(WEEKS_KEPT * WEEK_MS);

    /// Remembers the last step of between so many people and twice as many.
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
            earliest: None,
        }
    }

    /// Takes the next event that arrived. A clock that is ahead does not move it into the future.
    pub fn take(&mut self, event: &CustomerEvent, received_at: Timestamp) {
        let (step, is_failure) = step_of(event);
        self.advance(received_at);
        let at = event.occurred_at.min(received_at);
        self.note(person_of(event), &step, is_failure, at);
    }

    fn note(&mut self, person: u64, text: &str, is_failure: bool, at: Timestamp) {
        let (step, room) = (Name::of(text), 1 + usize::from(is_failure));
        let [lately, before] = &self.people;
        let known = lately.get(&person).or_else(|| before.get(&person));
        let known = known.filter(|it| at.since(it.at) <= FOLLOWS_WITHIN);
        let mut last = known.copied().unwrap_or_default();
        let is_untold = !self.names.has(step) && self.names.len() >= room * WATCHED_STEPS_MAX;
        if at < last.at || is_untold || at.unix_ms() / WEEK_MS < self.first_week() {
            return;
        }
        self.names.learn(text);
        self.failures.extend(is_failure.then_some(step));
        self.earliest = Some(self.earliest.map_or(at, |it| it.min(at)));
        if at.since(last.counted_since) > REPEAT {
            (last.counted, last.counted_since) = (0, at);
        }
        let (from, waited) = (last.step, at.since(last.at));
        if last.is_counted && waited <= PATIENCE {
            self.count(last.at, from, |it| it.n_went_on += 1);
        }
        if self.transitions.len() < room * WATCHED_TRANSITIONS_MAX {
            self.transitions.insert((from, step));
        }
        if self.transitions.contains(&(from, step)) && last.is_new(from.0.rotate_left(17) ^ !step.0)
        {
            self.count(at, from, |it| {
                it.next.entry(step).or_default().record_roughly(waited)
            });
        }
        (last.step, last.at, last.is_counted) = (step, at, last.is_new(step.0));
        if last.is_counted {
            self.count(at, step, |it| it.n_came += 1);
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
        let (week, part) = place_of(slot);
        count(self.past.entry((week, part)).or_default().of(step));
        count(self.usual[part].of(step));
    }

    const fn first_week(&self) -> i64 {
        self.slot * SLOT_MS / WEEK_MS - WEEKS_KEPT
    }

    /// Lets what is no longer recent become usual, and forgets the oldest week.
    fn advance(&mut self, now: Timestamp) {
        if now.unix_ms() / SLOT_MS <= self.slot {
            return;
        }
        self.slot = now.unix_ms() / SLOT_MS;
        let recent = self.recent.split_off(&(self.slot - SLOTS_KEPT));
        for (slot, counts) in std::mem::replace(&mut self.recent, recent) {
            let (week, part) = place_of(slot);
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

    /// What there is to judge by, once all events up to now are taken.
    pub fn evidence(&mut self, now: Timestamp) -> Evidence {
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
        self.usual.iter().for_each(|it| evidence.usual.add(it));
        let part = place_of(self.slot).1;
        evidence.usual_around =
            [0, 1, DAY_PARTS - 1].map(|by| self.usual[(part + by) % DAY_PARTS].clone());
        evidence
    }
}

impl Last {
    /// Whether it was not counted lately. A few are mistaken for another, today as in the weeks before.
    const fn is_new(&mut self, hash: u64) -> bool {
        let bit = 1 << (hash % 128);
        let is_new = self.counted & bit == 0;
        self.counted |= bit;
        is_new
    }
}

/// The week and the part of the day.
fn place_of(slot: i64) -> (i64, usize) {
    let part = usize::try_from(slot * SLOT_MS / DAY_PART_MS).unwrap_or(0) % DAY_PARTS;
    (slot * SLOT_MS / WEEK_MS, part)
}

/// An event that failed by its properties is another step than one that did not.
fn step_of(event: &CustomerEvent) -> (Cow<'_, str>, bool) {
    let name = event.name.as_str();
    if names_failure(name) {
        (name.into(), true)
    } else if tells_of_error(event) {
        (format!("{name} (failed)").into(), true)
    } else {
        (name.into(), false)
    }
}
