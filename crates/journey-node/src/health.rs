//! The liveness and readiness of the node, with the reasons why it cannot serve.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicI64, AtomicU8, AtomicU32, Ordering};
use std::time::Duration;

use arc_swap::ArcSwap;
use journey_partition::ClockHeld;
use journey_proto::internal::DiskFault;
use journey_proto::v1::Finding;
use journey_types::{NodeId, PartitionId};
use parking_lot::Mutex;
use tokio::sync::watch;

use crate::disk::{DiskLevel, Space};
use crate::followers::Follower;
use crate::job_status::JobStatuses;
use crate::limits::CLOCK_SKEW_MAX;
use crate::node_error::NodeError;
use crate::progress::Stall;

/// The lifecycle phase of the node.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Phase {
    /// The node is opening its data and replaying its log.
    Starting,
    /// The node is serving requests.
    Serving,
    /// A shutdown was requested.
    Draining,
}

/// The latest disk measurement.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct DiskReport {
    /// The severity of the disk usage.
    pub level: DiskLevel,
    /// The measured disk space.
    pub space: Space,
}

/// Nodes that did not respond to a poll.
#[derive(Debug, Default)]
struct Unheard {
    last_time: BTreeSet<NodeId>,
    /// Nodes that missed the last two polls. A single miss may only be a late response.
    twice: BTreeSet<NodeId>,
}

/// A failed health check.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Problem {
    /// The check that it fails.
    pub check: &'static str,
    /// The partition that has the problem, if any.
    pub partition: Option<PartitionId>,
    /// The failure reason.
    pub reason: String,
}

/// The checks, in the order of reports.
const CHECKS: [&str; 4] = ["phase", "partitions", "progress", "disk"];

/// The node's health state. Monitors write it, and health endpoints read it.
#[derive(Debug)]
pub struct Health {
    phase: AtomicU8,
    /// The condition that startup is waiting for.
    awaited: ArcSwap<String>,
    disk: Mutex<DiskReport>,
    is_disk_slow: AtomicBool,
    stalls: ArcSwap<Vec<Stall>>,
    stopped: ArcSwap<Vec<(PartitionId, String)>>,
    /// Followers that lag and make no progress, in groups that this node leads.
    standing_still: ArcSwap<BTreeSet<Follower>>,
    /// Nodes that did not answer this one.
    unheard: Mutex<Unheard>,
    /// Milliseconds that this machine's clock is ahead of the median of the nodes.
    clock_skew_ms: AtomicI64,
    /// A clock jump that holds timers until an operator accepts the new time.
    clock_held: Mutex<Option<ClockHeld>>,
    /// Describes each destination whose effects no worker or connector can take.
    unserved: Mutex<Vec<String>>,
    /// The findings of jobs, by topic.
    findings: Mutex<BTreeMap<&'static str, Vec<Finding>>>,
    /// The wait of the oldest overdue message, by channel and priority.
    message_waits: Mutex<BTreeMap<(String, &'static str), Duration>>,
    /// The number of replicas whose heartbeats this node's cores can serve.
    replicas_max: AtomicU32,
    failure: watch::Receiver<Option<Arc<NodeError>>>,
    serving: watch::Sender<bool>,
    jobs: JobStatuses,
}

impl Health {
    /// The health of a starting node. `failure` reports a fatal error.
    pub fn new(failure: watch::Receiver<Option<Arc<NodeError>>>) -> Self {
        let disk = DiskReport {
            level: DiskLevel::Ok,
            space: Space::default(),
        };
        Self {
            phase: AtomicU8::new(0),
            awaited: ArcSwap::from_pointee("opening the data directory".to_owned()),
            disk: Mutex::new(disk),
            is_disk_slow: AtomicBool::new(false),
            stalls: ArcSwap::default(),
            stopped: ArcSwap::default(),
            standing_still: ArcSwap::default(),
            unheard: Mutex::default(),
            clock_skew_ms: AtomicI64::new(0),
            clock_held: Mutex::default(),
            unserved: Mutex::default(),
            findings: Mutex::default(),
            message_waits: Mutex::default(),
            replicas_max: AtomicU32::new(0),
            failure,
            serving: watch::channel(false).0,
            jobs: JobStatuses::default(),
        }
    }

