//! One claimed move, from any of its phases to its end.

use futures::future::try_join;
use journey_codec::{Departure, MoveRecord, Moves};
use journey_node::error::{ServerError, internal};
use journey_node::layout::{Layout, MovePhase, Resize};
use journey_node::node::Node;
use journey_node::router::scope::RequestScope;
use journey_node::slot_moves;
use journey_partition::{PartitionError, PartitionHandle, SlotExport};
use journey_types::{PartitionId, SlotMove, SlotRange};
use tonic::Status;

use super::waits;

/// Runs a move on the leader of its source.
pub(super) struct Mover<'n> {
    pub(super) node: &'n Node,
    pub(super) source: PartitionHandle,
    pub(super) number: u64,
    pub(super) moved: SlotMove,
}

impl Mover<'_> {
    /// Continues from a phase. Returns early if another node has taken the move further.
    pub(super) async fn run(&self, phase: MovePhase) -> Result<(), Status> {
        if phase == MovePhase::Claimed && !self.start().await? {
            return Ok(());
        }
        self.finish_previous().await?;
        self.journal_in_source(MoveRecord::freeze(self.number, self.moved.slots))
            .await?;
        if let Some(export) = self.source.export_slots(self.number).map_err(internal)? {
            // Also after the switch: a recovered target may have lost the only other copy.
            let copied = self.copy(export).await?;
            self.switch(copied.n_customers()).await?;
            self.release(copied).await?;
        } else if phase != MovePhase::Switched {
            self.check_finished().await?;
            self.switch(0).await?;
        }
        let end = |resize: &mut Resize| resize.current = None;
        self.change(MovePhase::Switched, end).await.map(drop)
    }

    /// Starts the move, or withdraws the claim. Returns whether it has started.
    async fn start(&self) -> Result<bool, Status> {
        let waits_for = waits::before_start(self.node, self.moved).await?;
        let current = (waits_for.is_none()).then_some((self.moved, MovePhase::Started));
        let start = |resize: &mut Resize| (resize.current, resize.waits_for) = (current, waits_for);
        Ok(self.change(MovePhase::Claimed, start).await? && current.is_some())
    }

    /// Sends the export to the target. Each record is read while the one before it is journaled.
    async fn copy(&self, export: SlotExport) -> Result<SlotExport, Status> {
        let scope = RequestScope::default();
        let (mut export, mut next) = read(export, SlotExport::next_record).await?;
        while let Some(record) = next {
            let sent = slot_moves::journal(self.node, &scope, self.moved.to, record);
            ((export, next), ()) = try_join(read(export, SlotExport::next_record), sent).await?;
        }
        Ok(export)
    }

    async fn switch(&self, n_customers: u64) -> Result<(), Status> {
        let switch = |resize: &mut Resize| {
            resize.current = Some((self.moved, MovePhase::Switched));
            resize.n_customers_moved += n_customers;
        };
        self.change(MovePhase::Started, switch).await.map(drop)
    }

    /// Changes the layout while this move is in the given phase. Returns `false` if it no longer is.
    async fn change(&self, phase: MovePhase, change: impl Fn(&mut Resize)) -> Result<bool, Status> {
        // A backup may change its lease at any time, which fails one attempt.
        loop {
            let old = self.node.layout();
            if (old.n_moves, old.current_move()) != (self.number, Some((self.moved, phase))) {
                return Ok(false);
            }
            let mut new = Layout::clone(&old);
            new.resize.iter_mut().for_each(&change);
            if let Some((moved, MovePhase::Switched)) = new.current_move() {
                new.slots = new.slots.with(moved);
            }
            if self.node.replace_layout(&old, new).await? {
                return Ok(true);
            }
        }
    }

    async fn release(&self, export: SlotExport) -> Result<(), Status> {
        let (_, release) = read(export, SlotExport::release).await?;
        Ok(self.journal_in_source(release).await?)
    }

    /// Repeats the release of the previous move, if `journeyd recover` has lost it in the source.
    async fn finish_previous(&self) -> Result<(), Status> {
        let previous = self.number.saturating_sub(1);
        let leaving = self.source.moves().leaving;
        if leaving.is_some_and(|it| has_left(&it, previous, self.moved.from, &self.node.layout()))
            && let Some(export) = self.source.export_slots(previous).map_err(internal)?
        {
            self.release(export).await?;
        }
        Ok(())
    }

    /// Checks that only the slot map lacks this move: this node's metadata is behind, or
    /// `journeyd recover` has lost the end of its log.
    async fn check_finished(&self) -> Result<(), Status> {
        let (SlotMove { slots, from, to }, number) = (self.moved, self.number);
        let target = slot_moves::check(self.node, &RequestScope::default(), to).await?;
        if target.last_move == number && was_released_last(&self.source.moves(), number, slots) {
            return Ok(());
        }
        let reason = format!(
            "partitions {from} and {to} disagree with the slot map about move {number}; restore a \
             backup if this persists"
        );
        Err(ServerError::Precondition { reason }.into())
    }

    async fn journal_in_source(&self, record: MoveRecord) -> Result<(), ServerError> {
        let journaled = self.source.journal_move(record).await;
        journaled.map_err(|refusal| ServerError::refused(&refusal))
    }
}

/// Whether the slots were frozen by this move, and the slot map no longer names their source.
fn has_left(frozen: &Departure, number: u64, source: PartitionId, layout: &Layout) -> bool {
    let slots = frozen.slots;
    let mut owned = layout.slots.ranges_of(source);
    frozen.number == number
        && owned.all(|it| it.end() <= slots.first() || slots.end() <= it.first())
}

/// Whether a source's last move had this number and these slots. A source gives up its highest
/// slots first, so that move's range may be joined with higher ones.
fn was_released_last(moves: &Moves, number: u64, slots: SlotRange) -> bool {
    let mut released = moves.released.iter();
    moves.last == number
        && released.any(|it| it.first() == slots.first() && slots.end() <= it.end())
}

/// Reads from an export on a blocking thread.
async fn read<T: Send + 'static>(
    mut export: SlotExport,
    read: fn(&mut SlotExport) -> Result<T, PartitionError>,
) -> Result<(SlotExport, T), Status> {
    let read = tokio::task::spawn_blocking(move || read(&mut export).map(|it| (export, it)));
    Ok(read.await.map_err(internal)?.map_err(internal)?)
}

#[cfg(test)]
mod tests {
    use journey_codec::Swept;

    use super::*;

    fn range(first: u16, end: u16) -> SlotRange {
        SlotRange::new(first, end).unwrap()
    }

    #[test]
    fn only_the_last_move_of_a_source_is_added_to_the_slot_map() {
        let moves = Moves {
            last: 7,
            released: vec![range(100, 300)],
            ..Moves::default()
        };
        assert!(was_released_last(&moves, 7, range(100, 200)));
        assert!(!was_released_last(&moves, 6, range(100, 200)));
        assert!(!was_released_last(&moves, 7, range(90, 200)));
        assert!(!was_released_last(&moves, 7, range(110, 200)));
    }

    #[test]
    fn only_slots_that_have_another_owner_are_released_again() {
        let (source, layout) = (PartitionId::new(0), Layout::founded(2));
        let frozen = |slots| Departure {
            number: 7,
            slots,
            swept: Swept::default(),
        };
        assert!(has_left(&frozen(range(2_048, 2_100)), 7, source, &layout));
        assert!(!has_left(&frozen(range(2_048, 2_100)), 8, source, &layout));
        assert!(!has_left(&frozen(range(2_047, 2_100)), 7, source, &layout));
    }
}
