//! One attempt: delivers an effect, then settles it until the partition has taken the outcome.

use std::sync::Arc;

use journey_customer::kernel::Command;
use journey_customer::messaging::EffectStatus;
use journey_delivery::{AttemptClass, ConnectorEndpoint, Health};
use journey_node::connectors::status::ConnectorFailure;
use journey_node::node::Node;
use journey_node::outgoing::ComposeError;
use journey_node::workers::settle::SettledOne;
use journey_node::workers::unsent::Unsent;
use journey_partition::Dispatch;
use journey_types::{CustomerKey, TimeSpan, Timestamp};

use super::bounces::{events_of, raise};
use super::convert::{delivery_of, effect_id_of, settle_command, try_of};
use super::memory::reserve_attachments;
use super::sender_problem::SenderProblem;
use crate::limits::SETTLE_BACKOFF;

/// Delay before an email that has found no memory is offered again. Other emails go first.
const MEMORY_RETRY_DELAY: TimeSpan = TimeSpan::from_secs(2);

/// How an attempt went.
#[derive(Debug)]
pub(super) struct FinishedAttempt {
    pub(super) class: AttemptClass,
    pub(super) health: Health,
    pub(super) sender_problem: Option<SenderProblem>,
    pub(super) failure: Option<ConnectorFailure>,
    pub(super) is_settled: bool,
}

/// Delivers and settles. Returns `None` if the effect was given back for lack of memory.
pub(super) async fn carry_out(
    node: Arc<Node>,
    endpoint: Arc<ConnectorEndpoint>,
    dispatch: Dispatch,
    n_attachment_copies: usize,
) -> Option<FinishedAttempt> {
    let claimed_at = dispatch.row.attempts.last().map(|it| it.at);
    let _in_flight = node
        .hosted()
        .subscribers()
        .begin_attempt(claimed_at.unwrap_or_default());
    let Some(_memory) = reserve_attachments(&node, &dispatch, n_attachment_copies).await else {
        Unsent::of_dispatch(&node, &dispatch).postpone(node.now().plus(MEMORY_RETRY_DELAY));
        return None;
    };
    Some(deliver(Arc::clone(&node), endpoint, dispatch).await)
}

async fn deliver(
    node: Arc<Node>,
    endpoint: Arc<ConnectorEndpoint>,
    dispatch: Dispatch,
) -> FinishedAttempt {
    let origin = node.origin_at(dispatch.row.created_at);
    let effect = effect_id_of(origin, &dispatch);
    let extras = node.email_extras(&dispatch.row).await;
    let delivery = match extras.and_then(|extras| Ok((node.outgoing(&dispatch)?, extras))) {
        Ok((outgoing, extras)) => {
            delivery_of(&effect, outgoing, extras, &dispatch, &node.catalog())
        }
        Err(error) => return not_composed(&node, &dispatch, error),
    };
    let attempt = endpoint
        .deliver(&delivery, try_of(&dispatch.row), node.now())
        .await;
    let class = attempt.class;
    let unsettled = FinishedAttempt {
        class,
        health: attempt.health,
        sender_problem: SenderProblem::of(&endpoint, &attempt),
        failure: (attempt.verdict.failure()).map(|it| ConnectorFailure::new(node.now(), class, it)),
        is_settled: false,
    };
    tracing::debug!(
        class = class.name(),
        attempt = dispatch.row.attempt,
        "delivery attempt ended"
    );
    if class == AttemptClass::AlreadyTaken {
        let row = &dispatch.row;
        tracing::warn!(
            journey = %row.journey,
            step = %row.step,
            "retry of an unanswered attempt was rejected with 422; counting it as accepted"
        );
    }
    let until = match dispatch.row.status {
        EffectStatus::Claimed { until } => until,
        // A dispatch is always of a claim; without one there is nothing to wait for.
        EffectStatus::Open | EffectStatus::Retrying { .. } | EffectStatus::Held { .. } => {
            Timestamp::EPOCH
        }
    };
    // Before the outcome: after a crash between the two the attempt is repeated, and so is this.
    let events = events_of(&attempt, &effect, &delivery, &dispatch, node.now());
    for event in events {
        if !raise(&node, event, until).await {
            return unsettled;
        }
    }
    let command = settle_command(&dispatch.row, attempt, node.now());
    let is_settled = settle(&node, &dispatch.customer, command, until).await;
    FinishedAttempt {
        is_settled,
        ..unsettled
    }
}

/// Fails the attempt without contacting the endpoint.
fn not_composed(node: &Arc<Node>, dispatch: &Dispatch, error: ComposeError) -> FinishedAttempt {
    Unsent::of_dispatch(node, dispatch).fail(error.to_string());
    let class = AttemptClass::Unaddressed;
    FinishedAttempt {
        class,
        health: Health::Unknown,
        sender_problem: None,
        failure: Some(ConnectorFailure::new(node.now(), class, "")),
        is_settled: true,
    }
}

/// Submits the outcome until it is answered for good, or the claim has run out: then the effect
/// comes again.
async fn settle(node: &Node, customer: &CustomerKey, command: Command, until: Timestamp) -> bool {
    let mut backoff = SETTLE_BACKOFF;
    loop {
        match node.settle_one(customer, command.clone()).await {
            SettledOne::Recorded => return true,
            SettledOne::Rejected(rejection) => {
                tracing::warn!(rejection, "outcome rejected");
                return true;
            }
            SettledOne::Refused { retry: false } => return false,
            SettledOne::Refused { retry: true } => {}
        }
        if node.now() >= until {
            return false;
        }
        tokio::time::sleep(backoff.next_delay()).await;
    }
}
