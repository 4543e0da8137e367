//! Sums the report series of all partitions.

use futures::future::join_all;
use journey_node::error::{ServerError, internal};
use journey_node::limits::FORWARD_ANSWER_SIZE_BYTES_MAX;
use journey_node::node::Node;
use journey_node::router::scope::RequestScope;
use journey_partition::{PartitionHandle, ReportError};
use journey_proto::v1 as wire;
use journey_proto::v1::report_service_client::ReportServiceClient;
use journey_types::report::{Dimension, InvalidReport, Report, ReportQuery};
use journey_types::{JourneyId, StoredFormat};
use journey_wire::report_from_wire;
use tonic::Status;

/// Sums the reports of all partitions in the scope. `query` is the parsed `request`.
pub async fn gather(
    node: &Node,
    scope: &RequestScope,
    journeys: &[JourneyId],
    request: &wire::GetReportRequest,
    query: &ReportQuery,
) -> Result<Report, Status> {
    let scatter = node.scatter(scope).await?;
    // With explicit bounds, the other nodes get the same buckets whatever their clocks show.
    let mut request = request.clone();
    let range = request.range.get_or_insert_default();
    range.from = query.buckets.start().to_string();
    range.to = query.buckets.end().to_string();
    let is_upgrading = node.catalog().stored_format < StoredFormat::ATTRIBUTION;
    if is_upgrading && !restrict_to_format_5(&mut request, query).map_err(invalid)? {
        return Ok(Report::new(query.buckets.clone()));
    }
    let call = |channel, request| async move {
        let mut service = ReportServiceClient::new(channel)
            .max_decoding_message_size(FORWARD_ANSWER_SIZE_BYTES_MAX);
        service.get_report(request).await
    };
    let here = scatter.here.iter();
    let here = join_all(here.map(|handle| read_local(node, handle, journeys, query)));
    let (here, there) = tokio::join!(here, scatter.ask(node, &request, call));
    let mut sum = Report::new(query.buckets.clone());
    for report in here {
        sum.add(report?).map_err(invalid)?;
    }
    for sent in there? {
        let report = report_from_wire(sent).map_err(internal)?;
        if report.buckets != sum.buckets {
            let reason = "the nodes have different rules for this time zone; finish the upgrade, \
                          or use an offset such as +02:00";
            let reason = reason.to_owned();
            return Err(ServerError::Precondition { reason }.into());
        }
        sum.add(report).map_err(invalid)?;
    }
    Ok(sum)
}

/// Removes the names that a node of the previous release rejects. Returns whether the request can
/// still select a counter.
fn restrict_to_format_5(
    request: &mut wire::GetReportRequest,
    query: &ReportQuery,
) -> Result<bool, InvalidReport> {
    let mut named = Dimension::ALL
        .iter()
        .filter(|dimension| query.names(**dimension));
    if let Some(dimension) = named.find(|dimension| dimension.needs_format_6()) {
        return Err(InvalidReport {
            field: "group_by",
            problem: format!(
                "cannot have `{dimension}` during an upgrade; run `journeyctl upgrade finalize` first"
            ),
        });
    }
    let known = query
        .metrics
        .iter()
        .filter(|metric| !metric.needs_format_6());
    request.metrics = known.map(ToString::to_string).collect();
    Ok(query.metrics.is_empty() || !request.metrics.is_empty())
}

async fn read_local(
    node: &Node,
    handle: &PartitionHandle,
    journeys: &[JourneyId],
    query: &ReportQuery,
) -> Result<Report, ServerError> {
    let (handle, journeys, query) = (handle.clone(), journeys.to_vec(), query.clone());
    let now = node.now();
    let read = tokio::task::spawn_blocking(move || {
        let mut sum = Report::new(query.buckets.clone());
        for journey in &journeys {
            sum.add(handle.report(journey, &query, now)?)?;
        }
        Ok(sum)
    });
    read.await.map_err(internal)?.map_err(|error| match error {
        ReportError::TooLarge(error) => invalid(error),
        ReportError::Partition(error) => ServerError::Unavailable {
            reason: error.to_string(),
        },
    })
}

/// The error for an invalid report query.
pub fn invalid(error: InvalidReport) -> ServerError {
    ServerError::invalid(error.field, error.problem)
}
