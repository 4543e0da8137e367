//! The steps of one slot move, in the order in which the resize job in `journey-jobs` runs them.
//! The caller delivers each request, and decides when a mover crashes.

use journey_codec::{MoveRecord, MoveStep};
use journey_partition::{PartitionError, SharedReplica, SlotExport};
use journey_types::{PartitionId, SlotMove};

use crate::slots::Layout;

pub(crate) struct Mover {
    pub(crate) moved: SlotMove,
    /// The record to journal next. The caller repeats it until it is acknowledged.
    pub(crate) record: MoveRecord,
    /// The replica of the source on the mover's node.
    pub(crate) source: SharedReplica,
    /// The layout as this mover last read or wrote it.
    seen: Layout,
    export: Option<SlotExport>,
}

impl Mover {
    /// Starts or resumes the current move.
    pub(crate) fn new(layout: &Layout, moved: SlotMove, source: SharedReplica) -> Self {
        Self {
            moved,
            record: MoveRecord::freeze(layout.n_moves, moved.slots),
            source,
            seen: layout.clone(),
            export: None,
        }
    }

    /// The partition that must journal [`Self::record`].
    pub(crate) const fn receiver(&self) -> PartitionId {
        match self.record.step {
            MoveStep::Freeze | MoveStep::Release(..) => self.moved.from,
            MoveStep::Import(..) | MoveStep::Activate(..) => self.moved.to,
        }
    }

    /// Whether another mover has changed the layout, so that a compare-and-set would fail.
    pub(crate) fn is_stale(&self, layout: &Layout) -> bool {
        self.seen != *layout
    }

    /// Continues after an acknowledgment. Returns `None` when this mover has nothing left to do.
    pub(crate) fn advance(mut self, layout: &mut Layout) -> Result<Option<Self>, PartitionError> {
        let export = match self.record.step {
            MoveStep::Freeze => SlotExport::open(&self.source, self.record.number)?,
            _ => self.export.take(),
        };
        let Some(mut export) = export else {
            if !self.is_stale(layout) {
                assert!(layout.is_switched(), "{layout:?} was released too early");
                layout.finish_move();
            }
            return Ok(None);
        };
        if let Some(record) = export.next_record()? {
            (self.record, self.export) = (record, Some(export));
            return Ok(Some(self));
        }
        if !self.seen.is_switched() {
            if self.is_stale(layout) {
                return Ok(None);
            }
            layout.slots = layout.slots.with(self.moved);
            self.seen = layout.clone();
        }
        self.record = export.release()?;
        Ok(Some(self))
    }
}
