//! One claimed move, from any of its phases to its end.

use futures::future::try_join;
use journey_codec::MoveRecord;
use journey_node::error::{ServerError, internal};
use journey_node::layout::{Layout, MovePhase, Resize};
use journey_node::node::Node;
use journey_node::router::scope::RequestScope;
use journey_node::slot_moves;
use journey_partition::{PartitionError, PartitionHandle, SlotExport};
use journey_types::SlotMove;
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
        self.journal_in_source(MoveRecord::freeze(self.number, self.moved.slots))
            .await?;
        let mut export = self.source.export_slots(self.number).map_err(internal)?;
        if phase != MovePhase::Switched {
            let unread = export.ok_or_else(|| self.released_early())?;
            let copied = self.copy(unread).await?;
            self.switch(copied.n_customers()).await?;
            export = Some(copied);
        }
        if let Some(export) = export {
            let (_, release) = read(export, SlotExport::release).await?;
            self.journal_in_source(release).await?;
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

    /// This node's metadata is behind, or `journeyd recover` has lost the end of its log.
    fn released_early(&self) -> ServerError {
        let (from, number) = (self.moved.from, self.number);
        let reason = format!(
            "partition {from} has finished move {number}, but the slot map lacks it; restore a \
             backup if this persists"
        );
        ServerError::Precondition { reason }
    }

    async fn journal_in_source(&self, record: MoveRecord) -> Result<(), ServerError> {
        let journaled = self.source.journal_move(record).await;
        journaled.map_err(|refusal| ServerError::refused(&refusal))
    }
}

/// Reads from an export on a blocking thread.
async fn read<T: Send + 'static>(
    mut export: SlotExport,
    read: fn(&mut SlotExport) -> Result<T, PartitionError>,
) -> Result<(SlotExport, T), Status> {
    let read = tokio::task::spawn_blocking(move || read(&mut export).map(|it| (export, it)));
    Ok(read.await.map_err(internal)?.map_err(internal)?)
}
