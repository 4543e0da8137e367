//! Skip reasons, over all journeys.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use journey_analysis::counts::redaction::redact_skip_reasons;
use journey_analysis::counts::{merge_skip_reasons, skip_reasons_to_wire};
use journey_analysis::requests::service;
use journey_customer::kernel::{SkipReason, absent_path};
use journey_customer::reporting::{JourneyCounts, OTHER_SKIP_REASONS};
use journey_node::error::{ServerError, Violation};
use journey_node::node::Node;
use journey_node::router::scope::RequestScope;
use journey_proto::v1 as wire;
use tonic::Status;

use crate::limits::{SKIP_REASONS_PER_FORWARD_MAX, SKIP_REASONS_SHOWN_MAX};

/// By journey.
type Found = BTreeMap<String, Vec<wire::ObstacleCount>>;

/// Lists skip reasons, summed over the partitions in scope, with today's most frequent first.
pub(crate) async fn list(
    node: &Node,
    scope: &RequestScope,
    request: &wire::ListObstaclesRequest,
    redacts: bool,
) -> Result<wire::ListObstaclesResponse, Status> {
    check_codes(&request.codes)?;
    let scatter = node.scatter(scope).await?;
    let now = node.now();
    let mut found = Found::new();
    let catalog = node.catalog_for(&scope.workspaces).without_archived();
    for id in catalog.journeys.keys() {
        let mut sum = JourneyCounts::default();
        for partition in &scatter.here {
            sum.add_skip_reasons(&partition.skip_reasons(id));
        }
        sum.remove_error_texts();
        let mut skip_reasons = skip_reasons_to_wire(&sum, now);
        if !request.codes.is_empty() {
            skip_reasons.retain(|skip_reason| request.codes.contains(&skip_reason.code));
        }
        found.insert(id.to_string(), skip_reasons);
    }
    let call = |channel, request| async move { service(channel).list_obstacles(request).await };
    let elsewhere: Vec<wire::ListObstaclesResponse> = scatter.ask(node, request, call).await?;
    for answer in elsewhere {
        let mut others = Found::new();
        for other in answer.obstacles {
            let of_journey = others.entry(other.journey).or_default();
            of_journey.extend(other.obstacle);
        }
        for (journey, skip_reasons) in others {
            merge_skip_reasons(found.entry(journey).or_default(), skip_reasons);
        }
    }
    // Before the list is cut, because redaction merges reasons.
    if redacts {
        found.values_mut().for_each(redact_skip_reasons);
    }
    let n_max = if scope.is_forwarded {
        SKIP_REASONS_PER_FORWARD_MAX
    } else {
        SKIP_REASONS_SHOWN_MAX
    };
    Ok(wire::ListObstaclesResponse {
        obstacles: most_frequent(found, n_max),
        partitions_missing: Vec::new(),
    })
}

fn most_frequent(found: Found, n_max: usize) -> Vec<wire::JourneyObstacle> {
    let mut all: Vec<(String, wire::ObstacleCount)> = Vec::new();
    for (journey, skip_reasons) in found {
        all.extend(skip_reasons.into_iter().map(|it| (journey.clone(), it)));
    }
    // The sort is stable, so ties stay ordered by journey and place.
    all.sort_by_key(|(_, skip_reason)| Reverse((skip_reason.today, skip_reason.count)));
    all.truncate(n_max);
    let all = all.into_iter();
    all.map(|(journey, skip_reason)| wire::JourneyObstacle {
        journey,
        // After redaction, because a path can contain a key from a customer's data.
        absent_path: absent_path(&skip_reason.detail).unwrap_or_default(),
        obstacle: Some(skip_reason),
    })
    .collect()
}

/// Rejects unknown codes.
fn check_codes(codes: &[String]) -> Result<(), ServerError> {
    let known = || SkipReason::CODES.into_iter().chain([OTHER_SKIP_REASONS]);
    let unknown = codes.iter().enumerate();
    let unknown = unknown.filter(|(_, code)| !known().any(|known| known == code.as_str()));
    let violations: Vec<Violation> = unknown
        .map(|(code_idx, code)| Violation {
            field: format!("codes[{code_idx}]"),
            description: format!(
                "is `{code}`, one of {} is expected",
                known().collect::<Vec<_>>().join(", ")
            ),
        })
        .collect();
    if violations.is_empty() {
        Ok(())
    } else {
        Err(ServerError::invalid_all(violations))
    }
}

#[cfg(test)]
mod tests;
