//! Significance tests for proportions, and the moment of truth.

use std::fmt;

use serde::Serialize;

use crate::limits::MOMENT_CASES_MIN;
use crate::words::share;

/// A proportion: `part` out of `whole`.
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

    /// The odds, with 0.5 added to both counts to keep them finite.
    pub(crate) fn odds(self) -> f64 {
        (self.part as f64 + 0.5) / (self.rest() as f64 + 0.5)
    }

    /// The G statistic: twice the log-likelihood ratio of two separate rates to one pooled rate.
    pub(crate) fn g_statistic(self, other: Self) -> f64 {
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

    /// The Wilson score interval.
    fn wilson_interval(self, z: f64) -> (f64, f64) {
        let (rate, n) = (self.rate(), self.whole as f64);
        let centre = rate + z * z / (2.0 * n);
        let reach = z * (rate * (1.0 - rate) / n + z * z / (4.0 * n * n)).sqrt();
        let scale = 1.0 + z * z / n;
        ((centre - reach) / scale, (centre + reach) / scale)
    }
}

/// The step whose outcome has the largest effect on the probability of reaching the goal.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct MomentOfTruth {
    /// The step.
    pub step: String,
    /// The outcome of the step that has the effect.
    pub outcome: String,
    /// Cases with that outcome.
    pub cases: u64,
    /// Cases with that outcome that reached the goal.
    pub reached: u64,
    /// Cases with another outcome of the step.
    pub other_cases: u64,
    /// Cases with another outcome that reached the goal.
    pub other_reached: u64,
    /// The increase in the probability of the goal with this outcome, from −1 to 1.
    pub difference: f64,
    /// The lower bound of the 95% confidence interval, corrected for multiple comparisons.
    pub low: f64,
    /// The upper bound.
    pub high: f64,
}

/// A step with its outcomes, and the share of each that reached the goal.
pub(crate) type Outcomes = (String, Vec<(String, Share)>);

impl MomentOfTruth {
    /// Compares each outcome with the others of its step, and returns the one whose confidence
    /// interval is farthest from zero.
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
                // With two outcomes, the worse one only mirrors the better one.
                let is_mirror = outcomes.len() == 2 && with.rate() < without.rate();
                if with.whole.min(without.whole) >= MOMENT_CASES_MIN && !is_mirror {
                    compared.push((step, outcome, [*with, without]));
                }
            }
        }
        let z = normal_quantile(0.025 / compared.len().max(1) as f64);
        let moments = compared.into_iter();
        let moments = moments.map(|(step, outcome, sides)| Self::of(step, outcome, sides, z));
        moments.max_by(|one, other| {
            one.distance_from_zero()
                .total_cmp(&other.distance_from_zero())
        })
    }

    /// Computes the difference with Newcombe's interval.
    fn of(step: &str, outcome: &str, [with, without]: [Share; 2], z: f64) -> Self {
        let (rate, other) = (with.rate(), without.rate());
        let ((low, high), (other_low, other_high)) =
            (with.wilson_interval(z), without.wilson_interval(z));
        // `f64::hypot` would raise the glibc version that the programs need from 2.34 to 2.35.
        let hypot = |a: f64, b: f64| (a * a + b * b).sqrt();
        Self {
            step: step.to_owned(),
            outcome: outcome.to_owned(),
            cases: with.whole,
            reached: with.part,
            other_cases: without.whole,
            other_reached: without.part,
            difference: rate - other,
            low: rate - other - hypot(rate - low, other_high - other),
            high: rate - other + hypot(high - rate, other - other_low),
        }
    }

    /// The distance of the interval from zero. Negative if the interval includes zero.
    fn distance_from_zero(&self) -> f64 {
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
        if self.distance_from_zero() <= 0.0 {
            formatter.write_str("; that may be chance")?;
        }
        Ok(())
    }
}

/// The value that a standard normal variable exceeds with the given probability, within 0.001
/// (Abramowitz and Stegun, 26.2.23).
fn normal_quantile(probability: f64) -> f64 {
    let t = (-2.0 * probability.ln()).sqrt();
    t - (2.515_517 + t * (0.802_853 + t * 0.010_328))
        / (1.0 + t * (1.432_788 + t * (0.189_269 + t * 0.001_308)))
}