    /// Replaces the findings about a topic.
    pub fn set_findings(&self, topic: &'static str, findings: Vec<Finding>) {
        self.findings.lock().insert(topic, findings);
    }

    /// The findings of all jobs.
    pub fn findings(&self) -> Vec<Finding> {
        self.findings.lock().values().flatten().cloned().collect()
    }

    /// The wait of the oldest overdue message, by channel and priority.
    pub const fn message_waits(&self) -> &Mutex<BTreeMap<(String, &'static str), Duration>> {
        &self.message_waits
    }

    /// Records the number of replicas whose heartbeats this node's cores can serve.
    pub fn set_replicas_max(&self, n_replicas: usize) {
        let n_replicas = u32::try_from(n_replicas).unwrap_or(u32::MAX);
        self.replicas_max.store(n_replicas, Ordering::Relaxed);
    }

    /// That number, or 0 if it is unknown.
    pub fn replicas_max(&self) -> u32 {
        self.replicas_max.load(Ordering::Relaxed)
    }

    /// The status of the background jobs.
    pub const fn jobs(&self) -> &JobStatuses {
        &self.jobs
    }

    /// Subscribes to the serving status that `grpc.health.v1` reports.
    pub fn serving(&self) -> watch::Receiver<bool> {
        self.serving.subscribe()
    }

    /// Sets the lifecycle phase and updates the serving status.
    pub fn set_phase(&self, phase: Phase) {
        let number = match phase {
            Phase::Starting => 0,
            Phase::Serving => 1,
            Phase::Draining => 2,
        };
        self.phase.store(number, Ordering::Release);
        self.tell();
    }

    /// Records the condition that startup is waiting for.
    pub fn awaits(&self, what: String) {
        if **self.awaited.load() != what {
            self.awaited.store(Arc::new(what));
        }
    }

    fn phase(&self) -> Phase {
        match self.phase.load(Ordering::Acquire) {
            0 => Phase::Starting,
            1 => Phase::Serving,
            _ => Phase::Draining,
        }
    }

    /// Records the disk usage and updates the serving status.
    pub fn set_disk(&self, report: DiskReport) {
        *self.disk.lock() = report;
        self.tell();
    }

    /// The latest disk report.
    pub fn disk(&self) -> DiskReport {
        *self.disk.lock()
    }

    /// Records whether log flushes are too slow, and logs each change.
    pub fn set_disk_slow(&self, is_slow: bool) {
        match (self.is_disk_slow.swap(is_slow, Ordering::Relaxed), is_slow) {
            (false, true) => tracing::warn!("the disk is slow: other nodes take over leadership"),
            (true, false) => tracing::info!("disk latency recovered"),
            (false, false) | (true, true) => {}
        }
    }

    /// The state of the disk that makes this node unfit to lead, if any.
    pub fn disk_fault(&self) -> Option<DiskFault> {
        if self.disk().level >= DiskLevel::High {
            return Some(DiskFault::Full);
        }
        let is_slow = self.is_disk_slow.load(Ordering::Relaxed);
        is_slow.then_some(DiskFault::Slow)
    }

    /// Records the result of a progress check, and logs new and resolved stalls.
    pub fn set_progress(&self, stalls: Vec<Stall>, stopped: Vec<(PartitionId, String)>) {
        let before = self.stalls.swap(Arc::new(stalls));
        let now = self.stalls.load();
        let is_in =
            |stalls: &[Stall], one: &Stall| stalls.iter().any(|stall| stall.subject == one.subject);
        for stall in now.iter().filter(|stall| !is_in(&before, stall)) {
            tracing::error!(subject = stall.subject, reason = stall.reason, "wedged");
        }
        for stall in before.iter().filter(|stall| !is_in(&now, stall)) {
            tracing::info!(subject = stall.subject, "component recovered");
        }
        self.stopped.store(Arc::new(stopped));
        self.tell();
    }

