//! The engine's predictions about a customer and the data behind them, for the export.

use std::sync::Arc;

use journey_customer::insight::OUTCOMES;
use journey_customer::kernel::CustomerState;
use journey_node::error::internal;
use journey_node::node::Node;
use journey_proto::v1 as wire;
use journey_proto::v1::customer_service_server::CustomerService as _;
use journey_types::{Value, read_json};
use tonic::{Request, Status};

use super::{object, text};
use crate::customers::CustomerApi;

/// The churn risk and the lifetime value, as in the profile. The partition's leader has the model.
pub(super) async fn predictions(node: &Arc<Node>, state: &CustomerState) -> Result<Value, Status> {
    if state.learning.purchases.is_none() {
        return Ok(Value::Null);
    }
    let request = Request::new(wire::GetCustomerRequest {
        workspace: state.key.workspace.to_string(),
        customer_id: state.key.customer.to_string(),
        read: None,
    });
    let api = CustomerApi::new(Arc::clone(node));
    let customer = api.get_customer(request).await?.into_inner().customer;
    let json = serde_json::to_string(&customer.and_then(|it| it.predictions)).map_err(internal)?;
    Ok(read_json(&json).map_err(internal)?)
}

/// The habit totals, the purchase summary, open journey predictions and open cases of bad outcomes.
pub(super) fn of(state: &CustomerState) -> Value {
    let habits = state.learning.habits.iter().map(|(name, it)| {
        object([
            ("name", text(name)),
            ("messages", Value::number(it.sent)),
            ("responses", Value::number(it.responses)),
            ("at", text(it.at)),
        ])
    });
    let trials = state.learning.open.iter();
    let predictions = trials.filter(|it| !it.foreseen.is_empty()).map(|it| {
        let chances = it.foreseen.iter().map(|chance| Value::number(*chance));
        object([
            ("journey", text(&it.subject)),
            ("step", text(&it.arm)),
            ("probabilities", object(OUTCOMES.into_iter().zip(chances))),
        ])
    });
    let cases = state.care.struggles.cases.iter().map(|it| {
        object([
            ("outcome", text(&it.outcome)),
            ("risk", Value::number(f64::from(it.risk_per_mille) / 1e3)),
            (
                "signals",
                Value::List(it.signals.iter().map(text).collect()),
            ),
            ("closes_at", text(it.closes_at)),
        ])
    });
    let purchases = state.learning.purchases.as_ref().map(|it| {
        object([
            ("count", Value::Int(it.count.cast_signed())),
            ("first", text(it.first)),
            ("last", text(it.last)),
            ("total", Value::number(it.total)),
        ])
    });
    object([
        ("purchases", purchases.unwrap_or_default()),
        ("habits", Value::List(habits.collect())),
        ("journeys", Value::List(predictions.collect())),
        ("bad_outcomes", Value::List(cases.collect())),
    ])
}
