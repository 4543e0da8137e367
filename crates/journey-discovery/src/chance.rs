//! What is beyond chance: two shares held against one another, and the moment of truth.

use std::fmt;

use serde::Serialize;

use crate::limits::MOMENT_CASES_MIN;
use crate::words::share;

/// So many of so many.
#[derive(Debug, Clone, Copy, Default, Serialize, serde::Deserialize)]
pub(crate) struct Share {
    pub(crate) part: u64,
    pub(crate) whole: u64,
}

impl Share {
    pub(crate) fn count(&mut self, is_part: bool) {
        self.part += u64::from(is_part);
        self.whole += 1;
    }

    pub(crate) const fn add(&mut self, other: Self) {
        self.part += other.part;
        self.whole += other.whole;
    }

    pub(crate) fn rate(self) -> f64 {
        self.part as f64 / self.whole.max(1) as f64
    }

    const fn rest(self) -> u64 {
        self.whole.saturating_sub(self.part)
    }

    /// Half a case on either side keeps it finite.
    pub(crate) fn odds(self) -> f64 {
        (self.part as f64 + 0.5) / (self.rest() as f64 + 0.5)
    }

    /// Twice the logarithm of how much better two rates explain both than one does (the G-test).
    pub(crate) fn surprise(self, other: Self) -> f64 {
        let fit = |it: Self| {
            let term = |n: u64| match n {
                0 => 0.0,
                _ => n as f64 * (n as f64 / it.whole as f64).ln(),
            };
            term(it.part) + term(it.rest())
        };
        let mut both = self;
        both.add(other);
        2.0 * (fit(self) + fit(other) - fit(both))
    }

    /// Wilson's interval.
    fn bounds(self, z: f64) -> (f64, f64) {
        let (rate, n) = (self.rate(), self.whole as f64);
        let centre = rate + z * z / (2.0 * n);
        let reach = z * (rate * (1.0 - rate) / n + z * z / (4.0 * n * n)).sqrt();
        let scale = 1.0 + z * z / n;
        ((centre - reach) / scale, (centre + reach) / scale)
    }
}

/// The step whose outcome changes the chance of reaching the goal most.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct MomentOfTruth {
    /// The step.
    pub step: String,
    /// Its outcome that makes the difference.
    pub outcome: String,
    /// Cases with that outcome.
    pub cases: u64,
    /// Those of them that reached the goal.
    pub reached: u64,
    /// Cases with another outcome of the step.
    pub other_cases: u64,
    /// Those of them that reached the goal.
    pub other_reached: u64,
    /// By how much the chance is higher with the outcome, from −1 to 1.
    pub difference: f64,
    /// The least that may be. The bounds hold for all outcomes that were compared together, in 95
    /// of 100 reports.
    pub low: f64,
    /// The most.
    pub high: f64,
}

/// A step with its outcomes, and how many of each reached the goal.
pub(crate) type Outcomes = (String, Vec<(String, Share)>);

impl MomentOfTruth {
    /// Holds each outcome against the others of its step, and takes the one that is surest to make
    /// a large difference.
    pub(crate) fn among(steps: &[Outcomes]) -> Option<Self> {
        let mut compared = Vec::new();
        for (step, outcomes) in steps {
            let mut all = Share::default();
            outcomes.iter().for_each(|(_, it)| all.add(*it));
            for (outcome, with) in outcomes {
                let without = Share {
                    part: all.part - with.part,
                    whole: all.whole - with.whole,
                };
                // Of two outcomes the better one says it all.
                let is_mirror = outcomes.len() == 2 && with.rate() < without.rate();
                if with.whole.min(without.whole) >= MOMENT_CASES_MIN && !is_mirror {
                    compared.push((step, outcome, [*with, without]));
                }
            }
        }
        let z = normal_quantile(0.025 / compared.len().max(1) as f64);
        let moments = compared.into_iter();
        let moments = moments.map(|(step, outcome, sides)| Self::of(step, outcome, sides, z));
        moments.max_by(|one, other| one.surely().total_cmp(&other.surely()))
    }

    /// With Newcombe's interval of the difference.
    fn of(step: &str, outcome: &str, [with, without]: [Share; 2], z: f64) -> Self {
        let (rate, other) = (with.rate(), without.rate());
        let ((low, high), (other_low, other_high)) = (with.bounds(z), without.bounds(z));
        Self {
            step: step.to_owned(),
            outcome: outcome.to_owned(),
            cases: with.whole,
            reached: with.part,
            other_cases: without.whole,
            other_reached: without.part,
            difference: rate - other,
            low: rate - other - (rate - low).hypot(other_high - other),
            high: rate - other + (high - rate).hypot(other - other_low),
        }
    }

    /// How far the bounds lie from no difference; below 0 where they include it.
    fn surely(&self) -> f64 {
        self.low.max(-self.high)
    }
}

impl fmt::Display for MomentOfTruth {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let [difference, low, high] = [self.difference, self.low, self.high].map(|it| it * 100.0);
        write!(
            formatter,
            "`{}`: with {}, {} of {} reach the goal, otherwise {} of {}: {difference:+.0} points ({low:+.0} to {high:+.0})",
            self.step,
            self.outcome,
            share(self.reached, self.cases),
            self.cases,
            share(self.other_reached, self.other_cases),
            self.other_cases,
        )?;
        if self.surely() <= 0.0 {
            formatter.write_str("; that may be chance")?;
        }
        Ok(())
    }
}

/// Above which a normal value lies with that chance, within 0.001 (Abramowitz and Stegun, 26.2.23).
fn normal_quantile(chance: f64) -> f64 {
    let t = (-2.0 * chance.ln()).sqrt();
    t - (2.515_517 + t * (0.802_853 + t * 0.010_328))
        / (1.0 + t * (1.432_788 + t * (0.189_269 + t * 0.001_308)))
}
