//! Waits for the partitions before a journey is deleted, and before its id is used again.

use std::time::Duration;

use journey_node::catalogs;
use journey_node::error::ServerError;
use journey_node::node::Node;
use journey_node::router::scope::RequestScope;
use journey_proto::v1 as wire;
use journey_types::JourneyId;
use tokio::time::Instant;

use crate::control::journey_status;

/// How long a call waits for the partitions to finish scanning their customers. With the wait for
/// the adoption of a catalog, it stays below the timeout of a client.
const SCAN_WAIT_MAX: Duration = Duration::from_secs(5);
/// Interval between polls of the partitions.
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// Requires that no customer is inside an archived journey, and that no revert is still bringing
/// one back. Customers who are held out do not count: the deletion removes their instances.
pub(super) async fn require_empty(node: &Node, journey: &JourneyId) -> Result<(), ServerError> {
    let before = node.layout();
    let status = settled_status(node, journey).await?;
    let cause = match (status.partitions_behind, status.instances) {
        // A customer who moves between the reads of two partitions is counted in neither.
        (0, 0) if before.resize.is_some() || node.layout().n_moves != before.n_moves => {
            "the cluster is being resized; repeat the command after the resize".to_owned()
        }
        (0, 0) => return Ok(()),
        (0, _) => format!(
            "customers are still inside; wait for them, or run `journeyctl journey stop {journey} --end-running`"
        ),
        _ => "partitions are still scanning their customers; repeat the command later".to_owned(),
    };
    let reason = format!("journey `{journey}` is archived, but cannot be deleted yet: {cause}");
    Err(ServerError::Precondition { reason })
}

/// Requires that every customer has forgotten a deleted journey.
pub(crate) async fn require_forgotten(node: &Node, journey: &JourneyId) -> Result<(), ServerError> {
    if settled_status(node, journey).await?.partitions_behind == 0 {
        return Ok(());
    }
    let reason = format!(
        "journey `{journey}` was deleted, and partitions are still removing it from their customers; publish it again later, or use another id"
    );
    Err(ServerError::Precondition { reason })
}

/// Returns the status of a journey once no partition is scanning, or when the time is up.
async fn settled_status(
    node: &Node,
    journey: &JourneyId,
) -> Result<wire::JourneyControl, ServerError> {
    let scope = RequestScope::default();
    catalogs::wait_adopted(node, &scope, node.catalog().revision.get()).await?;
    let deadline = Instant::now() + SCAN_WAIT_MAX;
    loop {
        let status = node.read(&scope, || journey_status(node, &scope, journey));
        let status = status.await.map_err(|status| ServerError::Unavailable {
            reason: status.message().to_owned(),
        })?;
        if status.partitions_behind == 0 || Instant::now() > deadline {
            return Ok(status);
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}
