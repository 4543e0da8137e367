//! What counts as a change: large, far beyond chance, and unusual also for the time of day.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use journey_types::{TimeSpan, Timestamp};
use serde::Serialize;

use super::PATIENCE;
use super::evidence::{Evidence, StepCounts};
use crate::chance::Share;
use crate::names::Name;
use crate::waits::Waits;
use crate::words::{percent, span};

/// Chance gives as much once in four thousand million looks; four weeks have some ten million.
const SURPRISE_MIN: f64 = 40.0;
/// By this factor the odds of a step, or the median of a wait, have changed.
const FACTOR_MIN: f64 = 3.0;
/// By so much a share has changed: what hardly anybody does may triple unnoticed.
const DIFFERENCE_MIN: f64 = 0.01;
/// So many more or fewer than usual.
const PEOPLE_MIN: f64 = 5.0;
/// Nobody notices a wait that has changed by less.
const WAIT_DIFFERENCE_MIN_MS: u64 = 2_000;
/// People who have passed a step before anything is usual there; and at this time of day.
const USUAL_MIN: [u64; 2] = [100, 30];
/// Until then not every time of day has been seen.
const LEARNS_FOR: TimeSpan = TimeSpan::from_days(1);

/// What has changed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum ChangeKind {
    /// More people meet a failure.
    Failure,
    /// More or fewer take a transition.
    Transition,
    /// A transition takes longer, or less long.
    Wait,
    /// Fewer go on at all.
    Stall,
}

impl ChangeKind {
    /// All of them.
    pub const ALL: [Self; 4] = [Self::Failure, Self::Transition, Self::Wait, Self::Stall];

    /// What programs know it by.
    #[must_use]
    pub const fn word(self) -> &'static str {
        match self {
            Self::Failure => "failure",
            Self::Transition => "transition",
            Self::Wait => "wait",
            Self::Stall => "stall",
        }
    }
}

/// What is different behind one step.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct Change {
    /// What.
    pub kind: ChangeKind,
    /// The step; empty for the first event of people.
    pub step: String,
    /// What follows it; empty of a stall.
    pub next: String,
    /// The share of people in the weeks before, or the median of a wait in seconds.
    pub usual: f64,
    /// The same now.
    pub now: f64,
    /// By how many people it differs from the usual, within an hour at most.
    pub people: u64,
    /// The same in words.
    pub text: String,
}

/// One step now, usually, and usually in this part of the day and the two beside it.
type Sides<T> = [T; 5];

impl Evidence {
    /// Whether it has seen too little time to tell of anything.
    #[must_use]
    pub fn is_learning(&self, now: Timestamp) -> bool {
        self.earliest().is_none_or(|it| now.since(it) < LEARNS_FOR)
    }

    /// For each step at most one: its failure, or else what touches most people.
    #[must_use]
    pub fn changes(&self, now: Timestamp) -> Vec<Change> {
        if self.is_learning(now) {
            return Vec::new();
        }
        let nothing = StepCounts::default();
        let sides = |step: &Name, recent| {
            let [part, next, before] = &self.usual_around;
            let [usual, part, next, before] =
                [&self.usual, part, next, before].map(|it| it.0.get(step).unwrap_or(&nothing));
            [recent, usual, part, next, before]
        };
        let mut found = Vec::new();
        for (step, recent) in self.recent.iter().flat_map(|it| &it.0) {
            self.transitions(*step, sides(step, recent), &mut found);
        }
        for (step, settled) in self.settled.iter().flat_map(|it| &it.0) {
            found.extend(self.stall(*step, sides(step, settled)));
        }
        found.sort_by_key(|it| (it.kind == ChangeKind::Failure, it.people));
        let by_step: BTreeMap<String, Change> =
            found.into_iter().map(|it| (it.step.clone(), it)).collect();
        let mut changes: Vec<Change> = by_step.into_values().collect();
        changes.sort_by_key(|it| Reverse(it.people));
        changes
    }

