//! The models that are solved from sums: ridge regression, and confidence intervals that stay valid
//! however often they are checked.

use std::collections::BTreeMap;

use journey_model::{DecisionPoint, shape_of};
use journey_types::{JourneyId, WorkspaceId};

use super::calibration::{Calibration, step_and_week, with_interval};
use super::purchase_model::PurchaseModel;
use super::purchases::PURCHASE_COUNTS;
use super::sums::{ModelKey, Sums, Term};

/// The probability that any interval of a placement is ever wrong.
const ERROR_CHANCE: f64 = 0.05;

/// The number of cases for which the intervals of an arm are optimized.
const TIGHTEST_AT: f64 = 1_000.0;

/// With fewer cases, or fewer expected outcomes, the normal approximation does not hold.
const CASES_MIN: f64 = 30.0;
const OUTCOMES_MIN: f64 = 10.0;

/// The models of all placements and journeys.
#[derive(Debug, Default)]
pub struct Learned {
    pub(super) models: BTreeMap<(JourneyId, ModelKey), Model>,
    /// By journey and step.
    pub(super) calibrations: BTreeMap<(JourneyId, ModelKey), Calibration>,
    /// The rows by name, for each workspace and shape, until the purchase models are fitted.
    pub(super) purchase_tables: BTreeMap<(WorkspaceId, u64), BTreeMap<String, Sums>>,
    pub(super) purchase_models: BTreeMap<(WorkspaceId, u64), PurchaseModel>,
}

/// The regression of one arm or fate.
#[derive(Debug, Default)]
pub struct Model {
    pub(super) terms: Vec<f64>,
    /// The rows of `L`, where `L·Lᵀ = Σx·xᵀ + I`.
    factor: Vec<Vec<f64>>,
    /// `L⁻¹·Σr·x`.
    solved: Vec<f64>,
}

/// The results of an arm.
#[derive(Debug)]
pub struct ArmStats<'l> {
    /// Its sums.
    pub model: &'l Model,
    /// The standard deviation of the placement's rewards.
    pub spread: f64,
    /// The estimated mean reward if every eligible customer got this arm.
    pub value: f64,
    /// The interval of `value`, once there are enough cases.
    pub bounds: Option<(f64, f64)>,
    /// Whether the arm causes harm significantly more often than the others.
    pub is_retired: bool,
}

/// The half-width of the interval for a mean of `cases` values with this variance: the
/// normal-mixture confidence sequence of Waudby-Smith and others, which may be read after every
/// case.
#[must_use]
pub fn half_width(cases: f64, variance: f64, error_chance: f64, tightest_at: f64) -> f64 {
    let log = -2.0 * error_chance.ln();
    let rho2 = (log + log.ln() + 1.0) / tightest_at;
    let k = cases * rho2 + 1.0;
    (2.0 * variance * k / (cases.powi(2) * rho2) * (k.sqrt() / error_chance).ln()).sqrt()
}

impl Learned {
    /// Solves the sums of all partitions. See also [`Self::with_purchase_models`].
    pub fn of(parts: impl IntoIterator<Item = (JourneyId, ModelKey, Sums)>) -> Self {
        let mut all: BTreeMap<_, Sums> = BTreeMap::new();
        for (subject, key, sums) in parts {
            all.entry((subject, key)).or_default().add(&sums);
        }
        let mut learned = Self::default();
        for ((subject, key), sums) in all {
            if subject == *PURCHASE_COUNTS {
                let table = learned.purchase_tables.entry((key.workspace, key.shape));
                table.or_default().insert(key.name, sums);
            } else if let Some((step, week)) = step_and_week(&key.name) {
                let name = step.to_owned();
                let step = (subject, ModelKey { name, ..key });
                let calibration = learned.calibrations.entry(step).or_default();
                calibration.weeks.insert(week, sums.numbers());
            } else if sums.terms.first().is_some_and(|cases| *cases > 0) {
                learned.models.insert((subject, key), Model::of(&sums));
            }
        }
        learned
    }

    /// Returns an empty model if nothing has been learned.
    #[must_use]
    pub fn model(
        &self,
        workspace: &WorkspaceId,
        subject: &JourneyId,
        shape: u64,
        name: &str,
    ) -> &Model {
        static EMPTY: Model = Model {
            terms: Vec::new(),
            factor: Vec::new(),
            solved: Vec::new(),
        };
        self.models
            .get(&(
                subject.clone(),
                ModelKey {
                    workspace: workspace.clone(),
                    shape,
                    name: name.to_owned(),
                },
            ))
            .unwrap_or(&EMPTY)
    }

    /// All models of one subject and shape, with their names.
    pub(in crate::insight) fn models_of(
        &self,
        workspace: &WorkspaceId,
        subject: &JourneyId,
        shape: u64,
    ) -> Vec<(&str, &Model)> {
        let first = ModelKey {
            workspace: workspace.clone(),
            shape,
            name: String::new(),
        };
        let all = self.models.range((subject.clone(), first)..);
        all.take_while(|((id, key), _)| {
            id == subject && key.workspace == *workspace && key.shape == shape
        })
        .map(|((_, key), model)| (key.name.as_str(), model))
        .collect()
    }

