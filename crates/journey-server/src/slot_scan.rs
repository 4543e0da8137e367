//! Scans customers in slot order, so that a list or a count finds each one once during a resize.
//!
//! A walk in partition order finds a moved customer in the source and again in the target. Here, a
//! page ends between two slots, and the next page asks the current owner of the next slot.

use std::time::Duration;

use journey_analysis::scan::next_batch;
use journey_node::error::ServerError;
use journey_node::node::Node;
use journey_node::paging::not_of_this_list;
use journey_node::router::scope::RequestScope;
use journey_partition::{CustomerScan, PartitionHandle, ScannedCustomer};
use journey_types::{CustomerKey, N_SLOTS, Slot, SlotRange};
use tokio::time::Instant;
use tonic::Status;

/// Distinguishes these page tokens from the tokens of a walk in partition order.
const TOKEN_PREFIX: &str = "slot/";

/// The slot at which a page starts, or `None` if the count runs in partition order.
pub(crate) fn first_slot(node: &Node, token: &str) -> Result<Option<Slot>, ServerError> {
    if !token.is_empty() {
        return slot_of_token(token);
    }
    // A canary's places are counted per partition. No slot moves while such a canary runs.
    let may_move = node.layout().resize.is_some() && !node.catalog().has_limited_canary();
    Ok(Slot::new(0).filter(|_| may_move))
}

/// The token of the page that starts at this slot.
pub(crate) fn token_of_slot(slot: Slot) -> String {
    format!("{TOKEN_PREFIX}{}", slot.get())
}

/// Counts one page. `count` counts the adjacent slots of one partition until the deadline. `add`
/// takes that result, and returns its next page token.
pub(crate) async fn count_page<T, F: Future<Output = Result<T, Status>>>(
    node: &Node,
    scope: &RequestScope,
    mut first: Slot,
    time_max: Duration,
    count: impl Fn(Slot, Instant) -> F,
    mut add: impl FnMut(T) -> String,
) -> Result<(), Status> {
    let deadline = Instant::now() + time_max;
    loop {
        let counted = Box::pin(node.read(scope, || count(first, deadline))).await?;
        match slot_of_token(&add(counted))? {
            Some(next) if !scope.is_forwarded && Instant::now() <= deadline => first = next,
            Some(_) | None => return Ok(()),
        }
    }
}

/// Scans adjacent slots of one partition. Frozen slots are included, so that a stuck move does not
/// block a count.
pub(crate) struct SlotScan {
    handle: PartitionHandle,
    scan: CustomerScan,
    progress: Progress,
    deadline: Option<Instant>,
}

impl SlotScan {
    pub(crate) fn new(
        node: &Node,
        handle: &PartitionHandle,
        first: Slot,
        deadline: Option<Instant>,
    ) -> Self {
        let layout = node.layout();
        let mut ranges = layout.slots.ranges_of(handle.partition());
        let own = ranges.find(|it| it.contains(first));
        let end = own.map_or(first.get(), SlotRange::end);
        // After a recovery, the slot map can name a partition that does not have the customers yet.
        let moves = handle.moves();
        let awaited = moves.awaited().filter(|it| it.end() > first.get());
        let end = awaited
            .map(|it| it.first().max(first.get()))
            .fold(end, u16::min);
        Self {
            handle: handle.clone(),
            scan: handle.scan_from(first),
            progress: Progress::new(first.get(), end),
            deadline,
        }
    }

    /// Starts after a customer of the first slot.
    pub(crate) fn skip_through(&mut self, customer: &CustomerKey) {
        self.scan = self.handle.scan(Some(customer));
    }

    /// See [`CustomerScan::indexed`].
    pub(crate) fn indexed(self) -> Self {
        let scan = self.scan.indexed();
        Self { scan, ..self }
    }