    fn transitions(&self, step: Name, sides: Sides<&StepCounts>, found: &mut Vec<Change>) {
        let n_left = sides.map(|it| it.next.values().map(|waits| waits.n).sum::<u64>());
        if (n_left[0] as f64) < PEOPLE_MIN {
            return;
        }
        let (from, nothing) = (self.names.text(step), Waits::default());
        let followers: BTreeSet<&Name> = sides[..2].iter().flat_map(|it| it.next.keys()).collect();
        for next in followers {
            let waits = sides.map(|it| it.next.get(next).unwrap_or(&nothing));
            let shares: Sides<Share> = std::array::from_fn(|idx| Share {
                part: waits[idx].n,
                whole: n_left[idx],
            });
            let (to, now, usual) = (self.names.text(*next), shares[0].rate(), shares[1].rate());
            let is_failure = self.failures.contains(next);
            let kind = match (is_failure, step) {
                (true, _) => Some(ChangeKind::Failure).filter(|_| now > usual),
                // Who comes at all is a matter of campaigns.
                (false, Name::NONE) => None,
                (false, _) => Some(ChangeKind::Transition),
            };
            if let Some((kind, people)) = kind.zip(differs(shares)) {
                let (is, was) = (percent(now), percent(usual));
                let text = match step {
                    Name::NONE => format!("{is} begin with `{to}`, usually {was}"),
                    _ => format!("after `{from}`, {is} come to `{to}`, usually {was}"),
                };
                found.push(Change::new(kind, [from, to], [usual, now], people, text));
            }
            if step != Name::NONE {
                found.extend(wait([from, to], waits));
            }
        }
    }

    fn stall(&self, step: Name, sides: Sides<&StepCounts>) -> Option<Change> {
        let shares = sides.map(|it| Share {
            part: it.n_went_on.min(it.n_came),
            whole: it.n_came,
        });
        let (from, now, usual) = (self.names.text(step), shares[0].rate(), shares[1].rate());
        let people = differs(shares).filter(|_| now < usual)?;
        let text = format!(
            "after `{from}`, {} continue within {PATIENCE}, usually {}",
            percent(now),
            percent(usual)
        );
        Some(Change::new(
            ChangeKind::Stall,
            [from, ""],
            [usual, now],
            people,
            text,
        ))
    }
}

fn wait(steps: [&str; 2], waits: Sides<&Waits>) -> Option<Change> {
    let [now_ms, usual_ms] = [waits[0], waits[1]].map(|it| it.percentile_ms(50));
    let (shorter_ms, longer_ms) = (now_ms.min(usual_ms), now_ms.max(usual_ms));
    if longer_ms - shorter_ms < WAIT_DIFFERENCE_MIN_MS
        || (longer_ms as f64) < FACTOR_MIN * shorter_ms as f64
    {
        return None;
    }
    let between_ms = shorter_ms.max(1).saturating_mul(longer_ms).isqrt();
    let people = differs(waits.map(|it| Share {
        part: it.n_above(between_ms),
        whole: it.n,
    }))?;
    let ([from, to], is, was) = (steps, span(now_ms), span(usual_ms));
    let text = format!("from `{from}` to `{to}` takes {is}, usually {was}");
    let seconds = [usual_ms, now_ms].map(|ms| ms as f64 / 1e3);
    Some(Change::new(ChangeKind::Wait, steps, seconds, people, text))
}

/// By how many people a share differs from the usual, where that is a change.
fn differs([now, usual, part, next, before]: Sides<Share>) -> Option<u64> {
    let is_up = now.rate() > usual.rate();
    let stands_out = |from: Share, surprise_min| {
        let factor = now.odds() / from.odds();
        (if is_up { factor } else { factor.recip() }) >= FACTOR_MIN
            && now.surprise(from) >= surprise_min
    };
    let difference = (now.rate() - usual.rate()).abs();
    let n_people = difference * now.whole as f64;
    let is_change = usual.whole >= USUAL_MIN[0]
        && difference >= DIFFERENCE_MIN
        && n_people >= PEOPLE_MIN
        && stands_out(usual, SURPRISE_MIN)
        // Night does not fall where a part of the day ends.
        && [(part, SURPRISE_MIN / 2.0), (next, 0.0), (before, 0.0)]
            .into_iter()
            .all(|(it, surprise_min)| it.whole < USUAL_MIN[1] || stands_out(it, surprise_min));
    #[expect(clippy::cast_possible_truncation, reason = "a part of a count")]
    is_change.then(|| n_people.round() as u64)
}

impl Change {
    fn new(
        kind: ChangeKind,
        [step, next]: [&str; 2],
        [usual, now]: [f64; 2],
        people: u64,
        text: String,
    ) -> Self {
        Self {
            kind,
            step: step.to_owned(),
            next: next.to_owned(),
            usual,
            now,
            people,
            text,
        }
    }
}
