//! The service that reports the results of change detection.

use std::sync::Arc;

use journey_node::changes::Watched;
use journey_node::convert::workspace_id;
use journey_node::error::ServerError;
use journey_node::node::Node;
use journey_node::router::scope::RequestScope;
use journey_proto::v1 as wire;
use journey_proto::v1::discovery_service_server::DiscoveryService;
use journey_wire::timestamp_to_wire;
use tonic::{Request, Response, Status};

/// Implements `DiscoveryService`.
#[derive(Debug, Clone)]
pub(crate) struct DiscoveryApi(pub(crate) Arc<Node>);

#[tonic::async_trait]
#[journey_macros::without_lifetime_bounds]
impl DiscoveryService for DiscoveryApi {
    async fn list_changes(
        &self,
        request: Request<wire::ListChangesRequest>,
    ) -> Result<Response<wire::ListChangesResponse>, Status> {
        let workspace = workspace_id(&request.get_ref().workspace)
            .map_err(|error| ServerError::invalid("workspace", error.to_string()))?;
        RequestScope::of(request.metadata())?
            .workspaces
            .admit(&workspace)?;
        let watching = self.0.watching.lock();
        if watching.is_off {
            let reason = "change detection is off on this node: its archive.watch-every or \
                 archive.retention is 0"
                .to_owned();
            return Err(ServerError::Precondition { reason }.into());
        }
        let nothing = Watched::default();
        let watched = watching.workspaces.get(workspace.as_str());
        let watched = watched.unwrap_or(&nothing);
        let n_seen = u32::try_from(watching.n_partitions_seen).unwrap_or(u32::MAX);
        Ok(Response::new(wire::ListChangesResponse {
            changes: (watched.alerts.listed(self.0.now()))
                .map(Into::into)
                .collect(),
            looked_at: watching.looked_at.map(timestamp_to_wire),
            usual_since: watched.usual_since.map(timestamp_to_wire),
            is_learning: !watched.has_learned,
            partitions_missing: self.0.n_partitions().saturating_sub(n_seen),
        }))
    }
}
