//! The write-behind: dirty customers into rows, then the checkpoint index. Only a finished pass
//! moves the checkpoint index.
//!
//! ```text
//!   pass begins at S = applied: control, counts and consensus as of S are kept
//!     ─► customers whose rows lack an entry ≤ S, in the order of their rows, step by step
//!     ─► counts and series as of S ─► flush ─► checkpoint = S with control as of S ─► flush
//!     ─► the log may be purged up to S
//! ```
//!
//! Customers written in a pass may reflect entries behind S; their marks say so. Each step ends with
//! how far the pass has come.

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_codec::Control;
use journey_customer::JourneyCounts;
use journey_storage::Put;
use journey_types::{Lsn, Slot};

use super::archiving::sync_archive;
use super::cache::{Sweep, TakeLimit};
use super::counts::CountsKey;
use super::moves::remove_released_rows;
use super::place::Place;
use super::rows::{CheckpointPosition, Passed, Rows, Taken, Tidying, Written};
use super::series::Days;
use super::{Replica, SharedReplica};
use crate::error::PartitionError;
use crate::limits::{CHECKPOINT_CUSTOMERS_MAX, CHECKPOINT_SIZE_BYTES_MAX};
use crate::prefetch::{CUSTOMERS_FETCHED_AT_ONCE, fetch_bodies, fetch_outlines, upcoming};

/// Writes what memory holds and rows lack. Run by one thread, step by step, as fast as it should be
/// paced; several may call it, they wait for each other. The replica is locked only to take and to
/// settle, never while rows are written.
#[derive(Debug, Clone, Copy, Default)]
pub struct Checkpointer;

/// What a step did.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CheckpointProgress {
    /// Nothing is to be written: the checkpoint index is where the replica is.
    Idle,
    /// Rows of customers were written, or removed after a slot move.
    Written {
        /// Of how many.
        n_customers: usize,
        /// Their encoded size.
        size_bytes: usize,
    },
    /// The pass is finished.
    Completed {
        /// To where; entries up to here may be purged.
        checkpoint: Lsn,
    },
}

/// A pass that is under way.
#[derive(Debug)]
pub(super) struct Pass {
    checkpoint: CheckpointPosition,
    control: Control,
    counts: BTreeMap<CountsKey, JourneyCounts>,
    retired: Vec<CountsKey>,
    series: Days,
    sweep: Sweep,
    /// The turns between the previous checkpoint index and this one.
    n_turns: usize,
}

/// What one step has to do without the replica's lock.
enum Work {
    Idle,
    Customers {
        taken: Vec<Taken>,
        /// To be put down before their rows: how far these may reach.
        ahead: Vec<Put>,
        /// The last entry that they may reflect.
        rows_through: Lsn,
        torn_through: Lsn,
        /// To be put down behind them.
        passed: Option<Passed>,
    },
    WriteCheckpoint(Box<Pass>),
}

impl Checkpointer {
    /// Does one bounded piece of work.
    ///
    /// # Errors
    /// When the replica is stopped, or rows cannot be written, which stops it.
    pub fn step(&self, replica: &SharedReplica) -> Result<CheckpointProgress, PartitionError> {
        let writer = Arc::clone(&replica.lock().writer);
        let _only = writer.lock();
        let removed = remove_released_rows(replica);
        if let Some(n_customers) = removed.map_err(|error| replica.lock().halt(error))? {
            return Ok(CheckpointProgress::Written {
                n_customers,
                size_bytes: 0,
            });
        }
        // Read under the writer's lock: a snapshot that is installed changes the rows.
        let (work, rows, horizon) = {
            let mut replica = replica.lock();
            let horizon = replica.timer_horizon_needed();
            (replica.begin_step()?, replica.rows.clone(), horizon)
        };
        let done = match work {
            Work::Idle => return Ok(CheckpointProgress::Idle),
            Work::Customers {
                taken,
                ahead,
                rows_through,
                torn_through,
                passed,
            } => (rows.start_timer_horizon(horizon))
                .and_then(|()| write_customers(&rows, &taken, ahead, passed, torn_through))
                .and_then(|written| replica.lock().settle(&taken, &written, rows_through)),
            Work::WriteCheckpoint(pass) => sync_archive(replica)
                .and_then(|()| write_checkpoint(&rows, &pass))
                .map(|()| replica.lock().complete_checkpoint(*pass)),
        };
        done.map_err(|error| replica.lock().halt(error))
    }

    /// Makes everything applied up to now durable and returns the checkpoint index, which may lie
    /// behind it.
    ///
    /// # Errors
    /// As [`Self::step`].
    pub fn run_to_completion(&self, replica: &SharedReplica) -> Result<Lsn, PartitionError> {
        let target = replica.lock().applied();
        loop {
            // Ends: a pass has finitely many steps, and the second one to begin begins at the
            // target or behind it.
            self.step(replica)?;
            let checkpoint = replica.lock().checkpoint_index();
            if checkpoint >= target {
                return Ok(checkpoint);
            }
        }
    }
}

impl Replica {
    /// Returns the number of turns that a restart after a crash would replay.
    #[must_use]
    pub const fn n_turns_to_replay(&self) -> usize {
        self.n_turns_to_replay
    }

