//! Prevents a new operation from evicting one that is still running.

use journey_model::limits::OPERATIONS_KEPT_MAX;
use journey_node::error::ServerError;
use journey_node::node::Node;

use super::list::progress;

/// Rejects a new operation if it would evict a running one. An unreachable partition does not cause
/// a rejection, so that an operator can still pause a journey.
pub(crate) async fn make_room(node: &Node) -> Result<(), ServerError> {
    let catalog = node.catalog();
    let is_full = catalog.operations.len() >= OPERATIONS_KEPT_MAX as usize;
    let Some(oldest) = catalog.operations.keys().next().filter(|_| is_full) else {
        return Ok(());
    };
    let listed = progress(node, *oldest).await;
    if listed.is_none_or(|it| it.partitions_behind == 0 || it.cancelled_at.is_some()) {
        return Ok(());
    }
    let reason = format!(
        "operation {oldest} is still running, and only {OPERATIONS_KEPT_MAX} operations are retained: wait for it with `journeyctl op wait {oldest}`"
    );
    Err(ServerError::Precondition { reason })
}
