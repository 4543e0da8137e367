//! The timer horizon: only timers with an index time (`filed_at`) up to the horizon have a row.
//!
//! ```text
//!   m horizon   the horizon of all slots (8), its next value (8),
//!               the first slot without that value (2)
//! ```
//!
//! Most customers have a distant timer, and its row would cost almost as much as the customer. The
//! head row has the timer's time, so the rows are written when the horizon moves, slot by slot.
//! Only trees that store blocks have a horizon, because it relies on atomic writes.

use std::borrow::Cow;
use std::ops::Bound;

use journey_storage::tables::timer_key;
use journey_storage::{Put, Table};
use journey_types::Timestamp;

use super::Rows;
use super::head::HeadRow;
use crate::error::PartitionError;
use crate::limits::TIMER_HORIZON_STEP;

/// # Invariants
/// A timer has a row if and only if its index time is at or before the horizon of its slot.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct TimerHorizon {
    /// The horizon of the slots from `next_slot`.
    complete: Timestamp,
    /// The horizon of the slots before `next_slot`. It is at least `complete`.
    target: Timestamp,
    next_slot: u16,
}

impl TimerHorizon {
    /// Every timer has a row.
    pub(super) const UNLIMITED: Self = Self::at(Timestamp::MAX);

    const fn at(time: Timestamp) -> Self {
        Self {
            complete: time,
            target: time,
            next_slot: 0,
        }
    }

    /// Removes the changes of timer rows beyond the horizon.
    pub(super) fn filter(self, puts: &mut Cow<'_, [Put]>) {
        let is_kept = |put: &Put| self.is_beyond(&put.key) != Some(true);
        if !puts.iter().all(is_kept) {
            puts.to_mut().retain(is_kept);
        }
    }

    /// Returns `None` unless the key is that of a timer row with a slot.
    fn is_beyond(self, key: &[u8]) -> Option<bool> {
        let mut key = Table::Timer.read(key).ok()?;
        let (filed_at, slot) = (key.timestamp().ok()?, key.index_slot().ok()??);
        let has_moved = slot.get() < self.next_slot;
        Some(filed_at > self.target || filed_at > self.complete && !has_moved)
    }

    fn put(self) -> Put {
        let [complete, target] = [self.complete, self.target].map(|it| it.unix_ms().to_be_bytes());
        let value = [&complete[..], &target, &self.next_slot.to_be_bytes()];
        Put::set(key(), value.concat())
    }

    fn parse(row: &[u8]) -> Option<Self> {
        let (complete, rest) = row.split_first_chunk()?;
        let (target, next_slot) = rest.split_first_chunk()?;
        let time = |bytes: &[u8; 8]| Timestamp::from_unix_ms(i64::from_be_bytes(*bytes));
        let horizon = Self {
            complete: time(complete),
            target: time(target),
            next_slot: u16::from_be_bytes(next_slot.try_into().ok()?),
        };
        (horizon.complete <= horizon.target).then_some(horizon)
    }
}

impl Rows {
    /// Reads the horizon. A tree without one gets one, unless it already has timer rows, as after
    /// the migration from sled.
    pub(super) fn open_timer_horizon(&self) -> Result<TimerHorizon, PartitionError> {
        if !self.tree.stores_blocks() {
            return Ok(TimerHorizon::UNLIMITED);
        }
        let failed = self.failed("opening the timer horizon");
        if let Some(row) = self.tree.get(&key()).map_err(&failed)? {
            let horizon = TimerHorizon::parse(&row).ok_or("it is not two times and a slot");
            return horizon.map_err(self.unreadable("timer horizon"));
        }
        let (start, end) = ([Table::Timer.byte()], [Table::Timer.byte() + 1]);
        let timers = (self.tree).range(Bound::Included(&start), Bound::Excluded(&end), 1);
        if !timers.map_err(&failed)?.is_empty() {
            return Ok(TimerHorizon::UNLIMITED);
        }
        let horizon = TimerHorizon::at(Timestamp::EPOCH);
        self.tree.put_ordered(&[horizon.put()]).map_err(&failed)?;
        Ok(horizon)
    }

    /// The time up to which all timers have rows.
    pub(in crate::replica) fn timer_horizon(&self) -> Timestamp {
        self.timer_horizon.read().complete
    }

    /// Moves the horizon if the tree has no customers yet, which saves a later scan of them.
    pub(in crate::replica) fn start_timer_horizon(
        &self,
        needed: Timestamp,
    ) -> Result<(), PartitionError> {
        let failed = self.failed("starting the timer horizon");
        if self.timer_horizon() < needed && self.tree.first_slot_from(0).map_err(failed)?.is_none()
        {
            while self.move_timer_horizon(needed)? {}
        }
        Ok(())
    }

    /// Moves the horizon of the next slot, unless all slots have reached `needed`. Returns whether
    /// to call again.
    pub(in crate::replica) fn move_timer_horizon(
        &self,
        needed: Timestamp,
    ) -> Result<bool, PartitionError> {
        if self.timer_horizon() >= needed {
            return Ok(false);
        }
        // Excludes other writers, so the head rows stay as they are read.
        let mut horizon = self.timer_horizon.write();
        if horizon.complete >= needed {
            return Ok(false);
        }
        let (mut next, mut puts) = (*horizon, Vec::new());
        if next.next_slot == 0 {
            next.target = needed.plus(TIMER_HORIZON_STEP);
        }
        let failed = self.failed("moving the timer horizon");
        match self.tree.first_slot_from(next.next_slot).map_err(&failed)? {
            None => next = TimerHorizon::at(next.target),
            Some(slot) => {
                next.next_slot = slot + 1;
                for (key, row) in self.heads_in(slot)? {
                    let head = HeadRow::parse(row).map_err(self.unreadable("head"))?;
                    let is_reached = |at: &Timestamp| next.complete < *at && *at <= next.target;
                    if let Some(filed_at) = head.index.filed_at.filter(is_reached) {
                        let place = self.place_of(&key)?.in_index();
                        puts.push(Put::set(timer_key(filed_at, &place), Vec::new()));
                    }
                }
            }
        }
        puts.push(next.put());
        self.tree.put_ordered(&puts).map_err(&failed)?;
        *horizon = next;
        Ok(true)
    }
}

fn key() -> Vec<u8> {
    Table::Control.key().text("horizon").finish()
}
