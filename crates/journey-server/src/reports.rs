//! `ReportService`: sums the series of all partitions.

use std::collections::BTreeSet;
use std::sync::Arc;

use journey_analysis::reports::{gather, invalid};
use journey_analysis::requests::{admitted_workspace, published_id};
use journey_node::access::grant::Workspaces;
use journey_node::error::ServerError;
use journey_node::node::Node;
use journey_node::results::global_holdout;
use journey_node::router::scope::RequestScope;
use journey_proto::v1 as wire;
use journey_proto::v1::report_service_server::ReportService;
use journey_types::JourneyId;
use journey_types::report::{Funnel, Interval, Metric, Report, ReportQuery};
use journey_wire::{
    funnel_to_wire, report_query_from_wire, report_range_from_wire, report_to_wire,
};
use tonic::{Request, Response, Status};

use crate::transactional::transactional_ids;

/// Implements `ReportService`.
#[derive(Debug, Clone)]
pub(crate) struct ReportApi(pub(crate) Arc<Node>);

#[tonic::async_trait]
#[journey_macros::without_lifetime_bounds]
impl ReportService for ReportApi {
    async fn get_report(
        &self,
        request: Request<wire::GetReportRequest>,
    ) -> Result<Response<wire::Report>, Status> {
        let (node, scope) = (&*self.0, RequestScope::of(request.metadata())?);
        let request = request.into_inner();
        let mut journeys = journeys_of(node, &scope, &request.journey)?;
        let query = report_query_from_wire(&request, node.now()).map_err(invalid)?;
        let is_of_workspace = |metric| Metric::OF_WORKSPACE.contains(metric);
        if !query.metrics.is_empty() && query.metrics.iter().all(is_of_workspace) {
            journeys.retain(JourneyId::is_workspace_totals);
        }
        let (report, partitions_missing) = read(node, &scope, &journeys, &request, &query).await?;
        Ok(Response::new(wire::Report {
            partitions_missing,
            ..report_to_wire(&report)
        }))
    }

    async fn get_funnel(
        &self,
        request: Request<wire::GetFunnelRequest>,
    ) -> Result<Response<wire::Funnel>, Status> {
        let (node, scope) = (&*self.0, RequestScope::of(request.metadata())?);
        let wire::GetFunnelRequest {
            journey,
            range,
            allow_partial,
        } = request.into_inner();
        let id = published_id(&node.catalog_for(&scope.workspaces), &journey);
        let id = retry_if_behind(&scope, &journey, id)?;
        let buckets = report_range_from_wire(range.as_ref()).buckets(Interval::Total, node.now());
        let query = Funnel::query(buckets.map_err(invalid)?);
        let request = wire::GetReportRequest {
            journey,
            range,
            allow_partial,
            interval: Interval::Total.to_string(),
            metrics: query.metrics.iter().map(ToString::to_string).collect(),
            group_by: query.group_by.iter().map(ToString::to_string).collect(),
            ..Default::default()
        };
        let journeys = std::slice::from_ref(&id);
        let (report, partitions_missing) = read(node, &scope, journeys, &request, &query).await?;
        let catalog = node.catalog();
        let plan = catalog.newest_plan(&id);
        let funnel = plan.map_or_else(
            || Funnel::of(&report, [], &|_| false),
            |plan| plan.funnel(&report),
        );
        Ok(Response::new(wire::Funnel {
            partitions_missing,
            ..funnel_to_wire(&funnel)
        }))
    }

    async fn get_global_holdout_report(
        &self,
        request: Request<wire::GetGlobalHoldoutReportRequest>,
    ) -> Result<Response<wire::GlobalHoldoutReport>, Status> {
        let (node, scope) = (&*self.0, RequestScope::of(request.metadata())?);
        let request = request.into_inner();
        let workspace = &admitted_workspace(&scope, &request.workspace)?;
        let attempt = |scope| async move { global_holdout::answer(node, &scope, workspace).await };
        let read = node.read_partial(&scope, request.allow_partial, attempt);
        let (report, partitions_missing) = read.await?;
        Ok(Response::new(wire::GlobalHoldoutReport {
            partitions_missing,
            ..report
        }))
    }
}

/// Resolves a journey or `transactional:CONTENT`. `*` stands for all that the caller may see.
fn journeys_of(
    node: &Node,
    scope: &RequestScope,
    journey: &str,
) -> Result<Vec<JourneyId>, ServerError> {
    let catalog = node.catalog_for(&scope.workspaces);
    let ids = match journey {
        "*" => transactional_ids(node, scope, "*").map(|mut ids| {
            ids.extend(catalog.journeys.keys().cloned());
            ids.extend(workspace_totals_ids(node, scope));
            ids
        }),
        _ => match journey.strip_prefix(JourneyId::TRANSACTIONAL_PREFIX) {
            Some(content) => transactional_ids(node, scope, content),
            None => published_id(&catalog, journey).map(|id| vec![id]),
        },
    };
    retry_if_behind(scope, journey, ids)
}

/// The ids of the totals of the workspaces that the caller may see.
fn workspace_totals_ids(node: &Node, scope: &RequestScope) -> BTreeSet<JourneyId> {
    match &scope.workspaces {
        Workspaces::All => {
            let partitions = node.partitions();
            let counted = partitions.values();
            counted
                .flat_map(|handle| handle.workspace_totals_ids())
                .collect()
        }
        Workspaces::Only(only) => {
            let catalog = node.catalog();
            only.iter()
                .map(|workspace| catalog.totals_id(workspace))
                .collect()
        }
    }
}

/// Makes the failure to resolve a forwarded request's journey retryable. The node that forwards has
/// resolved the journey, so this node's metadata is behind.
fn retry_if_behind<T>(
    scope: &RequestScope,
    journey: &str,
    resolved: Result<T, ServerError>,
) -> Result<T, ServerError> {
    if scope.is_forwarded && resolved.is_err() {
        let reason = format!("this node cannot report on journey `{journey}` yet");
        return Err(ServerError::Unavailable { reason });
    }
    resolved
}

/// Returns the report, and the partitions that it omits.
async fn read(
    node: &Node,
    scope: &RequestScope,
    journeys: &[JourneyId],
    request: &wire::GetReportRequest,
    query: &ReportQuery,
) -> Result<(Report, Vec<u32>), Status> {
    let attempt = |scope| async move { gather(node, &scope, journeys, request, query).await };
    node.read_partial(scope, request.allow_partial, attempt)
        .await
}
