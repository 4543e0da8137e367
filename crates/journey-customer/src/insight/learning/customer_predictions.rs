//! Customer predictions in a turn: their values in conditions, and the customer's entry in the
//! purchase table.
//!
//! The predictions change with time and with the model, so a condition that reads one gets a timer.

use std::collections::BTreeMap;

use journey_expression::Expression;
use journey_model::{Catalog, PurchasePolicy};
use journey_types::{TimeSpan, Timestamp, Value};

use super::fact::LearningFact;
use super::{Learned, Purchases};
use crate::kernel::{CustomerState, Turn};

/// A condition is evaluated again when the time since the last purchase has grown by this fraction.
/// Predictions change ever more slowly, and most customers of a large workspace are dormant.
const SILENCE_DIVISOR: i64 = 16;
/// The shortest and the longest interval between evaluations.
const RECHECK: (TimeSpan, TimeSpan) = (TimeSpan::from_days(1), TimeSpan::from_days(7));
/// The range of the exponential backoff while the model has too little data.
const AWAIT_MODEL: (TimeSpan, TimeSpan) = (TimeSpan::from_secs(10), TimeSpan::from_days(1));
/// The model changes quickly during an import, so it counts as settled only this much later.
const SETTLES_AFTER: TimeSpan = TimeSpan::from_hours(1);
/// The interval between evaluations while a model is missing, as it is just after a restart.
const RETRY_MODEL: TimeSpan = TimeSpan::from_secs(600);

impl Learned {
    /// Whether the customer is in a purchase table that is not loaded yet, as after a restart.
    pub(crate) fn is_loading_for(&self, state: &CustomerState, catalog: &Catalog) -> bool {
        let policy = catalog.policies.learning.purchases.as_deref();
        let counted = policy.zip(state.learning.purchases.as_deref());
        counted.is_some_and(|(policy, counted)| {
            counted.shape == policy.shape() && self.n_buyers(&state.key.workspace, policy) == 0
        })
    }
}

impl<'a> Turn<'a> {
    fn purchase_policy(&self) -> Option<&'a PurchasePolicy> {
        self.context.catalog.policies.learning.purchases.as_deref()
    }

    fn has_purchase_model(&self, policy: &PurchasePolicy) -> bool {
        let learned = self.context.learned;
        learned.predicts_purchases(&self.state.key.workspace, policy.shape())
    }

    fn is_model_loaded(&self, policy: &PurchasePolicy) -> bool {
        let learned = self.context.learned;
        learned.n_buyers(&self.state.key.workspace, policy) > 0
    }

    fn counted_purchases(&self, policy: &PurchasePolicy) -> Option<&Purchases> {
        let counted = self.state.learning.purchases.as_deref();
        counted.filter(|it| it.shape == policy.shape())
    }

    /// The predictions by the name of their field in `customer`.
    pub(crate) fn customer_predictions(&self) -> Option<BTreeMap<String, Value>> {
        let (learned, policy) = (self.context.learned, self.purchase_policy()?);
        let (workspace, history) = (&self.state.key.workspace, &self.state.history);
        let predicted = learned.predict_customer(workspace, history, policy, self.stamp);
        let predicted = predicted.ok()?;
        let fields = [
            ("churn_risk", predicted.churn_risk),
            ("expected_purchases", predicted.expected_purchases),
            ("expected_value", predicted.expected_value),
            ("lifetime_value", predicted.lifetime_value),
        ];
        let fields = fields.map(|(name, it)| (name.to_owned(), Value::Double(it)));
        Some(fields.into())
    }

    /// When a condition that has read a prediction must be evaluated again.
    pub(crate) fn recheck_predictions_at(&self) -> Option<Timestamp> {
        let policy = self.purchase_policy()?;
        let purchases = Purchases::of(&self.state.history, policy, self.stamp)?;
        let since = self.awaits_model_since(policy, &purchases);
        let waited = since.map(|it| self.stamp.since(it));
        let interval = match (self.has_purchase_model(policy), waited) {
            (true, Some(waited)) if waited < SETTLES_AFTER => SETTLES_AFTER,
            (true, _) => {
                let silence = self.stamp.since(purchases.last);
                TimeSpan::from_ms(silence.ms() / SILENCE_DIVISOR).clamp(RECHECK.0, RECHECK.1)
            }
            (false, Some(waited)) => waited.clamp(AWAIT_MODEL.0, AWAIT_MODEL.1),
            (false, None) if self.is_model_loaded(policy) => AWAIT_MODEL.1,
            (false, None) => RETRY_MODEL,
        };
        Some(self.stamp.plus(interval))
    }

    /// Since when the customer has been waiting for a model that has enough data and has settled.
    fn awaits_model_since(
        &self,
        policy: &PurchasePolicy,
        purchases: &Purchases,
    ) -> Option<Timestamp> {
        let is_imported = self.stamp.since(purchases.last) > SETTLES_AFTER;
        match self.counted_purchases(policy) {
            Some(counted) => counted.awaits_model_since,
            None => (is_imported || !self.has_purchase_model(policy)).then_some(self.stamp),
        }
    }

    /// Whether a standing condition keeps its result, because the model that gave it is missing.
    /// Otherwise, members would leave their segments after a restart and enter them again.
    pub(crate) fn has_lost_model_for(&self, condition: &Expression) -> bool {
        condition.dependencies().purchases.is_some()
            && self.purchase_policy().is_some_and(|policy| {
                let counted = self.counted_purchases(policy);
                !self.is_model_loaded(policy)
                    && counted.is_some_and(|it| it.awaits_model_since.is_none())
            })
    }

    /// Updates standing conditions without events while the customer waits for a settled model.
    /// Otherwise, all lapsed customers of an import would enter a win-back journey at once.
    pub(crate) fn sync_first_prediction(&mut self) {
        let counted = self.state.learning.purchases.as_deref();
        let Some(&counted) = counted.filter(|it| it.awaits_model_since.is_some()) else {
            return;
        };
        let policy = self.purchase_policy();
        if !policy.is_some_and(|it| it.shape() == counted.shape && self.has_purchase_model(it)) {
            return;
        }
        let is_recent = |since: &Timestamp| self.stamp.since(*since) < SETTLES_AFTER;
        let awaits_model_since = counted.awaits_model_since.filter(is_recent);
        self.count_purchases(Some(Purchases {
            awaits_model_since,
            ..counted
        }));
        self.on_first_prediction();
    }

    /// Makes the customer's entry in the purchase table match the history.
    pub(crate) fn sync_purchases(&mut self) {
        let current = self.purchase_policy().and_then(|policy| {
            let purchases = Purchases::of(&self.state.history, policy, self.stamp)?;
            Some(Purchases {
                awaits_model_since: self.awaits_model_since(policy, &purchases),
                ..purchases
            })
        });
        self.count_purchases(current);
    }

    /// Replaces the customer's entry in the purchase table.
    pub(crate) fn count_purchases(&mut self, after: Option<Purchases>) {
        let before = &self.state.learning.purchases;
        if before.as_deref() != after.as_ref() {
            let (before, after) = (before.clone(), after.map(Box::new));
            self.record(LearningFact::PurchasesCounted { before, after });
        }
    }
}
