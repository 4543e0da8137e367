//! Erases a customer for a backend, which can later send the same address under a new id.

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_customer::messaging::{ConsentAnswer, ConsentScope};
use journey_node::api_metrics::code_name;
use journey_node::convert::requested_customer;
use journey_node::error::ServerError;
use journey_node::ingest::ingest;
use journey_node::node::Node;
use journey_node::router::scope::RequestScope;
use journey_proto::v1 as wire;
use journey_types::{Channel, CustomerKey, Value, json_of_map};
use journey_wire::timestamp_to_wire;
use tonic::{Code, Status};

use super::erasures::erase;
use crate::audit::outcome::AuditedCall;

/// Erases a customer like the RPC `Erase`, with an audit entry, for a caller that is already
/// authorized. The customer's addresses keep all of the customer's opt-outs.
///
/// # Errors
/// As the RPC. Nothing is erased if the audit entry or an opt-out cannot be stored.
pub async fn erase_customer(
    node: &Arc<Node>,
    caller: &str,
    workspace: &str,
    id: &str,
) -> Result<(), Status> {
    let key = requested_customer(workspace, id)?;
    let call = AuditedCall::new(Arc::clone(node), "Erase");
    let subject = format!("a customer of workspace {}", key.workspace);
    call.begin(node, caller, subject).await?;
    let erased = match repeat_opt_outs(node, &key).await {
        Err(status) if status.code() != Code::NotFound => Err(status),
        Ok(()) | Err(_) => erase(node, &key).await.map(drop),
    };
    let failure = erased.as_ref().err().map(|it| code_name(it.code()));
    call.finish(failure).await;
    erased
}

/// An opt-out covers only the addresses that the customer had at its arrival. Repeating it with its
/// original time extends it to the current addresses, whose records outlast the erasure.
async fn repeat_opt_outs(node: &Arc<Node>, key: &CustomerKey) -> Result<(), Status> {
    let person = node.person(key).await?.state;
    let to_event = |(scope, answer): (&ConsentScope, &ConsentAnswer)| {
        let mut properties = BTreeMap::from([("granted".to_owned(), Value::Bool(false))]);
        let channel = scope.channel.as_ref().map(Channel::as_str);
        for (name, text) in [("purpose", scope.purpose.as_deref()), ("channel", channel)] {
            properties.extend(text.map(|it| (name.to_owned(), Value::text(it))));
        }
        wire::CustomerEvent {
            workspace: key.workspace.to_string(),
            customer_id: person.key.customer.to_string(),
            source: "erasure".to_owned(),
            id: format!("{:032x}", rand::random::<u128>()),
            name: "consent".to_owned(),
            occurred_at: Some(timestamp_to_wire(answer.answered_at)),
            properties_json: json_of_map(&properties),
            ..Default::default()
        }
    };
    let answers = person.contact.consents.iter();
    let opt_outs = answers.filter(|(scope, it)| !it.is_granted && !scope.is_implicit);
    let request = wire::IngestRequest {
        events: opt_outs.map(to_event).collect(),
        // History triggers no journey.
        mode: wire::IngestMode::History.into(),
    };
    if request.events.is_empty() {
        return Ok(());
    }
    let results = ingest(node, &RequestScope::default(), request, false).await?;
    let failed = results.into_iter().find(|it| it.retry);
    failed.map_or(Ok(()), |it| {
        Err(ServerError::Unavailable { reason: it.message }.into())
    })
}
