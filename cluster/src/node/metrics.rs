//! Collects the node's metrics for one scrape.

mod cluster;
mod journeys;
mod sources;
mod stream;

use std::sync::atomic::Ordering;
use std::time::Duration;

use journey_archive::ArchiveKind;
use journey_customer::kernel::RelayLane;
use journey_delivery::BreakerState;
use journey_node::connectors::Connectors;
use journey_node::disk::DiskLevel;
use journey_node::metric_names::{MICROSECONDS, MetricName, MetricSink as _, PARTITION_METRICS};
use journey_node::restore_hold::RestoreHold;
use journey_partition::{LATENESS_BOUNDS_MS, MAILBOX_DEPTH_BOUNDS, PartitionStatus, ReplicaStats};
use journey_types::{DURATION_BOUNDS_US, HistogramCounts, TimeSpan};
use rustix::time::ClockId;

use super::exposition::{Exposition, as_f64};
use super::observed_node::{ObservedNode, ObserverState};
use crate::files::Ports;
use crate::{files, logging, metric_names as names};

/// Milliseconds per second.
const MILLISECONDS: f64 = 1_000.0;

/// Renders `/metrics`. Uses each partition's last reported status, so it never waits for one.
pub(crate) fn text(observed: &ObserverState) -> String {
    let mut text = Exposition::default();
    process(&mut text, observed);
    connections(&mut text, &observed.ports);
    disk(&mut text, observed);
    for (job, status) in observed.health.jobs().all() {
        text.value(
            &names::JOB_RESTARTS,
            &[("job_name", &job)],
            as_f64(status.n_restarts),
        );
    }
    if let Some(watched) = observed.watched() {
        watched.node.metrics().export(&mut text);
        watched.node.rejected_events().export(&mut text);
        memory(&mut text, &watched);
        runtime(&mut text, &watched, observed);
        partitions(&mut text, &watched);
        relay(&mut text, &watched);
        for ((channel, priority), wait) in &*observed.health.message_waits().lock() {
            let labels = [("channel", channel.as_str()), ("priority", priority)];
            text.value(&names::MESSAGE_WAIT, &labels, wait.as_secs_f64());
        }
        journeys::export(&mut text, &watched);
        consensus(&mut text, &watched, observed);
        cluster::export(&mut text, &watched, observed);
        connectors(&mut text, &watched.node.connectors());
        sources::export(&mut text, watched.node.sources());
        stream::export(&mut text, &watched.node);
        backups(&mut text, &watched);
        let archive_bytes = watched.node.archives().size_bytes(ArchiveKind::Events);
        gauge(&mut text, &names::ARCHIVE_SIZE, archive_bytes);
        for (kind, n) in watched.node.watching.lock().n_changes() {
            text.value(&names::CHANGES, &[("kind", kind)], as_f64(n));
        }
        text.into_text()
    } else {
        text.into_text()
    }
}

fn gauge(text: &mut Exposition, metric: &MetricName, value: u64) {
    text.value(metric, &[], as_f64(value));
}

fn memory(text: &mut Exposition, watched: &ObservedNode) {
    let pool = watched.node.work_budget().memory();
    let usage = pool.usage();
    gauge(text, &names::MEMORY_BUDGET, pool.capacity_bytes() as u64);
    gauge(text, &names::MEMORY_RESERVED, usage.reserved_bytes as u64);
    gauge(text, &names::MEMORY_WAITING, usage.n_waiting as u64);
    gauge(text, &names::MEMORY_REJECTIONS, usage.n_rejected);
}

