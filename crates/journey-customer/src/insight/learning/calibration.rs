//! Calibrates the predictions of a journey against their outcomes.
//!
//! The linear model only gives a score. The probability is the score plus the mean error of recent
//! scores near it. Its interval covers the sampling error of that mean, and the amount by which the
//! mean varies from week to week. On real data, that drift is the larger part.

use std::collections::BTreeMap;

use journey_types::{TimeSpan, Timestamp};

use super::sums::{ModelKey, Sums};

// The layout of the sums is part of the stored format.
/// The number of score ranges. A score is calibrated by its range and the two next to it.
const N_RANGES: usize = 20;
/// A range sums cases, outcomes and scores. The ranges of the three fates follow each other.
const N_TERMS: usize = 3;
/// Separates the step from the week in a key. No step id or arm contains it.
const WEEK_SEPARATOR: char = '\n';
/// Older weeks are dropped, so that the calibration follows a change.
const N_WEEKS: i64 = 13;

/// With fewer similar cases, a score is not calibrated.
const CASES_MIN: f64 = 30.0;
/// The drift that is assumed before it is measured, as a share of the variance of one outcome. It
/// allows a probability of 0.5 to vary by 0.05 from week to week.
const PRIOR_DRIFT: f64 = 0.01;
/// The number of weeks that [`PRIOR_DRIFT`] counts for.
const PRIOR_WEEKS: f64 = 2.0;

/// The Wilson interval at 95% around a probability. `variance` is 1/n for the mean of n outcomes.
pub(super) fn with_interval(chance: f64, variance: f64) -> [f64; 3] {
    let k = 1.96 * 1.96 * variance;
    let half = (k * chance * (1.0 - chance) + k * k / 4.0).sqrt();
    let bound = |offset: f64| (chance + k / 2.0 + offset) / (1.0 + k);
    [chance, bound(-half), bound(half)]
}

#[expect(clippy::cast_possible_truncation, reason = "a score is from 0 to 1")]
fn range_of(score: f64) -> usize {
    ((score * N_RANGES as f64) as usize).min(N_RANGES - 1)
}

/// The step and the week, if this is the name of a week's sums.
pub(super) fn step_and_week(name: &str) -> Option<(&str, i64)> {
    let (step, week) = name.split_once(WEEK_SEPARATOR)?;
    Some((step, week.parse().ok()?))
}

/// The sums of one forecast, from the score and the outcome of each fate.
pub(super) fn sums_of(
    fates: impl Iterator<Item = (f64, bool)>,
    closed_at: Timestamp,
    sign: i8,
) -> Sums {
    let mut terms = Vec::new();
    for (fate, (score, is_met)) in fates.enumerate() {
        terms.resize((fate * N_RANGES + range_of(score)) * N_TERMS, 0.0);
        terms.extend([1.0, f64::from(is_met), score]);
    }
    Sums::of_terms(closed_at, terms, sign)
}

/// Adds sums to their week, and drops the step's old weeks. The name of `step` is the step's id.
pub(super) fn add_to_week(all: &mut BTreeMap<ModelKey, Sums>, step: &ModelKey, sums: &Sums) {
    let week = sums.at.unix_ms().div_euclid(TimeSpan::from_days(7).ms());
    let key = ModelKey {
        name: format!("{}{WEEK_SEPARATOR}{week}", step.name),
        ..step.clone()
    };
    let is_new = !all.contains_key(&key);
    all.entry(key).or_default().add(sums);
    if is_new {
        let week_of = |key: &ModelKey| {
            let (name, week) = step_and_week(&key.name)?;
            (name == step.name && key.workspace == step.workspace && key.shape == step.shape)
                .then_some(week)
        };
        let newest = all.keys().filter_map(week_of).max().unwrap_or(week);
        all.retain(|key, _| week_of(key).is_none_or(|it| it > newest - N_WEEKS));
    }
}

/// The recent scores and outcomes at one step.
#[derive(Debug, Default)]
pub(super) struct Calibration {
    pub(super) weeks: BTreeMap<i64, Vec<f64>>,
}

impl Calibration {
    /// The probability of the fate with this index and its bounds, if there are enough cases.
    pub(super) fn calibrate(&self, fate: usize, score: f64) -> Option<[f64; 3]> {
        let (newest, _) = self.weeks.last_key_value()?;
        let range = range_of(score);
        let near = range.saturating_sub(1)..(range + 2).min(N_RANGES);
        let sums_near = |terms: &[f64]| -> [f64; N_TERMS] {
            std::array::from_fn(|term| {
                let places = near
                    .clone()
                    .map(|it| (fate * N_RANGES + it) * N_TERMS + term);
                places.filter_map(|it| terms.get(it)).sum()
            })
        };
        let weeks = self.weeks.range(newest - N_WEEKS + 1..);
        let weeks = weeks.map(|(_, terms)| sums_near(terms));
        let weeks: Vec<_> = weeks.filter(|[cases, ..]| *cases > 0.0).collect();
        let [cases, met, scores] = [0, 1, 2].map(|at| weeks.iter().map(|it| it[at]).sum::<f64>());
        if cases < CASES_MIN {
            return None;
        }
        let (error, rate) = ((met - scores) / cases, (met + 1.0) / (cases + 2.0));
        // The estimator of DerSimonian and Laird for the variance between groups.
        let (mut deviations, mut squared_cases) = (0.0, 0.0);
        for [n, met, scores] in &weeks {
            deviations += (met - scores - n * error).powi(2) / (n * rate * (1.0 - rate));
            squared_cases += n * n;
        }
        let freedom = weeks.len() as f64 - 1.0;
        let drift = (deviations - freedom).max(0.0) / (cases - squared_cases / cases).max(1.0);
        let drift = (freedom * drift + PRIOR_WEEKS * PRIOR_DRIFT) / (freedom + PRIOR_WEEKS);
        let chance = (score + error).clamp(0.0, 1.0);
        Some(with_interval(chance, 1.0 / cases + drift))
    }
}
