//! The conditions under which no slot may start to move.

use journey_node::archive::backfill_requests::BackfillRequest;
use journey_node::layout::{Layout, ResizeWait};
use journey_node::node::Node;
use journey_node::restore_hold::RestoreHold;
use journey_node::router::scope::RequestScope;
use journey_node::{catalogs, slot_moves};
use journey_types::SlotMove;
use tonic::Status;

/// Returns the reason to postpone a move. A sweep is safe during a move, but the target would have
/// to repeat it.
pub(super) async fn before_claim(
    node: &Node,
    layout: &Layout,
    next: SlotMove,
) -> Result<Option<ResizeWait>, Status> {
    let held_until = layout.resize.as_ref().and_then(|it| it.held_until);
    if held_until.is_some_and(|until| node.now() < until) {
        return Ok(Some(ResizeWait::Backup));
    }
    if let Some(wait) = before_start(node, next).await? {
        return Ok(Some(wait));
    }
    for partition in [next.from, next.to] {
        let checked = slot_moves::check(node, &RequestScope::default(), partition).await?;
        if checked.is_disk_low {
            return Ok(Some(ResizeWait::DiskSpace));
        }
        if checked.is_sweeping {
            return Ok(Some(ResizeWait::Sweep(partition)));
        }
    }
    Ok(None)
}

/// Returns the reason why a move would be unsafe. It is checked again after the claim: work that
/// was requested before the claim is visible then, and later work waits for the move.
pub(super) async fn before_start(
    node: &Node,
    next: SlotMove,
) -> Result<Option<ResizeWait>, Status> {
    let (metadata, catalog) = catalogs::current(node).await?;
    Ok(if RestoreHold::is_active(&metadata) {
        Some(ResizeWait::RestoreHold)
    } else if catalog.deletions.iter().any(|(_, it)| it.is_running()) {
        Some(ResizeWait::WorkspaceDeletion)
    } else if BackfillRequest::all(&metadata).next().is_some() {
        Some(ResizeWait::Backfill)
    } else if catalog.has_limited_canary() {
        Some(ResizeWait::Canary)
    } else {
        (!node.is_placed(next.to)).then_some(ResizeWait::Replicas(next.to))
    })
}