    /// Records this node's clock skew. Logs when the skew exceeds the limit and when it recovers.
    pub fn set_clock_skew(&self, skew_ms: Option<i64>) {
        let skew_ms = skew_ms.unwrap_or(0);
        let before_ms = self.clock_skew_ms.swap(skew_ms, Ordering::Relaxed);
        match (clock_fault(before_ms), clock_fault(skew_ms)) {
            (None, Some(fault)) => {
                tracing::warn!(skew_ms, reason = %fault, "clock is out of sync with most nodes");
            }
            (Some(_), None) => {
                tracing::info!(skew_ms, "clock is back in sync with most nodes")
            }
            (None, None) | (Some(_), Some(_)) => {}
        }
    }

    /// Records the clock jump that partitions report. Logs when timers are held and resumed.
    pub fn set_clock_held(&self, held: Option<ClockHeld>) {
        let before = std::mem::replace(&mut *self.clock_held.lock(), held);
        match (before, held) {
            (None, Some(held)) => tracing::warn!("{}", held_text(held)),
            (Some(before), Some(held)) if before.is_backward() != held.is_backward() => {
                tracing::warn!("{}", held_text(held));
            }
            (Some(_), None) => tracing::info!("timers resumed"),
            (None, None) | (Some(_), Some(_)) => {}
        }
    }

    /// Whether timers are held until an operator accepts the clock.
    pub fn holds_timers(&self) -> bool {
        self.clock_held.lock().is_some()
    }

    /// Records the unserved destinations. They do not affect readiness.
    pub fn set_unserved(&self, descriptions: Vec<String>) {
        *self.unserved.lock() = descriptions;
    }

    /// Describes each destination whose effects no worker or connector can take.
    pub fn unserved(&self) -> Vec<String> {
        self.unserved.lock().clone()
    }

    /// Records the nodes that did not respond to the latest poll of all nodes.
    pub fn set_unheard(&self, now: BTreeSet<NodeId>) {
        let mut unheard = self.unheard.lock();
        unheard.twice = unheard.last_time.intersection(&now).copied().collect();
        unheard.last_time = now;
    }

    /// Nodes that did not answer twice in a row.
    pub fn silent_nodes(&self) -> BTreeSet<NodeId> {
        self.unheard.lock().twice.clone()
    }

    /// The milliseconds by which this node's clock is ahead of the median of all nodes.
    pub fn clock_skew_ms(&self) -> i64 {
        self.clock_skew_ms.load(Ordering::Relaxed)
    }

    /// Records the followers that lag and make no progress.
    pub fn set_standing_still(&self, followers: BTreeSet<Follower>) {
        self.standing_still.store(Arc::new(followers));
    }

    /// Followers that lag and make no progress, in groups that this node leads.
    pub fn standing_still(&self) -> Arc<BTreeSet<Follower>> {
        self.standing_still.load_full()
    }

    /// The number of this node's replicas that have stopped permanently.
    pub fn n_stopped(&self) -> usize {
        self.stopped.load().len()
    }

    /// The number of stalled components.
    pub fn n_wedges(&self) -> usize {
        self.stalls.load().len()
    }

    /// The reasons why the node cannot serve, if any. Serving does not require every replica to be
    /// healthy.
    pub fn problems(&self) -> Vec<Problem> {
        let mut problems = Vec::new();
        let mut add = |check, partition, reason| {
            problems.push(Problem {
                check,
                partition,
                reason,
            })
        };
        match self.phase() {
            Phase::Starting => add(
                "phase",
                None,
                format!("the node is starting: {}", self.awaited.load()),
            ),
            Phase::Draining => add(
                "phase",
                None,
                "the node is draining: a shutdown was requested".to_owned(),
            ),
            Phase::Serving => {}
        }
        if let Some(failure) = &*self.failure.borrow() {
            add(
                "partitions",
                failure.stopped_partition(),
                failure.to_string(),
            );
        }
        for (partition, reason) in self.stopped.load().iter() {
            add("partitions", Some(*partition), reason.clone());
        }
        for stall in self.stalls.load().iter().filter(|it| !it.is_tolerated) {
            add(
                "progress",
                stall.partition,
                format!("{}: {}", stall.subject, stall.reason),
            );
        }
        let disk = self.disk();
        if disk.level == DiskLevel::Critical {
            let free_mib = disk.space.free_bytes >> 20;
            let reason = format!(
                "DISK_LOW: {free_mib} MiB are left, below the critical threshold; writes are blocked until space is freed"
            );
            add("disk", None, reason);
        }
        problems
    }

