//! Decisions for the signed-in customer's page, and their outcomes. The page gets the names of the
//! arms, but no scores, reasons or remarks.

use std::sync::Arc;

use axum::http::StatusCode;
use axum::response::Response;
use journey_model::DECISION_OUTCOME;
use journey_node::node::Node;
use journey_node::router::scope::RequestScope;
use journey_proto::v1 as wire;
use journey_types::{CustomerKey, Value, json_of_map};
use serde_json::json;
use tonic::{Code, Status};

use super::SignedIn;
use crate::error::{HttpError, json_response};
use crate::message::read;

/// Answers `POST /v1/me/decide`.
pub(super) async fn decide(me: SignedIn<'_>) -> Result<Response, HttpError> {
    let placement = required_text(&me, "placement")?;
    let context_json = match me.body.get("context") {
        None | Some(Value::Null) => String::new(),
        Some(Value::Map(context)) => json_of_map(context),
        Some(_) => return Err(wrong_type("context", "a JSON object")),
    };
    let request = wire::DecideRequest {
        workspace: me.customer.workspace.to_string(),
        customer_id: me.customer.customer.to_string(),
        placement: placement.to_owned(),
        context: None,
        context_json,
    };
    let (node, key) = (Arc::clone(&me.backend.node), me.customer.clone());
    let call = async move { Ok(decide_unless_shared(&node, &key, request).await) };
    let answer = read(me.backend, Box::pin(call)).await.ok().flatten();
    let answer = match answer.ok_or_else(super::unavailable)? {
        Ok(answer) => answer,
        // The customer is erased, parked or over a quota, which the page must not learn.
        Err(status) if status.code() == Code::FailedPrecondition => wire::DecideResponse::default(),
        Err(status) if status.code() == Code::NotFound => {
            let message = format!("no policy has the placement `{placement}`; check its name");
            return Err(HttpError::new(
                StatusCode::NOT_FOUND,
                "placement_unknown",
                message,
            ));
        }
        Err(status) if status.code() == Code::InvalidArgument => {
            return Err(HttpError::invalid("invalid_field", status.message()));
        }
        Err(_) => return Err(super::unavailable()),
    };
    let arms: Vec<&str> = answer.arms.iter().map(|it| it.arm.as_str()).collect();
    let decision_id = Some(&answer.decision_id).filter(|it| !it.is_empty());
    let body = json!({
        "decisionId": decision_id,
        "arm": arms.first(),
        "arms": arms,
        "publicReason": answer.arms.first().map(|it| &it.public_reason),
    });
    Ok(json_response(StatusCode::OK, &body))
}

/// A merged anonymous id or device id gets no arm, because the next visitor of a shared browser has
/// the same id.
async fn decide_unless_shared(
    node: &Node,
    key: &CustomerKey,
    request: wire::DecideRequest,
) -> Result<wire::DecideResponse, Status> {
    if key.customer.kind().changes_hands() {
        match node.identifier(key).await {
            Ok(found) if found.state.merged_into().is_some() => {
                return Ok(wire::DecideResponse::default());
            }
            Err(status) if status.code() != Code::NotFound => return Err(status),
            Ok(_) | Err(_) => {}
        }
    }
    journey_server::decide(node, &RequestScope::default(), request).await
}

/// Answers `POST /v1/me/decide/outcome`. The customer's actor ignores the id of another customer's
/// decision.
pub(super) async fn report_outcome(me: SignedIn<'_>) -> Result<Response, HttpError> {
    let decision_id = Value::text(required_text(&me, "decisionId")?);
    let mut properties = vec![("decision_id".to_owned(), decision_id)];
    for (name, expected) in [("value", "a number"), ("failed", "true or false")] {
        match (name, me.body.get(name)) {
            (_, None | Some(Value::Null)) => {}
            ("value", Some(value @ (Value::Int(_) | Value::Double(_))))
            | ("failed", Some(value @ Value::Bool(_))) => {
                properties.push((name.to_owned(), value.clone()));
            }
            (_, Some(_)) => return Err(wrong_type(name, expected)),
        }
    }
    let event = me.event(DECISION_OUTCOME, &properties.into_iter().collect());
    me.raise(vec![event]).await
}

fn required_text<'m>(me: &'m SignedIn<'_>, name: &str) -> Result<&'m str, HttpError> {
    let text = me.body.get(name).and_then(Value::as_text);
    text.filter(|it| !it.is_empty()).ok_or_else(|| {
        let message = format!("the body lacks `{name}`, which must be text");
        HttpError::invalid("missing_field", message)
    })
}

fn wrong_type(name: &str, expected: &str) -> HttpError {
    HttpError::invalid("invalid_field", format!("`{name}` must be {expected}"))
}
