//! Repeats requests that a slot move has rejected, so that their callers notice only a pause.
//!
//! ```text
//!   request ─► source: SLOT_MOVING ─► wait until the slot map changes ─► route again ─► target
//! ```
//!
//! Every node routes by its own layout, and the source rejects the slots from the freeze on. Nodes
//! that disagree on the layout therefore cause a retry, and never a write to the wrong partition.
//! Only the node that received the request from its client waits.

use std::sync::Arc;

use journey_customer::kernel::CustomerState;
use journey_partition::{PartitionError, PartitionHandle, Refusal};
use journey_types::{CustomerKey, PartitionId, slot_of};
use tokio::sync::watch;
use tokio::time::{Instant, timeout_at};
use tonic::Status;

use super::forward::reason_of;
use super::scope::RequestScope;
use crate::error::ServerError;
use crate::layout::{Layout, MovePhase};
use crate::limits::{READ_PAUSE, SLOT_MOVE_PATIENCE};
use crate::node::Node;

/// The reason code of a request that a slot move has rejected. The request had no effect.
pub const SLOT_MOVING: &str = Refusal::SlotMoving.code();

/// Limits how long one request waits for slot moves.
#[derive(Debug)]
struct MoveWait {
    layouts: watch::Receiver<Arc<Layout>>,
    /// The layout before the last attempt.
    routed: Arc<Layout>,
    deadline: Instant,
}

impl MoveWait {
    /// Waits after a rejected attempt, and returns whether another attempt is allowed. `current` is
    /// the node's layout now, and `move_deadline` is when the node stops waiting for its move.
    async fn wait(&mut self, current: &Layout, move_deadline: Instant) -> bool {
        let is_frozen = matches!(current.current_move(), Some((_, MovePhase::Started)));
        // Without a frozen move here, the node that has rejected the request is ahead or behind.
        let until = if is_frozen {
            move_deadline
        } else {
            Instant::now() + READ_PAUSE
        };
        let routed = &self.routed;
        let is_newer = |it: &Arc<Layout>| it.n_moves >= routed.n_moves && it.slots != routed.slots;
        let switched = async { self.layouts.wait_for(is_newer).await.is_ok() };
        let has_switched = current.slots != routed.slots
            || timeout_at(until.min(self.deadline), switched).await == Ok(true);
        (has_switched || !is_frozen) && Instant::now() < self.deadline
    }
}

/// A copy of a request's items, from which those that a slot move rejects are sent again.
#[derive(Debug)]
pub struct Resendable<T> {
    /// Empty unless a resize is in progress, so that ordinary requests copy nothing.
    items: Vec<T>,
    layout: Arc<Layout>,
}

impl<T: Clone> Resendable<T> {
    /// The items, in the order of the request.
    pub(crate) fn items(&self) -> &[T] {
        &self.items
    }

    /// The partition of an item's customer when the request began. Items without a valid customer
    /// count as partition 0.
    pub(crate) fn partition_of(&self, node: &Node, customer: Option<CustomerKey>) -> PartitionId {
        customer.map_or(PartitionId::new(0), |it| {
            node.partition_in(&self.layout, &it)
        })
    }

    /// Sends the items at the positions that `select` returns, and replaces their results, until
    /// there are none or the time is up. `send` must route the items again.
    pub async fn resend<R, F: Future<Output = Vec<R>>>(
        &self,
        node: &Node,
        results: &mut [R],
        select: impl Fn(&[R]) -> Vec<usize>,
        send: impl Fn(Vec<T>) -> F,
    ) {
        if self.items.is_empty() {
            return;
        }
        let mut wait = node.move_wait(Arc::clone(&self.layout));
        loop {
            let positions = select(results);
            if positions.is_empty() || !node.may_route_again(&mut wait).await {
                return;
            }
            let items = positions.iter().map(|at| self.items[*at].clone());
            let resent = Box::pin(send(items.collect())).await;
            for (position, result) in positions.into_iter().zip(resent) {
                results[position] = result;
            }
        }
    }
}

/// The positions of the results whose reason is [`SLOT_MOVING`], or starts with that code.
pub fn moved_positions<R>(results: &[R], reason_of: impl Fn(&R) -> &str) -> Vec<usize> {
    let positions = 0..results.len();
    positions
        .filter(|at| reason_of(&results[*at]).starts_with(SLOT_MOVING))
        .collect()
}

