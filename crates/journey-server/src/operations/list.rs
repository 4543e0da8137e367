//! Lists operations with their progress and results.

use std::collections::BTreeSet;

use journey_customer::journeys::OperationCounts;
use journey_model::{Catalog, DocumentKind, Operation};
use journey_node::access::grant::Workspaces;
use journey_node::error::ServerError;
use journey_node::limits::STATUS_POLL_ANSWER_MAX;
use journey_node::node::Node;
use journey_node::router::scope::RequestScope;
use journey_partition::PartitionHandle;
use journey_proto::v1 as wire;
use journey_proto::v1::operation_service_client::OperationServiceClient;
use journey_types::JourneyId;
use journey_wire::{add_effect, directive_to_wire, timestamp_to_wire};
use tonic::Status;

/// Returns the operation with this number, or all for 0, over the partitions in scope.
pub(super) async fn list(
    node: &Node,
    scope: &RequestScope,
    number: u32,
) -> Result<Vec<wire::Operation>, Status> {
    let scatter = node.scatter(scope).await?;
    let catalog = node.catalog();
    let asked = catalog
        .operations
        .keys()
        .rev()
        .filter(|it| number == 0 || number == **it);
    let asked = asked.filter_map(|it| theirs(&catalog, &scope.workspaces, *it).ok());
    let mut listed: Vec<wire::Operation> = asked
        .map(|operation| {
            // Before the counts, so that a complete operation has its final counts.
            let progress = to_wire(operation, &scatter.here);
            wire::Operation {
                reverted_by: catalog.reverted_by(operation.number).unwrap_or(0),
                effect: (number != 0).then(|| effect_in(&scatter.here, operation)),
                ..progress
            }
        })
        .collect();
    let call = |channel, request| async move {
        OperationServiceClient::new(channel)
            .list_operations(request)
            .await
    };
    let request = wire::ListOperationsRequest {
        number,
        allow_partial: false,
    };
    let elsewhere: Vec<wire::ListOperationsResponse> = scatter.ask(node, &request, call).await?;
    for (mut answer, partitions) in elsewhere.into_iter().zip(scatter.there.values()) {
        for operation in &mut listed {
            let mut others = answer.operations.iter_mut();
            let Some(other) = others.find(|it| it.number == operation.number) else {
                // That node does not know the operation yet.
                operation.partitions_behind += u32::try_from(partitions.len()).unwrap_or(0);
                continue;
            };
            operation.partitions_behind += other.partitions_behind;
            operation.customers_left += other.customers_left;
            if let Some((sum, more)) = operation.effect.as_mut().zip(other.effect.take()) {
                add_effect(sum, more);
            }
        }
    }
    if scope.workspaces != Workspaces::All {
        // The count covers all workspaces, so it would reveal the size of other workspaces.
        listed.iter_mut().for_each(|it| it.customers_left = 0);
    }
    Ok(listed)
}

/// Returns the progress of an operation, or `None` if a partition does not respond in time.
pub(crate) async fn progress(node: &Node, number: u32) -> Option<wire::Operation> {
    let listed = tokio::time::timeout(
        STATUS_POLL_ANSWER_MAX,
        list(node, &RequestScope::default(), number),
    )
    .await;
    listed.ok()?.ok()?.pop()
}

/// Returns the operation if all of its journeys are visible to the caller.
pub(super) fn theirs<'c>(
    catalog: &'c Catalog,
    workspaces: &Workspaces,
    number: u32,
) -> Result<&'c Operation, ServerError> {
    let operation = catalog.operations.get(&number).filter(|operation| {
        let mut journeys = operation.directives.iter().map(|it| it.journey.as_str());
        journeys.all(|id| workspaces.have(&catalog.owners, DocumentKind::Journey, id))
    });
    operation
        .map(|it| &**it)
        .ok_or_else(|| no_operation(number))
}

pub(super) fn no_operation(number: u32) -> ServerError {
    ServerError::NotFound {
        kind: "operation",
        name: number.to_string(),
        hint: "`journeyctl op list` lists the retained operations",
    }
}

fn to_wire(operation: &Operation, partitions: &[PartitionHandle]) -> wire::Operation {
    let is_behind = |it: &&PartitionHandle| operation.visits() && it.n_sweeps() < operation.sweep;
    let behind: Vec<_> = partitions.iter().filter(is_behind).collect();
    let sweeps = behind.iter().map(|partition| partition.sweep_progress());
    let cancelled = operation.cancelled.as_ref();
    let directives = operation.directives.iter().cloned();
    wire::Operation {
        number: operation.number,
        directives: directives.map(|it| directive_to_wire(it.into())).collect(),
        at: Some(timestamp_to_wire(operation.said.at)),
        by: operation.said.by.clone(),
        reason: operation.reason.clone(),
        partitions_behind: u32::try_from(behind.len()).unwrap_or(u32::MAX),
        customers_left: sweeps
            .map(|it| it.n_customers.saturating_sub(it.n_visited))
            .sum(),
        cancelled_at: cancelled.map(|it| timestamp_to_wire(it.at)),
        cancelled_by: cancelled.map_or_else(String::new, |it| it.by.clone()),
        ..Default::default()
    }
}

fn effect_in(partitions: &[PartitionHandle], operation: &Operation) -> wire::OperationEffect {
    let mut effect = wire::OperationEffect::default();
    let journeys: BTreeSet<_> = operation.directives.iter().map(|it| &it.journey).collect();
    for journey in journeys {
        for partition in partitions {
            add_counts(
                &mut effect,
                journey,
                &partition.operation_counts(journey, operation.number),
            );
        }
    }
    effect
}

/// Adds one journey's counts to the effect.
pub(super) fn add_counts(
    effect: &mut wire::OperationEffect,
    journey: &JourneyId,
    counts: &OperationCounts,
) {
    let changes = counts
        .instances
        .iter()
        .map(|((step, change), n)| wire::ChangedInstances {
            journey: journey.to_string(),
            step: step.to_string(),
            change: change.word().to_owned(),
            instances: *n,
        });
    add_effect(
        effect,
        wire::OperationEffect {
            people: counts.people,
            changes: changes.collect(),
            ..Default::default()
        },
    );
}