fn process(text: &mut Exposition, observed: &ObserverState) {
    let labels = [("version", env!("CARGO_PKG_VERSION"))];
    text.value(&names::BUILD_INFO, &labels, 1.0);
    let is_ready = observed.health.problems().is_empty();
    gauge(text, &names::READY, u64::from(is_ready));
    let skew = Duration::from_millis(observed.health.clock_skew_ms().unsigned_abs());
    let side = if observed.health.clock_skew_ms() < 0 {
        -1.0
    } else {
        1.0
    };
    text.value(&names::CLOCK_SKEW, &[], side * skew.as_secs_f64());
    if let Some(tls) = &observed.ports.tls {
        let expires_at_s = u64::try_from(tls.expires_at_s()).unwrap_or(0);
        gauge(text, &names::CERTIFICATE_EXPIRY, expires_at_s);
    }
    if let Some(limit_bytes) = observed.memory_limit_bytes {
        gauge(text, &names::MEMORY_LIMIT, limit_bytes);
    }
    let cpu = rustix::time::clock_gettime(ClockId::ProcessCPUTime);
    let cpu = Duration::try_from(cpu).unwrap_or_default();
    text.value(&names::CPU_SECONDS, &[], cpu.as_secs_f64());
    let started_ms = observed.started.unix_ms().unsigned_abs();
    text.value(
        &names::START_TIME,
        &[],
        Duration::from_millis(started_ms).as_secs_f64(),
    );
    if let Some(bytes) = crate::memory::resident_bytes() {
        gauge(text, &names::RESIDENT_MEMORY, bytes);
    }
    gauge(text, &names::MAX_FILES, files::limit());
    if let Some(n_open) = files::n_open() {
        gauge(text, &names::OPEN_FILES, n_open);
    }
    let n_lost = logging::n_lines_lost();
    gauge(text, &names::LOG_LINES_LOST, n_lost);
    if let Some(n_lost) = logging::n_spans_lost() {
        gauge(text, &names::SPANS_LOST, n_lost);
    }
}

fn connections(text: &mut Exposition, ports: &Ports) {
    for connections in ports.all() {
        let port = ("port", connections.port());
        let metrics = connections.metrics();
        text.value(&names::CONNECTIONS, &[port], as_f64(metrics.n_open as u64));
        text.value(
            &names::CONNECTIONS_MAX,
            &[port],
            as_f64(metrics.n_max as u64),
        );
        let closed = [
            ("idle", metrics.n_closed_idle),
            ("refused", metrics.n_refused),
        ];
        for (reason, n) in closed {
            let labels = [port, ("reason", reason)];
            text.value(&names::CONNECTIONS_CLOSED, &labels, as_f64(n));
        }
    }
}

fn backups(text: &mut Exposition, watched: &ObservedNode) {
    let metrics = watched.shared.backups.metrics().now();
    let began_at = watched.shared.backups.last_success();
    let began_at_ms = began_at.map_or(0, |at| at.unix_ms().unsigned_abs());
    let seconds = |ms: u64| as_f64(ms) / MILLISECONDS;
    text.value(&names::BACKUP_LAST_SUCCESS, &[], seconds(began_at_ms));
    text.value(
        &names::BACKUP_DURATION,
        &[],
        seconds(metrics.last_duration_ms),
    );
    gauge(text, &names::BACKUP_SIZE, metrics.last_size_bytes);
    gauge(text, &names::BACKUP_FAILURES, metrics.n_failures);
    let lag = watched.shared.backups.restore_log_lag();
    gauge(text, &names::RESTORE_LOG_BEHIND, lag.as_secs());
    let is_held = RestoreHold::is_active(&watched.metadata.current());
    gauge(text, &names::RESTORE_HELD, u64::from(is_held));
}

fn runtime(text: &mut Exposition, watched: &ObservedNode, observed: &ObserverState) {
    let delay = observed.runtime_delay_us.counts();
    text.histogram(&names::RUNTIME_DELAY, &[], &delay, MICROSECONDS);
    let runtime = watched.runtime.metrics();
    let n_workers = runtime.num_workers();
    let busy = (0..n_workers).map(|worker| runtime.worker_total_busy_duration(worker));
    let busy: Duration = busy.sum();
    text.value(&names::RUNTIME_BUSY, &[], busy.as_secs_f64());
    gauge(text, &names::RUNTIME_WORKERS, n_workers as u64);
}

fn disk(text: &mut Exposition, observed: &ObserverState) {
    let report = observed.health.disk();
    let space = report.space;
    let trees = [
        ("log", space.log_bytes),
        ("other", space.other_bytes),
        ("state", space.state_bytes),
    ];
    for (tree, bytes) in trees {
        text.value(&names::DISK_BYTES, &[("tree", tree)], as_f64(bytes));
    }
    gauge(text, &names::DISK_FREE, space.free_bytes);
    for level in DiskLevel::ALL {
        let is_it = u64::from(level == report.level);
        text.value(
            &names::DISK_STATE,
            &[("state", level.word())],
            as_f64(is_it),
        );
    }
}

fn relay(text: &mut Exposition, watched: &ObservedNode) {
    for (lane, name) in [
        (RelayLane::Restrictions, "restrictions"),
        (RelayLane::Identities, "identities"),
        (RelayLane::Lookups, "lookups"),
    ] {
        let n_senders = watched.node.relay_backlog(lane) as u64;
        text.value(&names::RELAY_BACKLOG, &[("lane", name)], as_f64(n_senders));
    }
}