    /// Returns the next customers, or `None` at the end.
    pub(crate) async fn next_batch(&mut self) -> Result<Option<Vec<ScannedCustomer>>, ServerError> {
        if self.progress.is_done {
            return Ok(None);
        }
        let Some(mut batch) = next_batch(&mut self.scan).await? else {
            return Ok(None);
        };
        let released = self.handle.moves().released;
        let is_late = self.deadline.is_some_and(|it| Instant::now() > it);
        batch.retain(|it| self.progress.enter(it.slot().get(), &released, is_late));
        Ok(Some(batch))
    }

    /// Returns [`Self::next_slot`] as a page token, which is empty after the last slot.
    pub(crate) fn finish(self) -> Result<String, ServerError> {
        Ok(self.next_slot()?.map_or_else(String::new, token_of_slot))
    }

    /// Returns the slot at which to continue. Unless the scan has ended early, unread slots count
    /// as empty.
    ///
    /// # Errors
    /// [`ServerError::SlotMoving`] if the partition does not have the first slot.
    pub(crate) fn next_slot(mut self) -> Result<Option<Slot>, ServerError> {
        let released = self.handle.moves().released;
        self.progress.enter(N_SLOTS, &released, false);
        if self.progress.next == self.progress.first {
            return Err(ServerError::SlotMoving);
        }
        Ok(Slot::new(self.progress.next))
    }
}

/// The slots that a scan has covered.
struct Progress {
    first: u16,
    /// The lowest slot that is not covered.
    next: u16,
    /// The first slot of another partition.
    end: u16,
    is_done: bool,
}

impl Progress {
    const fn new(first: u16, end: u16) -> Self {
        Self {
            first,
            next: first,
            end,
            is_done: false,
        }
    }

    /// Advances to the slot of the next customer. Returns `false` if the scan ends before it.
    fn enter(&mut self, slot: u16, released: &[SlotRange], is_late: bool) -> bool {
        if self.is_done || slot < self.next {
            return !self.is_done;
        }
        // A scan skips released slots, so they only look empty.
        let later = released.iter().filter(|it| it.end() > self.next);
        let gone = later.map(|it| it.first().max(self.next));
        let end = gone.filter(|it| *it < slot).fold(self.end, u16::min);
        self.is_done = slot >= end || (is_late && slot > self.first);
        self.next = if self.is_done {
            slot.min(end)
        } else {
            slot + 1
        };
        !self.is_done
    }
}

/// Parses the output of [`token_of_slot`]. Returns `None` for another kind of token.
pub(crate) fn slot_of_token(token: &str) -> Result<Option<Slot>, ServerError> {
    let Some(number) = token.strip_prefix(TOKEN_PREFIX) else {
        return Ok(None);
    };
    let slot = number.parse().ok().and_then(Slot::new);
    slot.map(Some).ok_or_else(not_of_this_list)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Scans customers in the slots 10 to 19. Returns their accepted number, and the next slot.
    fn scan(slots: &[u16], released: &[(u16, u16)], is_late: bool) -> (usize, u16) {
        let released = released.iter().map(|it| SlotRange::new(it.0, it.1));
        let released: Vec<SlotRange> = released.map(Option::unwrap).collect();
        let (mut progress, mut slots) = (Progress::new(10, 20), slots.to_vec());
        slots.retain(|slot| progress.enter(*slot, &released, is_late));
        progress.enter(N_SLOTS, &released, false);
        (slots.len(), progress.next)
    }

    #[test]
    fn a_scan_ends_at_the_slots_of_another_partition() {
        assert_eq!(scan(&[10, 12, 12, 20, 30], &[(0, 10)], false), (3, 20));
        assert_eq!(scan(&[], &[], false), (0, 20));
    }

    #[test]
    fn released_slots_are_left_to_their_new_owner_unless_they_were_read() {
        assert_eq!(scan(&[11, 18], &[(14, 16)], false), (1, 14));
        assert_eq!(scan(&[11, 14, 14], &[(14, 20)], false), (3, 15));
        assert_eq!(scan(&[], &[(5, 20)], false), (0, 10));
    }

    #[test]
    fn a_late_scan_advances_and_ends_between_slots() {
        assert_eq!(scan(&[10, 10, 11], &[], true), (2, 11));
        assert_eq!(scan(&[13, 13], &[], true), (0, 13));
    }
}