    /// The results of each arm, in listed order.
    #[must_use]
    pub fn standings(&self, workspace: &WorkspaceId, point: &DecisionPoint) -> Vec<ArmStats<'_>> {
        let shape = shape_of(&point.features, point.window);
        let models: Vec<&Model> = point
            .arms
            .iter()
            .map(|arm| self.model(workspace, &point.placement, shape, arm))
            .collect();
        let [n, rewarded, harmed, r, rr] =
            [Term::Cases, Term::Rewarded, Term::Harmed, Term::R, Term::Rr]
                .map(|term| models.iter().map(|it| it.get(term)).sum::<f64>());
        // A prior of one coin toss keeps the variance above 0.
        let variance = ((rr - r * r / n.max(1.0)).max(0.0) + 0.25) / (n + 1.0);
        let error_chance = ERROR_CHANCE / models.len() as f64;
        let width = |cases, variance| half_width(cases, variance, error_chance, TIGHTEST_AT);
        let standings = models.into_iter().map(|model| {
            let [w, wr, ww, wwr, wwrr] =
                [Term::W, Term::Wr, Term::Ww, Term::Wwr, Term::Wwrr].map(|term| model.get(term));
            let (value, n_effective) = (wr / w.max(1.0), w * w / ww.max(1.0));
            let own_variance = (wwrr - 2.0 * value * wwr) / ww + value * value;
            let has_bounds = n_effective >= CASES_MIN && n_effective * rewarded / n >= OUTCOMES_MIN;
            let half = has_bounds.then(|| width(n_effective, own_variance.max(variance)));
            let (n_own, n_others) = (model.cases(), n - model.cases());
            // Without exploration, an arm for struggling customers would seem to cause the harm.
            let is_retired = point.explore > 0.0
                && model.harmed() >= OUTCOMES_MIN
                && n_own.min(n_others) >= CASES_MIN
                && {
                    let (share, excess) = (
                        harmed / n,
                        model.harmed() / n_own - (harmed - model.harmed()) / n_others,
                    );
                    excess > width(n_own * n_others / n, share * (1.0 - share))
                };
            ArmStats {
                model,
                spread: variance.sqrt(),
                value,
                bounds: half.map(|it| (value - it, value + it)),
                is_retired,
            }
        });
        standings.collect()
    }
}

impl Model {
    fn of(sums: &Sums) -> Self {
        let terms = sums.numbers();
        let rest = terms.get(Term::COUNT..).unwrap_or_default();
        let size = (1..)
            .take_while(|size| size * (size + 3) / 2 <= rest.len())
            .count();
        let mut model = Self::default();
        for at in 0..size {
            let products = &rest[size + at * (at + 1) / 2..];
            let mut row = model.solve(products);
            // The ridge term keeps this at 1 or more, except for rounding errors.
            row.push((products[at] + 1.0 - dot(&row, &row)).max(1.0).sqrt());
            model.factor.push(row);
        }
        Self {
            solved: model.solve(rest),
            terms,
            ..model
        }
    }

    /// `L⁻¹·vector`.
    fn solve(&self, vector: &[f64]) -> Vec<f64> {
        let mut solved = Vec::with_capacity(self.factor.len() + 1);
        for (row, value) in self.factor.iter().zip(vector) {
            solved.push((value - dot(row, &solved)) / row[solved.len()]);
        }
        solved
    }

    fn get(&self, term: Term) -> f64 {
        self.terms.get(term as usize).copied().unwrap_or_default()
    }

    /// Trials that it has learned from.
    #[must_use]
    pub fn cases(&self) -> f64 {
        self.get(Term::Cases)
    }

    /// The number of trials with harm.
    #[must_use]
    pub fn harmed(&self) -> f64 {
        self.get(Term::Harmed)
    }

    /// Whether it has enough cases to use its features.
    pub(super) fn has_enough_cases(&self) -> bool {
        self.cases() >= CASES_MIN
    }

    /// The expected reward, and its standard error for rewards with a standard deviation of 1.
    pub(super) fn estimate(&self, features: &[f64]) -> (f64, f64) {
        let x = [&[1.0], features].concat();
        let x = if self.factor.is_empty() {
            x
        } else {
            self.solve(&x)
        };
        (dot(&x, &self.solved), dot(&x, &x).sqrt())
    }

    /// The probability of a fate with its bounds. `misfit` is added to the variance of the
    /// estimate.
    pub(super) fn chance(&self, features: &[f64], misfit: f64) -> [f64; 3] {
        if !self.has_enough_cases() {
            return [(self.get(Term::R) + 1.0) / (self.cases() + 3.0), 0.0, 1.0];
        }
        let (chance, error) = self.estimate(features);
        let chance = if chance > 0.0 { chance.min(1.0) } else { 0.0 };
        with_interval(chance, error * error + misfit)
    }
}

fn dot(one: &[f64], other: &[f64]) -> f64 {
    one.iter()
        .zip(other)
        .fold(0.0, |sum, (one, other)| sum + one * other)
}
