//! The churn risk and lifetime value in a customer's profile.

use journey_customer::insight::Learned;
use journey_customer::kernel::CustomerState;
use journey_model::Catalog;
use journey_proto::v1 as wire;
use journey_types::Timestamp;

/// Returns `None` unless a policy defines `purchases`.
pub(super) fn to_wire(
    state: &CustomerState,
    catalog: &Catalog,
    learned: &Learned,
    now: Timestamp,
) -> Option<wire::CustomerPredictions> {
    let policy = catalog.policies.learning.purchases.as_deref()?;
    let result = learned.predict_customer(&state.key.workspace, &state.history, policy, now);
    let predicted = result.ok();
    Some(wire::CustomerPredictions {
        unavailable: result.err().map(|it| it.to_string()).unwrap_or_default(),
        churn_risk: predicted.map(|it| it.churn_risk),
        expected_purchases: predicted.map(|it| it.expected_purchases),
        expected_value: predicted.map(|it| it.expected_value),
        lifetime_value: predicted.map(|it| it.lifetime_value),
        churn_after: policy.churn_after.to_string(),
        horizon: policy.horizon.to_string(),
        model_customers: learned.n_buyers(&state.key.workspace, policy),
    })
}