impl Node {
    /// The partition of a customer in one layout. A request must route all of its items by the same
    /// layout, because otherwise a customer's later item could overtake an earlier one.
    pub(crate) fn partition_in(&self, layout: &Layout, customer: &CustomerKey) -> PartitionId {
        let slot = slot_of(self.cluster_key(), customer);
        layout.slots.partition_of(slot)
    }

    /// Keeps the items of a request before they are routed.
    pub fn resendable<T: Clone>(&self, scope: &RequestScope, items: &[T]) -> Resendable<T> {
        let layout = self.layout();
        let items = if layout.resize.is_some() && !scope.is_forwarded {
            items.to_vec()
        } else {
            Vec::new()
        };
        Resendable { items, layout }
    }

    /// Repeats a call for one customer while a slot move rejects it.
    ///
    /// # Errors
    /// The status of the last attempt.
    pub async fn follow_moves<T, F: Future<Output = Result<T, Status>>>(
        &self,
        scope: &RequestScope,
        attempt: impl Fn() -> F,
    ) -> Result<T, Status> {
        let mut wait = self.move_wait(self.layout());
        loop {
            let result = attempt().await;
            let reason = result.as_ref().err().and_then(reason_of);
            let is_moving = reason.as_deref() == Some(SLOT_MOVING) && !scope.is_forwarded;
            if !is_moving || !self.may_route_again(&mut wait).await {
                return result;
            }
        }
    }

    /// Waits until a customer whom `source` has rejected belongs to another partition.
    ///
    /// # Errors
    /// [`ServerError::SlotMoving`] when the time is up.
    pub async fn await_departure(
        &self,
        source: PartitionId,
        customer: &CustomerKey,
    ) -> Result<(), ServerError> {
        let mut wait = self.move_wait(self.layout());
        while self.partition_of(customer) == source {
            if !self.may_route_again(&mut wait).await {
                return Err(ServerError::SlotMoving);
            }
        }
        Ok(())
    }

    /// Reads a customer that an index of the partition lists. Returns `None` if the customer has
    /// moved, because a list visits the target later. If the move is stuck, returns the frozen state.
    ///
    /// # Errors
    /// [`ServerError::SlotMoving`] while the customer moves, or a failing disk.
    pub fn listed_customer(
        &self,
        handle: &PartitionHandle,
        key: &CustomerKey,
    ) -> Result<Option<Arc<CustomerState>>, ServerError> {
        match handle.customer(key) {
            Err(PartitionError::SlotMoving { .. })
                if self.partition_of(key) != handle.partition() =>
            {
                Ok(None)
            }
            Err(PartitionError::SlotMoving { .. }) if self.is_move_stuck() => {
                Ok(handle.customer_even_if_frozen(key)?)
            }
            read => Ok(read?),
        }
    }

    /// Waits for the end of the move in progress, during which both of its partitions count the
    /// customers. It does not wait for a move that is stuck.
    pub(crate) async fn await_move_end(&self) {
        let layout = self.layout();
        if let Some((_, MovePhase::Started | MovePhase::Switched)) = layout.current_move() {
            let mut layouts = self.watch_layout();
            let has_ended = |it: &Arc<Layout>| {
                it.n_moves > layout.n_moves || (it.n_moves == layout.n_moves && !it.is_moving())
            };
            let ended = async { layouts.wait_for(has_ended).await.is_ok() };
            if timeout_at(self.move_deadline(), ended).await.is_err() {
                tracing::debug!("a sum is read during a slot move");
            }
        }
    }

    fn move_wait(&self, routed: Arc<Layout>) -> MoveWait {
        MoveWait {
            layouts: self.watch_layout(),
            routed,
            deadline: Instant::now() + SLOT_MOVE_PATIENCE,
        }
    }

    fn is_move_stuck(&self) -> bool {
        self.layout().is_moving() && self.move_phase_age() >= SLOT_MOVE_PATIENCE
    }

    /// All requests share this deadline, so that a stuck move does not delay each of them.
    fn move_deadline(&self) -> Instant {
        Instant::now() + SLOT_MOVE_PATIENCE.saturating_sub(self.move_phase_age())
    }

    async fn may_route_again(&self, wait: &mut MoveWait) -> bool {
        let may_continue = wait.wait(&self.layout(), self.move_deadline()).await;
        wait.routed = self.layout();
        may_continue
    }
}

#[cfg(test)]
mod tests;
