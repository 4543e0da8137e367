//! Reads predictions from the learned models: of a journey at a step, and of a customer.

use std::collections::BTreeMap;

use journey_model::{Plan, PurchasePolicy, shape_of};
use journey_types::{JourneyId, Timestamp, WorkspaceId};

use super::OUTCOMES;
use super::model::Learned;
use super::purchase_model::{CustomerPrediction, NoPrediction, PurchaseModel};
use super::purchases::Purchases;
use super::sums::ModelKey;
use crate::profile::History;

/// The assumed error of a score that cannot be calibrated yet, as a share of the variance of one
/// outcome. It allows a probability of 0.5 to be off by about 0.15.
const MISFIT: f64 = 0.025;

/// The prediction at one step, for each of the [`OUTCOMES`].
pub(crate) struct StepPrediction {
    /// The probability, and the bounds of its interval.
    pub(crate) chances: [[f64; 3]; 3],
    /// The linear model's scores, once it has enough cases and predictions are calibrated.
    pub(crate) scores: Option<[f64; 3]>,
    pub(crate) cases: f64,
}

/// Compares the predictions in one tenth of the range from 0 to 1 with their outcomes.
#[derive(Debug, Clone, PartialEq)]
pub struct CalibrationRow {
    /// One of the [`OUTCOMES`].
    pub fate: &'static str,
    /// The number of predictions.
    pub cases: f64,
    /// Their mean probability.
    pub predicted: f64,
    /// The share that came true.
    pub observed: f64,
    /// The mean bounds of their intervals.
    pub interval: Option<(f64, f64)>,
}

impl Learned {
    /// Predicts the fates at a step. The name of `step` is the step's id.
    pub(super) fn predict_at(
        &self,
        journey: &JourneyId,
        step: ModelKey,
        features: &[f64],
    ) -> StepPrediction {
        let models = OUTCOMES.map(|fate| {
            let name = format!("{fate} at {}", step.name);
            self.model(&step.workspace, journey, step.shape, &name)
        });
        let mut chances = models.map(|model| model.chance(features, MISFIT));
        let scores = models[0]
            .has_enough_cases()
            .then(|| chances.map(|it| it[0]));
        let calibration = self.calibrations.get(&(journey.clone(), step));
        for (fate, score) in scores.into_iter().flatten().enumerate() {
            let calibrated = calibration.and_then(|it| it.calibrate(fate, score));
            chances[fate] = calibrated.unwrap_or(chances[fate]);
        }
        StepPrediction {
            chances,
            scores,
            cases: models[0].cases(),
        }
    }

    /// Compares a journey's predictions with their outcomes, in one workspace or in all. Once a
    /// fate has predictions with an interval, its earlier predictions are left out.
    #[must_use]
    pub fn calibration(&self, plan: &Plan, workspace: Option<&WorkspaceId>) -> Vec<CalibrationRow> {
        let shape = plan.prediction.as_ref();
        let shape = shape.map(|it| shape_of(&it.features, it.within));
        let mut totals: BTreeMap<&str, Vec<f64>> = BTreeMap::new();
        for ((subject, key), model) in &self.models {
            if *subject == plan.journey
                && Some(key.shape) == shape
                && workspace.is_none_or(|it| *it == key.workspace)
            {
                let total = totals.entry(&key.name).or_default();
                total.resize(total.len().max(model.terms.len()), 0.0);
                for (sum, term) in total.iter_mut().zip(&model.terms) {
                    *sum += term;
                }
            }
        }
        let rows = |fate: &'static str, kind: &str| -> Vec<CalibrationRow> {
            let tenths = (0..10).map(|tenth| format!("{fate} {kind} {tenth}"));
            let sums = tenths.filter_map(|name| totals.get(name.as_str()));
            sums.filter_map(|terms| CalibrationRow::of(fate, terms))
                .collect()
        };
        let of_fate = |fate| match rows(fate, "interval") {
            none if none.is_empty() => rows(fate, "foreseen"),
            some => some,
        };
        OUTCOMES.into_iter().flat_map(of_fate).collect()
    }

    /// Fits the purchase models, which can take a fraction of a second. Reuses the fits of
    /// `previous` where the data has hardly changed.
    #[must_use]
    pub fn with_purchase_models(mut self, previous: &Self) -> Self {
        for (key, table) in std::mem::take(&mut self.purchase_tables) {
            let model = PurchaseModel::of(&table, previous.purchase_models.get(&key));
            self.purchase_models.extend(model.map(|it| (key, it)));
        }
        self
    }

    fn purchase_model(&self, workspace: &WorkspaceId, shape: u64) -> Option<&PurchaseModel> {
        self.purchase_models.get(&(workspace.clone(), shape))
    }

    /// Whether the workspace's purchase model has enough data to predict.
    pub(super) fn predicts_purchases(&self, workspace: &WorkspaceId, shape: u64) -> bool {
        let model = self.purchase_model(workspace, shape);
        model.is_some_and(|it| it.fit.is_ok())
    }

    /// The number of customers that the workspace's purchase model is based on.
    #[must_use]
    #[expect(clippy::cast_possible_truncation, reason = "a whole number")]
    pub fn n_buyers(&self, workspace: &WorkspaceId, policy: &PurchasePolicy) -> u64 {
        let model = self.purchase_model(workspace, policy.shape());
        model.map_or(0, |it| it.n_customers as u64)
    }

    /// Predicts a customer's churn risk and lifetime value.
    ///
    /// # Errors
    /// When the customer has no purchase, or the model cannot predict yet.
    pub fn predict_customer(
        &self,
        workspace: &WorkspaceId,
        history: &History,
        policy: &PurchasePolicy,
        now: Timestamp,
    ) -> Result<CustomerPrediction, NoPrediction> {
        let purchases = Purchases::of(history, policy, now);
        let purchases = purchases.ok_or(NoPrediction::NoPurchase)?;
        let model = self.purchase_model(workspace, policy.shape());
        let model = model.ok_or(NoPrediction::NotLoaded)?;
        model.predict(&purchases, policy, now)
    }
}

impl CalibrationRow {
    /// Reads the sums `<fate> interval <tenth>` or `<fate> foreseen <tenth>`.
    fn of(fate: &'static str, terms: &[f64]) -> Option<Self> {
        let (cases, met, chances, bounds) = match *terms {
            [cases, met, chances, low, high] => (cases, met, chances, Some((low, high))),
            // A regression on the probability: its sum is the last term but one.
            [cases, met, .., chances, _] => (cases, met, chances, None),
            _ => return None,
        };
        Some(Self {
            fate,
            cases,
            predicted: chances / cases,
            observed: met / cases,
            interval: bounds.map(|(low, high)| (low / cases, high / cases)),
        })
    }
}
