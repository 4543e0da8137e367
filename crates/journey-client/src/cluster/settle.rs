//! Sends outcomes outside of a worker's stream.

use std::sync::Arc;

use journey_proto::v1 as wire;
use tokio::time::{Instant, sleep};

use super::nodes::Nodes;
use super::repeat::repeat;
use crate::error::ClientError;
use crate::limits::{RETRIES_SPAN_MAX, RETRY_PAUSE_MAX};

/// Sends outcomes in unary calls, until each has a final result or the retry time is over.
pub(super) async fn settle_aside(
    nodes: &Arc<Nodes>,
    mut outcomes: Vec<wire::Outcome>,
) -> Vec<wire::OutcomeResult> {
    let mut settled = Vec::with_capacity(outcomes.len());
    let deadline = Instant::now() + RETRIES_SPAN_MAX;
    while !outcomes.is_empty() {
        let request = wire::SettleRequest {
            outcomes: outcomes.clone(),
        };
        let answered = repeat(nodes, |client| {
            let request = request.clone();
            async move { client.settle(request).await }
        });
        let results = match answered.await {
            Ok(answered) => answered.results,
            Err(error) => unsettled(&outcomes, &error),
        };
        let is_last = Instant::now() + RETRY_PAUSE_MAX >= deadline;
        let (again, stand): (Vec<_>, Vec<_>) = results
            .into_iter()
            .partition(|result| result.retry && !is_last);
        outcomes.retain(|outcome| {
            let is_it = |result: &wire::OutcomeResult| {
                result.effect_id == outcome.effect_id && result.attempt == outcome.attempt
            };
            again.iter().any(is_it)
        });
        settled.extend(stand);
        if !outcomes.is_empty() {
            sleep(RETRY_PAUSE_MAX).await;
        }
    }
    settled
}

/// Converts the final error of a call to one rejection per outcome.
fn unsettled(outcomes: &[wire::Outcome], error: &ClientError) -> Vec<wire::OutcomeResult> {
    let outcomes = outcomes.iter().map(|outcome| wire::OutcomeResult {
        effect_id: outcome.effect_id.clone(),
        attempt: outcome.attempt,
        status: wire::outcome_result::Status::Rejected.into(),
        reason: error.to_string(),
        ..Default::default()
    });
    outcomes.collect()
}
