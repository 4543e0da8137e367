//! Write-behind: a checkpoint pass writes the dirty customers to rows. Only a completed pass
//! advances the checkpoint index.
//!
//! ```text
//!   pass begins at S = applied: control, counts and consensus as of S are kept
//!     ─► customers whose rows lack an entry ≤ S, in the order of their rows, step by step
//!     ─► counts and series as of S ─► flush ─► checkpoint = S with control as of S ─► flush
//!     ─► the log may be purged up to S
//! ```
//!
//! A pass may write customers that reflect entries after S, as their marks record. Each step stores
//! the progress of the pass after its rows.

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_codec::Control;
use journey_customer::reporting::JourneyCounts;
use journey_storage::Put;
use journey_types::{Lsn, Slot};

use super::archiving::sync_archive;
use super::cache::{Sweep, TakeLimit};
use super::counts::CountsKey;
use super::moves::remove_released_rows;
use super::place::Place;
use super::query_index::IndexUpdate;
use super::rows::{CheckpointPosition, Passed, Rows, Taken, Tidying, Written};
use super::series::Days;
use super::snapshot::remove_abandoned_snapshot;
use super::{Replica, SharedReplica};
use crate::body::Body;
use crate::error::PartitionError;
use crate::limits::{CHECKPOINT_CUSTOMERS_MAX, CHECKPOINT_SIZE_BYTES_MAX};
use crate::prefetch::{CUSTOMERS_FETCHED_AT_ONCE, fetch_bodies, fetch_outlines, upcoming};

/// Writes dirty state to rows in steps, at the caller's pace. Concurrent steps on one replica are
/// serialized.
///
/// The replica is locked to take customers and to mark them written, but not during their write.
#[derive(Debug, Clone, Copy, Default)]
pub struct Checkpointer;

/// The result of a checkpoint step.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CheckpointProgress {
    /// There is nothing to write, because the checkpoint index equals the applied index.
    Idle,
    /// Rows of customers were written, or removed after a slot move.
    Written {
        /// The number of customers.
        n_customers: usize,
        /// The total size of the head rows that were written.
        size_bytes: usize,
    },
    /// The pass is finished.
    Completed {
        /// The new checkpoint index. Entries up to it may be purged.
        checkpoint: Lsn,
    },
}

/// A checkpoint pass in progress.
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

/// The work that one step does without the replica's lock.
enum Work {
    Idle,
    Customers {
        taken: Vec<Taken>,
        /// Whether small customers stay packed after their write.
        is_crowded: bool,
        /// Updates of `rows_through` and `reach`, which must be written before the customers.
        ahead: Vec<Put>,
        /// The last entry that the customers may reflect.
        rows_through: Lsn,
        torn_through: Lsn,
        /// The progress of the pass, which must be written after the customers.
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
        remove_abandoned_snapshot(replica).map_err(|error| replica.lock().halt(error))?;
        let removed = remove_released_rows(replica);
        if let Some(n_customers) = removed.map_err(|error| replica.lock().halt(error))? {
            return Ok(CheckpointProgress::Written {
                n_customers,
                size_bytes: 0,
            });
        }
        // Read under the writer's lock, because installing a snapshot replaces the rows.
        let (work, rows, horizon) = {
            let mut replica = replica.lock();
            let horizon = replica.timer_horizon_needed();
            (replica.begin_step()?, replica.rows.clone(), horizon)
        };
        let done = match work {
            Work::Idle => return Ok(CheckpointProgress::Idle),
            Work::Customers {
                mut taken,
                is_crowded,
                ahead,
                rows_through,
                torn_through,
                passed,
            } => (rows.start_timer_horizon(horizon))
                .and_then(|()| {
                    let bodies = taken.iter_mut().map(|customer| &mut customer.body);
                    bodies
                        .filter(|body| is_crowded && body.is_small())
                        .for_each(Body::pack);
                    write_customers(&rows, &taken, ahead, passed, torn_through)
                })
                .and_then(|written| {
                    let entries = index_entries(&taken)?;
                    let mut replica = replica.lock();
                    replica.update_index(&entries);
                    replica.settle(&taken, &written, rows_through)
                }),
            Work::WriteCheckpoint(pass) => sync_archive(replica)
                .and_then(|()| write_checkpoint(&rows, &pass))
                .map(|()| replica.lock().complete_checkpoint(*pass)),
        };
        done.map_err(|error| replica.lock().halt(error))
    }

    /// Makes all entries applied so far durable in rows. Returns the checkpoint index, which may
    /// include later entries.
    ///
    /// # Errors
    /// As [`Self::step`].
    pub fn run_to_completion(&self, replica: &SharedReplica) -> Result<Lsn, PartitionError> {
        let target = replica.lock().applied();
        loop {
            // The loop terminates: a pass has finitely many steps, and any new pass starts at or
            // after the target.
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
                is_crowded: self.cache.is_crowded(),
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

    /// Returns the updates of `rows_through` and `reach` that a pass needs before it writes up to
    /// `slot`. The pass started at entry `through`.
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

    fn update_index(&mut self, entries: &[IndexUpdate<'_>]) {
        for of_slot in entries.chunk_by(|(one, _), (next, _)| one.slot == next.slot) {
            self.index
                .update(of_slot[0].0.slot, of_slot.iter().cloned());
        }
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
        self.fit_cache();
        Ok(CheckpointProgress::Written {
            n_customers: taken.len(),
            size_bytes: written.iter().map(|(_, size_bytes)| size_bytes).sum(),
        })
    }

    /// Removes the index rows that readers found stale, unless a head row now refers to them. Needs
    /// the writer's and the replica's lock, because a writer may store an index row before its
    /// head.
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

/// Writes the customers. Returns the new row metadata and the head row's size for each of them.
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
        // A customer with torn rows was made dirty by a replayed entry up to `torn_through`.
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

fn index_entries(taken: &[Taken]) -> Result<Vec<IndexUpdate<'_>>, PartitionError> {
    let mut entries = Vec::with_capacity(taken.len());
    for Taken { place, body, .. } in taken {
        entries.push((place, body.index_entry(&place.customer)?));
    }
    Ok(entries)
}

fn write_checkpoint(rows: &Rows, pass: &Pass) -> Result<(), PartitionError> {
    let mut puts = Vec::new();
    for (key, counts) in &pass.counts {
        puts.extend(rows.write_counts(key, pass.checkpoint.lsn, counts)?);
    }
    // Remove retired counts only after writing the totals that include them.
    for key in &pass.retired {
        puts.extend(rows.remove_counts(key)?);
    }
    rows.put(&puts)?;
    for (key, day) in &pass.series {
        rows.put(&rows.write_day(key, pass.checkpoint.lsn, day)?)?;
    }
    // One flush would be enough if the engine always recovers a prefix of its writes. Do not rely
    // on that here: data is lost if the checkpoint index becomes durable before the rows.
    rows.flush()?;
    rows.put(&rows.write_checkpoint(&pass.checkpoint, &pass.control)?)?;
    rows.flush()
}