    fn begin_step(&mut self) -> Result<Work, PartitionError> {
        self.check_running()?;
        let mut pass = if let Some(pass) = self.pass.take() {
            pass
        } else {
            if self.applied == self.checkpoint.lsn {
                return Ok(Work::Idle);
            }
            Pass {
                checkpoint: CheckpointPosition {
                    lsn: self.applied,
                    consensus: self.consensus.clone(),
                },
                control: self.control.clone(),
                counts: self.counts.changed(),
                retired: self.counts.retired(),
                series: self.series.changed(),
                sweep: Sweep::default(),
                n_turns: self.n_turns_to_replay,
            }
        };
        let far = self.timers_far_from();
        let taken = self.cache.take_dirty(
            &mut pass.sweep,
            pass.checkpoint.lsn,
            far,
            TakeLimit {
                n_customers: CHECKPOINT_CUSTOMERS_MAX,
                size_bytes: CHECKPOINT_SIZE_BYTES_MAX,
            },
        );
        if let Some(last_slot) = taken.last().map(|last| last.place.slot) {
            let through = pass.checkpoint.lsn;
            let passed = pass.sweep.slot().map(|before| Passed { through, before });
            self.pass = Some(pass);
            return Ok(Work::Customers {
                taken,
                ahead: self.marks_ahead(through, last_slot),
                rows_through: self.applied,
                torn_through: self.torn_through,
                passed,
            });
        }
        let removed = self.remove_stale_rows();
        removed.map_err(|error| self.halt(error))?;
        Ok(Work::WriteCheckpoint(Box::new(pass)))
    }

    /// What is not said yet of how far the rows of a pass that began there reach, up to that slot.
    fn marks_ahead(&mut self, through: Lsn, slot: Slot) -> Vec<Put> {
        let mut puts = Vec::new();
        if self.applied > self.rows_through {
            puts.push(Rows::put_rows_through(self.applied));
        }
        let reach = self.reach.with(through, slot);
        if reach != self.reach {
            self.reach = reach;
            puts.push(reach.put());
        }
        puts
    }

    fn settle(
        &mut self,
        taken: &[Taken],
        written: &[(Written, usize)],
        rows_through: Lsn,
    ) -> Result<CheckpointProgress, PartitionError> {
        self.rows_through = self.rows_through.max(rows_through);
        for next in taken.chunks(CUSTOMERS_FETCHED_AT_ONCE) {
            let next = upcoming(next.iter().map(|it| (it.place.hash, &it.place.customer)));
            fetch_outlines(self.prefetch_customers(&next).into_iter().flatten());
        }
        for (taken, (written, _)) in taken.iter().zip(written) {
            self.cache.settle(taken, *written);
            self.file_written_timer(&taken.place, &written.index)?;
        }
        self.cache.shrink();
        Ok(CheckpointProgress::Written {
            n_customers: taken.len(),
            size_bytes: written.iter().map(|(_, size_bytes)| size_bytes).sum(),
        })
    }

    /// Removes index rows that a reader found and no head calls for. Under the locks of writer and
    /// replica both: whoever writes a customer may have an index row ahead of its head.
    fn remove_stale_rows(&self) -> Result<(), PartitionError> {
        let stale = std::mem::take(&mut *self.stale_rows.lock());
        if stale.is_empty() {
            return Ok(());
        }
        let stale: Vec<_> = stale.into_iter().collect();
        let place_of = |customer: &_| Place::of(&self.cluster_key, customer);
        let removals = self.rows.stale_removals(&stale, place_of)?;
        self.rows.put(&removals)
    }

    fn complete_checkpoint(&mut self, pass: Pass) -> CheckpointProgress {
        let checkpoint = pass.checkpoint.lsn;
        assert!(
            self.checkpoint.lsn < checkpoint && checkpoint <= self.applied,
            "floor moves from {} to {checkpoint} with {} applied",
            self.checkpoint.lsn,
            self.applied
        );
        self.counts.settle(checkpoint, pass.counts.keys());
        self.series.settle(checkpoint);
        self.released_rows.follow(&pass.control.moves.released);
        self.checkpoint = pass.checkpoint;
        self.n_turns_to_replay -= pass.n_turns;
        CheckpointProgress::Completed { checkpoint }
    }
}

/// Writes the rows and gives what those of each customer hold then, with the size of what was
/// written.
fn write_customers(
    rows: &Rows,
    taken: &[Taken],
    mut puts: Vec<Put>,
    passed: Option<Passed>,
    torn_through: Lsn,
) -> Result<Vec<(Written, usize)>, PartitionError> {
    let mut written = Vec::with_capacity(taken.len());
    for (position, customer) in taken.iter().enumerate() {
        if position % CUSTOMERS_FETCHED_AT_ONCE == 0 {
            let next = taken[position..].iter().take(CUSTOMERS_FETCHED_AT_ONCE);
            fetch_bodies(&next.map(|it| &it.body));
        }
        // What a crash tore belongs to a customer that entries up to there have changed again.
        let tidying = if customer.first <= torn_through {
            Tidying::Needed
        } else {
            Tidying::NotNeeded
        };
        written.push(rows.write_customer(customer, tidying, &mut puts)?);
    }
    puts.extend(passed.map(Passed::put));
    rows.put(puts)?;
    Ok(written)
}

fn write_checkpoint(rows: &Rows, pass: &Pass) -> Result<(), PartitionError> {
    let mut puts = Vec::new();
    for (key, counts) in &pass.counts {
        puts.extend(rows.write_counts(key, pass.checkpoint.lsn, counts)?);
    }
    // Behind the sums that they went into.
    for key in &pass.retired {
        puts.extend(rows.remove_counts(key)?);
    }
    rows.put(&puts)?;
    for (key, day) in &pass.series {
        rows.put(&rows.write_day(key, pass.checkpoint.lsn, day)?)?;
    }
    // One flush would do on an engine that recovers a prefix of its writes; the checkpoint index is
    // the one row whose coming too early would lose data, so it does not even lean on that.
    rows.flush()?;
    rows.put(&rows.write_checkpoint(&pass.checkpoint, &pass.control)?)?;
    rows.flush()
}
