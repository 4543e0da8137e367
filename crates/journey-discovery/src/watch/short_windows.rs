//! Finds anomalies in the last 5, 15 and 60 minutes: large, far beyond chance, and unusual for the
//! time of day.

use std::collections::BTreeSet;

use super::change::{Change, Metric, Window};
use super::evidence::{Evidence, StepCounts};
use crate::chance::Share;
use crate::names::Name;
use crate::waits::Waits;

/// The minimum G statistic. Chance reaches it once in four billion tests, and four weeks have about
/// ten million.
const G_STATISTIC_MIN: f64 = 40.0;
/// The minimum factor by which the odds of a step, or the median of a wait, have changed.
pub(super) const FACTOR_MIN: f64 = 3.0;
/// The minimum change of a share. A very rare transition may triple without an alert.
pub(super) const DIFFERENCE_MIN: f64 = 0.01;
/// The minimum number of affected customers.
pub(super) const PEOPLE_MIN: f64 = 5.0;
/// Customers do not notice a smaller change of a wait.
pub(super) const WAIT_DIFFERENCE_MIN_MS: u64 = 2_000;
/// The customers that a baseline needs: in total, and in one part of the day.
const USUAL_MIN: [u64; 2] = [100, 30];

/// A value in the window, in the baseline, and in the current, next and previous part of the day.
type Sides<T> = [T; 5];

impl Evidence {
    /// Whether a short window has enough customers at some step for an anomaly.
    pub(super) fn has_busy_step(&self) -> bool {
        let mut steps = (self.recent.iter().chain(&self.settled)).flat_map(|it| it.0.values());
        steps.any(|it| it.n_came.max(it.n_left()) as f64 >= PEOPLE_MIN)
    }

    pub(super) fn short_changes(&self) -> Vec<Change> {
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
            let shares = sides(step, settled).map(StepCounts::went_on);
            found.extend(self.short_share(Metric::Stall(*step), shares));
        }
        found
    }

    fn transitions(&self, step: Name, sides: Sides<&StepCounts>, found: &mut Vec<Change>) {
        if (sides[0].n_left() as f64) < PEOPLE_MIN {
            return;
        }
        let (n_left, nothing) = (sides.map(StepCounts::n_left), Waits::default());
        let followers: BTreeSet<&Name> = sides[..2].iter().flat_map(|it| it.next.keys()).collect();
        for next in followers {
            let waits = sides.map(|it| it.next.get(next).unwrap_or(&nothing));
            let shares: Sides<Share> = std::array::from_fn(|idx| Share {
                part: waits[idx].n,
                whole: n_left[idx],
            });
            found.extend(self.short_share(self.transition(step, *next), shares));
            found.extend(self.short_wait(Metric::Wait(step, *next), waits));
        }
    }

    fn short_share(&self, metric: Metric, shares: Sides<Share>) -> Option<Change> {
        let (usual, now) = (shares[1].rate(), shares[0].rate());
        let n_people = differs(shares).filter(|_| metric.reports(now > usual))?;
        let change = Change::new(metric, Window::Hour, [usual, now], n_people, &self.names);
        Some(change)
    }

    fn short_wait(&self, metric: Metric, waits: Sides<&Waits>) -> Option<Change> {
        let [now_ms, usual_ms] = [waits[0], waits[1]].map(|it| it.percentile_ms(50));
        let (shorter_ms, longer_ms) = (now_ms.min(usual_ms), now_ms.max(usual_ms));
        if longer_ms - shorter_ms < WAIT_DIFFERENCE_MIN_MS
            || (longer_ms as f64) < FACTOR_MIN * shorter_ms as f64
            || !metric.reports(now_ms > usual_ms)
        {
            return None;
        }
        let between_ms = shorter_ms.max(1).saturating_mul(longer_ms).isqrt();
        let n_people = differs(waits.map(|it| Share {
            part: it.n_above(between_ms),
            whole: it.n,
        }))?;
        let seconds = [usual_ms, now_ms].map(|ms| ms as f64 / 1e3);
        Some(Change::new(
            metric,
            Window::Hour,
            seconds,
            n_people,
            &self.names,
        ))
    }
}

/// Returns the number of affected customers if the share is an anomaly.
fn differs([now, usual, part, next, before]: Sides<Share>) -> Option<f64> {
    let is_up = now.rate() > usual.rate();
    let stands_out = |from: Share, statistic_min| {
        let factor = now.odds() / from.odds();
        (if is_up { factor } else { factor.recip() }) >= FACTOR_MIN
            && now.g_statistic(from) >= statistic_min
    };
    let difference = (now.rate() - usual.rate()).abs();
    let n_people = difference * now.whole as f64;
    let is_change = usual.whole >= USUAL_MIN[0]
        && difference >= DIFFERENCE_MIN
        && n_people >= PEOPLE_MIN
        && stands_out(usual, G_STATISTIC_MIN)
        // Behavior does not change exactly where a part of the day ends.
        && [(part, G_STATISTIC_MIN / 2.0), (next, 0.0), (before, 0.0)]
            .into_iter()
            .all(|(it, statistic_min)| it.whole < USUAL_MIN[1] || stands_out(it, statistic_min));
    is_change.then_some(n_people)
}