    /// The stalls that do not affect readiness, because they only wait for a group's leader.
    pub fn tolerated_problems(&self) -> Vec<Problem> {
        let stalls = self.stalls.load();
        let tolerated = stalls.iter().filter(|stall| stall.is_tolerated);
        let problems = tolerated.map(|stall| Problem {
            check: "progress",
            partition: stall.partition,
            reason: format!("{}: {}", stall.subject, stall.reason),
        });
        problems.collect()
    }

    /// Formats the result of each check, followed by details that do not affect readiness.
    pub fn verbose(&self, problems: &[Problem]) -> String {
        let mut text = String::new();
        let mut line = |arguments: std::fmt::Arguments<'_>| {
            text.write_fmt(arguments)
                .expect("writing to a string does not fail");
        };
        for check in CHECKS {
            let mut is_ok = true;
            for problem in problems.iter().filter(|problem| problem.check == check) {
                line(format_args!("[-] {check}: {}\n", problem.reason));
                is_ok = false;
            }
            if is_ok {
                line(format_args!("[+] {check}: ok\n"));
            }
        }
        for problem in self.tolerated_problems() {
            line(format_args!("{}\n", problem.reason));
        }
        let disk = self.disk();
        let (free_mib, level) = (disk.space.free_bytes >> 20, disk.level.word());
        line(format_args!("disk is {level}: {free_mib} MiB are left\n"));
        if self.is_disk_slow.load(Ordering::Relaxed) {
            line(format_args!(
                "disk is slow: log flushes take too long to lead partitions\n"
            ));
        }
        if let Some(fault) = clock_fault(self.clock_skew_ms()) {
            line(format_args!("{fault}\n"));
        }
        if let Some(held) = *self.clock_held.lock() {
            line(format_args!("{}\n", held_text(held)));
        }
        for description in self.unserved() {
            line(format_args!("effects are waiting: {description}\n"));
        }
        for (name, job) in self.jobs.all().iter().filter(|(_, job)| !job.is_healthy()) {
            let n_restarts = job.n_restarts;
            line(format_args!(
                "job {name} panicked recently; restarts: {n_restarts}\n"
            ));
        }
        text
    }

    fn tell(&self) {
        let serves = self.problems().is_empty();
        self.serving.send_if_modified(|serving| {
            let is_new = *serving != serves;
            *serving = serves;
            is_new
        });
    }
}

/// Explains to an operator why timers are held and how to resume them.
fn held_text(held: ClockHeld) -> String {
    let ClockHeld { from, to } = held;
    if held.is_backward() {
        return format!(
            "timers are held: the data is stamped {from}, but this machine's clock shows {to}; `journeyctl node clock accept` would fire all timers up to {from}; see the runbook TimersHeld"
        );
    }
    format!(
        "timers are held: this machine's clock jumped from {from} to {to}, or the node was down for that long; if the time is correct, run `journeyctl node clock accept`"
    )
}

/// Describes the skew if it exceeds `CLOCK_SKEW_MAX` in either direction.
fn clock_fault(skew_ms: i64) -> Option<String> {
    let skew = Duration::from_millis(skew_ms.unsigned_abs());
    let side = if skew_ms > 0 { "ahead of" } else { "behind" };
    (skew > CLOCK_SKEW_MAX).then(|| {
        format!(
            "this machine's clock is {skew:?} {side} most nodes: the cluster uses their time until the clock is corrected"
        )
    })
}

#[cfg(test)]
mod tests;