fn partitions(text: &mut Exposition, watched: &ObservedNode) {
    for ((metric, labels, _), n) in PARTITION_METRICS.iter().zip(watched.partitions.metrics()) {
        text.value(metric, labels, as_f64(n));
    }
    let statuses = watched.statuses();
    let sum = |read: fn(&PartitionStatus) -> usize| -> u64 {
        statuses.iter().map(|status| read(status) as u64).sum()
    };
    gauge(text, &names::ACTORS_RESIDENT, sum(|status| status.n_hosted));
    gauge(
        text,
        &names::MAILBOX_COMMANDS,
        sum(|status| status.n_mailed),
    );
    let n_parked = statuses.iter().map(|status| status.n_parked).sum();
    gauge(text, &names::PARKED, n_parked);
    gauge(
        text,
        &names::TIMERS_ARMED,
        sum(|status| status.n_timers_in_memory),
    );
    timers(text, &statuses);
    mailboxes(text, &statuses);
    gauge(
        text,
        &names::EFFECTS_OFFERED,
        sum(|status| status.n_effects_offered),
    );
    // A worker stream subscribes to every partition.
    let n_workers = statuses.iter().map(|status| status.n_workers as u64).max();
    gauge(text, &names::WORKERS, n_workers.unwrap_or(0));
    let replicas = watched.replicas();
    let sum = |read: fn(&ReplicaStats) -> u64| -> u64 { replicas.iter().map(read).sum() };
    gauge(text, &names::CUSTOMERS, sum(|stats| stats.n_customers));
    gauge(
        text,
        &names::DIRTY_CUSTOMERS,
        sum(|stats| stats.n_dirty as u64),
    );
    let unwritten = sum(|stats| stats.dirty_size_bytes as u64);
    gauge(text, &names::UNWRITTEN_CUSTOMERS, unwritten);
    let resident_max = sum(|stats| stats.size_bytes_max as u64);
    gauge(text, &names::RESIDENT_CUSTOMERS_MAX, resident_max);
    let resident = sum(|stats| {
        (stats.dirty_size_bytes + stats.clean_size_bytes + stats.index_size_bytes) as u64
    });
    gauge(text, &names::RESIDENT_CUSTOMERS, resident);
    let locals = watched.partitions.all();
    let mut activations = HistogramCounts::new(DURATION_BOUNDS_US);
    for local in locals.values() {
        activations.add(&local.handle.activation_us());
    }
    text.histogram(&names::ACTIVATION_DURATION, &[], &activations, MICROSECONDS);
    let admissions: Vec<_> = locals.values().map(|it| it.handle.admission()).collect();
    let n_waiting = admissions.iter().map(|it| it.n_waiting as u64).sum();
    gauge(text, &names::INFLIGHT, n_waiting);
    let n_waiting_max = admissions.iter().map(|it| it.n_waiting_max as u64).sum();
    gauge(text, &names::INFLIGHT_LIMIT, n_waiting_max);
    let n_failures = locals.values().map(|local| local.handle.n_failures()).sum();
    gauge(text, &names::ACTOR_PANICS, n_failures);
}

/// Exports the delay of fired timers and the age of overdue timers.
fn timers(text: &mut Exposition, statuses: &[PartitionStatus]) {
    let mut late = HistogramCounts::new(LATENESS_BOUNDS_MS);
    let mut overdue = HistogramCounts::new(LATENESS_BOUNDS_MS);
    for status in statuses {
        late.add(&status.counters.of_facts.timer_lateness);
        overdue.add(&status.timers_overdue);
    }
    text.histogram(&names::TIMER_LATENESS, &[], &late, MILLISECONDS);
    for (bound, n) in overdue.buckets() {
        let bound = bound.map(|ms| TimeSpan::from_ms(ms.cast_signed()));
        let bucket = bound.map_or_else(|| "longer".to_owned(), |span| span.to_string());
        text.value(&names::TIMERS_OVERDUE, &[("bucket", &bucket)], as_f64(n));
    }
}

fn mailboxes(text: &mut Exposition, statuses: &[PartitionStatus]) {
    let mut depth = HistogramCounts::new(MAILBOX_DEPTH_BOUNDS);
    for status in statuses {
        depth.add(&status.mailbox_depth);
    }
    text.histogram(&names::MAILBOX_DEPTH, &[], &depth, 1.0);
}

