//! The liveness phase: the faults stop, and time runs until the cluster has nothing left to do.

use journey_customer::kernel::Command;
use journey_partition::Input;
use journey_types::{TimeSpan, Timestamp};

use super::Run;
use crate::catalog::DISTANT_JOURNEY;
use crate::partition::Partition;
use crate::population;
use crate::traffic::Traffic;

/// Maximum rounds for the cluster to drain: far more than the timers that a run can leave, but few
/// enough to detect a busy loop.
const HEAL_ROUNDS_MAX: u32 = 20_000;
/// The clock jump toward a distant timer. An idle leader wakes every hour, so waiting would be
/// slow. Several jumps are needed, and the timer index has work between them.
const IDLE_JUMP: TimeSpan = TimeSpan::from_days(5);
/// The clocks jump only if no timer is due within this time, so that near timers fire on time.
const IDLE_AHEAD_MIN: TimeSpan = TimeSpan::from_hours(12);

impl Run<'_> {
    pub(super) fn heal(&mut self) {
        self.operator.resume_all(&self.world);
        for partition in &mut self.world.partitions {
            while partition.journal.land_stray() {}
        }
        let mut has_replayed = false;
        for _ in 0..HEAL_ROUNDS_MAX {
            let (has_progress, is_heard) = self.heal_round();
            let is_resized = !self.world.layout.is_resizing;
            if is_resized && !std::mem::replace(&mut has_replayed, true) {
                self.source.replay(&mut self.world);
                continue;
            }
            if has_progress {
                continue;
            }
            let is_settled = is_heard && is_resized;
            // `is_drained` reads all timers, which would remove the timer horizon.
            if self.world.partitions.iter().any(has_distant_timer) {
                if is_settled && self.jump_if_idle() {
                    continue;
                }
            } else if is_settled && self.world.partitions.iter().all(is_drained) {
                return self
                    .world
                    .partitions
                    .iter_mut()
                    .for_each(Partition::finish_jobs);
            }
            let wakes = self
                .world
                .partitions
                .iter()
                .filter_map(Partition::until_wake);
            let Some(span) = wakes.min() else {
                break;
            };
            self.world.pass(span);
        }
        panic!("not drained after the faults ended:\n{}", self.backlog());
    }

    /// Runs the timer index and sets the clocks ahead, unless a partition has work soon. Returns
    /// whether the clocks have jumped.
    fn jump_if_idle(&mut self) -> bool {
        let is_idle = |it: &Partition| is_idle_until(it, it.now.plus(IDLE_AHEAD_MIN));
        if !self.world.partitions.iter().all(is_idle) {
            return false;
        }
        for partition in &mut self.world.partitions {
            partition.index_timers(&mut self.rng);
        }
        self.world.set_clocks(IDLE_JUMP);
        true
    }

    /// Accepts a clock that has jumped and releases parked customers, as an operator would.
    pub(super) fn repair(&mut self) {
        let mut has_parked = false;
        for partition in &mut self.world.partitions {
            let status = partition.core.status(partition.now);
            if status.clock_held.is_some() {
                partition.count_fault("clock held");
                partition.give(Input::AcceptClock);
            }
            has_parked |= status.n_parked > 0;
        }
        if has_parked {
            self.world.count("parked");
            for customer in population::identifiers(self.options) {
                self.world.submit([(customer, Command::Release)]);
            }
        }
    }

    /// Commits and applies the pending proposals of a partition.
    pub(super) fn commit_all(&mut self, idx: usize) {
        while let Some(pending) = self.world.partitions[idx].journal.pending.pop_front() {
            let fate = pending.fate;
            self.deal(idx, pending, fate);
        }
        let partition = &mut self.world.partitions[idx];
        partition.journal.sync();
        partition.apply_all();
        partition.report_late_one();
        while partition.confirm(true) {}
    }

    /// Does the work that is possible without letting time pass. Returns whether there may be more,
    /// and whether the ordered producers have all their answers.
    fn heal_round(&mut self) -> (bool, bool) {
        self.world.routes = self.world.layout.clone();
        self.repair();
        let mut is_heard = true;
        for idx in 0..self.world.partitions.len() {
            self.world.partitions[idx].offer(&self.operator.catalog);
            self.world.count_partitions(idx);
            self.settle(idx);
            is_heard &= self.producers.drain(idx, &mut self.world);
        }
        let has_moved = self.resizer.drain(&mut self.world);
        let has_relayed = self.relay.flush(&mut self.world);
        let revision = self.operator.catalog.revision;
        self.operator.retire_step(&mut self.world);
        let has_published = self.operator.catalog.revision != revision;
        let has_proposals = self.world.partitions.iter().any(has_proposals);
        let has_progress = has_moved || has_relayed || has_published || has_proposals;
        (has_progress, is_heard)
    }

    /// Commits and delivers until the partition waits for time or for another partition.
    fn settle(&mut self, idx: usize) {
        loop {
            self.commit_all(idx);
            if let Some(dispatch) = self.world.partitions[idx].at_worker.pop_front() {
                self.world.submit([Traffic::sent(&dispatch)]);
                self.world.partitions[idx].add_credit(dispatch.worker);
            } else if !has_proposals(&self.world.partitions[idx]) {
                return;
            }
        }
    }

    fn backlog(&self) -> String {
        let partitions = self.world.partitions.iter().filter(|it| !is_drained(it));
        let mut lines: Vec<String> = partitions
            .map(|it| {
                format!(
                    "partition {}, wake {:?}: {:?}",
                    it.id,
                    it.wake_at,
                    it.core.status(it.now)
                )
            })
            .collect();
        for (_, state) in self.world.states() {
            let (wake, outgoing) = (state.next_wake_at(), state.identity.outgoing.len());
            if wake.is_some() || !state.outbox.is_empty() {
                lines.push(format!(
                    "{}: wake {wake:?}, {} effects, {outgoing} cross-partition messages, link {:?}",
                    state.key,
                    state.outbox.len(),
                    state.identity.link
                ));
            }
        }
        lines.push(format!("{:?}", self.world.layout));
        lines.join("\n")
    }
}

fn has_proposals(partition: &Partition) -> bool {
    !partition.journal.pending.is_empty() || partition.journal.has_unapplied()
}

fn has_distant_timer(partition: &Partition) -> bool {
    let replica = partition.replica.lock();
    let mut versions = replica.counts().iter();
    versions
        .any(|((journey, _), counts)| journey.as_str() == DISTANT_JOURNEY && counts.active() > 0)
}

/// Whether the partition has no request, timer, effect or sweep left.
fn is_drained(partition: &Partition) -> bool {
    is_idle_until(partition, Timestamp::MAX)
}

/// Like [`is_drained`], but ignores timers after `until`.
fn is_idle_until(partition: &Partition, until: Timestamp) -> bool {
    const READABLE: &str = "the rows of a replica are readable";
    if !partition.is_idle() {
        return false;
    }
    let timers = partition.replica.lock().timers_due(None, until, 1);
    let effects = partition.replica.lock().open_effects(None, 1);
    let replica = partition.replica.lock();
    let (control, catalog) = (replica.control(), &partition.catalog);
    timers.expect(READABLE).is_empty()
        && effects.expect(READABLE).is_empty()
        && control.catalog_revision == catalog.revision
        && control.n_sweeps >= catalog.n_sweeps()
}
