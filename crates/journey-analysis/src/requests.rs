//! Resolves the journeys, the workspace and the condition of a request, and forwards it.

use std::collections::BTreeSet;

use journey_expression::{AggregateNeed, Expression, Position, Site};
use journey_model::Catalog;
use journey_node::convert::workspace_id;
use journey_node::error::ServerError;
use journey_node::limits::FORWARD_ANSWER_SIZE_BYTES_MAX;
use journey_node::router::scope::RequestScope;
use journey_proto::v1::journey_service_client::JourneyServiceClient;
use journey_transport::CallChannel;
use journey_types::{JourneyId, WorkspaceId};

/// Returns the ID if the catalog has such a journey. Otherwise the error suggests a similar ID.
pub fn published_id(catalog: &Catalog, journey: &str) -> Result<JourneyId, ServerError> {
    let id = JourneyId::new(journey).ok();
    let id = id.filter(|id| catalog.newest_plan(id).is_some());
    id.ok_or_else(|| ServerError::NoJourney {
        name: journey.to_owned(),
        near: catalog.nearest_journey(journey).map(str::to_owned),
    })
}

/// The error for an unknown journey.
pub fn no_journey(name: &str) -> ServerError {
    ServerError::NotFound {
        kind: "journey",
        name: name.to_owned(),
        hint: "`journeyctl journey list` shows what is published",
    }
}

/// The workspace of a request, if the caller may read it.
pub fn admitted_workspace(scope: &RequestScope, name: &str) -> Result<WorkspaceId, ServerError> {
    let workspace = workspace_id(name);
    let workspace =
        workspace.map_err(|error| ServerError::invalid("workspace", error.to_string()))?;
    scope.workspaces.admit(&workspace)?;
    Ok(workspace)
}

/// Compiles a condition that can read the same data as the filter of a broadcast.
pub fn compile_condition(source: &str, catalog: &Catalog) -> Result<Expression, ServerError> {
    let segments: BTreeSet<_> = catalog.segments.keys().cloned().collect();
    let journeys: BTreeSet<_> = catalog.journeys.keys().cloned().collect();
    let site = Site {
        segments: Some(&segments),
        journeys: Some(&journeys),
        ..Site::at(Position::ScheduleWhere)
    };
    Expression::compile(source, &site).map_err(|problems| {
        let texts = problems.into_iter().map(|it| match it.suggestion {
            Some(meant) if !it.message.contains(&meant) => {
                format!("{}; did you mean `{meant}`?", it.message)
            }
            Some(_) | None => it.message,
        });
        let text = texts.collect::<Vec<_>>().join("; ");
        ServerError::invalid("condition", format!("is invalid: {text}"))
    })
}

/// The aggregates of a condition that no published document maintains for their whole window.
pub fn unrecorded_history<'e>(
    condition: &'e Expression,
    catalog: &Catalog,
) -> Vec<&'e AggregateNeed> {
    let is_recorded = |need: &AggregateNeed| {
        let mut specs = catalog.aggregates.values().flatten();
        specs.any(|it| it.id == need.id && it.window_max >= need.window)
    };
    Vec::from_iter(condition.aggregates().iter().filter(|it| !is_recorded(it)))
}

/// Whether a filter names this id. `transactional:CONTENT` covers all purposes of the content.
pub fn selects(filter: &str, id: &JourneyId) -> bool {
    let content = filter.strip_prefix(JourneyId::TRANSACTIONAL_PREFIX);
    let parts = id.transactional_parts();
    id.as_str() == filter || parts.is_some_and(|(it, _)| content == Some(it))
}

/// The client for forwarding `JourneyService` calls to other nodes.
pub fn service(channel: CallChannel) -> JourneyServiceClient<CallChannel> {
    JourneyServiceClient::new(channel).max_decoding_message_size(FORWARD_ANSWER_SIZE_BYTES_MAX)
}