fn connectors(text: &mut Exposition, connectors: &Connectors) {
    for status in connectors.values().map(|it| it.status.read()) {
        let name = ("connector", status.name.as_str());
        let mut one = |metric, n| text.value(metric, &[name], as_f64(n));
        one(&names::CONNECTOR_INFLIGHT, u64::from(status.n_in_flight));
        one(&names::CONNECTOR_CREDIT, u64::from(status.n_credit));
        one(&names::CONNECTOR_BREAKER_OPENED, status.n_breaker_opened);
        one(&names::CONNECTOR_LATE, status.n_late);
        one(&names::CONNECTOR_UNSETTLED, status.n_unsettled);
        let states = [
            (BreakerState::Closed, "closed"),
            (BreakerState::HalfOpen, "half-open"),
            (BreakerState::Open, "open"),
        ];
        for (state, word) in states {
            let is_it = u64::from(status.breaker == state);
            let labels = [name, ("state", word)];
            text.value(&names::CONNECTOR_BREAKER, &labels, as_f64(is_it));
        }
        for (class, n) in &status.n_attempts {
            let labels = [name, ("class", class.name())];
            text.value(&names::CONNECTOR_ATTEMPTS, &labels, as_f64(*n));
        }
    }
}

fn consensus(text: &mut Exposition, watched: &ObservedNode, observed: &ObserverState) {
    let (mut n_led, mut n_voting, mut n_leaderless, mut lag_max) = (0, 0, 0, 0);
    let (mut commit_lag_max, layout) = (0, watched.node.layout());
    let metadata = watched.metadata.group();
    let mut log_bytes = metadata.metrics().log_bytes;
    for local in watched.partitions.all().values() {
        let leadership = local.group.leadership().borrow().clone();
        n_led += u64::from(leadership.is_leader);
        let own = local.group.replica();
        let membership = local.group.membership();
        n_voting += u64::from(membership.settled_voters.contains(&own));
        let voters = membership.voters.iter();
        let lags = voters.filter_map(|it| local.group.lag_of(*it));
        commit_lag_max = lags.max().unwrap_or(0).max(commit_lag_max);
        n_leaderless += u64::from(leadership.leader.is_none() && !layout.is_empty(local.id()));
        let metrics = local.group.metrics();
        log_bytes += metrics.log_bytes;
        lag_max = lag_max.max(metrics.last_index.saturating_sub(metrics.applied_index));
    }
    gauge(text, &names::LEADER_PARTITIONS, n_led);
    gauge(text, &names::VOTING_REPLICAS, n_voting);
    let voters = metadata.membership().settled_voters;
    let votes = u64::from(voters.contains(&metadata.replica()));
    gauge(text, &names::METADATA_VOTERS, votes);
    gauge(text, &names::LEADERLESS_PARTITIONS, n_leaderless);
    gauge(
        text,
        &names::STALLED_PARTITIONS,
        observed.health.n_wedges() as u64,
    );
    let n_stopped = observed.health.n_stopped() as u64;
    gauge(text, &names::STOPPED_REPLICAS, n_stopped);
    let is_held = u64::from(observed.health.holds_timers());
    gauge(text, &names::TIMERS_HELD, is_held);
    let n_changes = observed.leader_changes.n_partitions.load(Ordering::Relaxed);
    gauge(text, &names::LEADER_CHANGES, n_changes);
    gauge(text, &names::APPLY_LAG, lag_max);
    gauge(text, &names::COMMIT_LAG, commit_lag_max);
    gauge(text, &names::LOG_BYTES, log_bytes);
    let proposals = watched.proposal_us.counts();
    text.histogram(&names::PROPOSAL_DURATION, &[], &proposals, MICROSECONDS);
    let written = &watched.shared.checkpointing;
    text.value(&names::SNAPSHOT_AGE, &[], written.age().as_secs_f64());
    let rounds = written.round_us.counts();
    text.histogram(&names::SNAPSHOT_DURATION, &[], &rounds, MICROSECONDS);
    let log = watched.log.metrics();
    text.histogram(&names::FLUSH_DURATION, &[], &log.flush_us, MICROSECONDS);
    text.histogram(&names::BATCH_ENTRIES, &[], &log.batch_writes, 1.0);
}

#[cfg(test)]
mod tests;
