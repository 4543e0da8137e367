//! Looks at the node from a thread of its own, so that nothing that hangs elsewhere hangs what
//! tells of it: disk, progress, and the answers over HTTP.

use std::net::{SocketAddr, TcpListener};
use std::sync::atomic::Ordering;
use std::sync::{Arc, OnceLock};
use std::thread::JoinHandle;

use arc_swap::ArcSwapOption;
use journey_consensus::{GroupHandle, LogStorage};
use journey_console::Console;
use journey_http::HttpServer;
use journey_jobs::checkpointing::CheckpointingActivity;
use journey_node::clock::{SystemClock, monotonic_now};
use journey_node::disk::DiskLevel;
use journey_node::followers;
use journey_node::followers::FollowerWatch;
use journey_node::health::{DiskReport, Health};
use journey_node::job::{Job, JobSpec, Next, RESTART_QUICKLY, StopStage};
use journey_node::local_partitions::LocalPartition;
use journey_node::node_error::NodeError;
use journey_node::probe::PartitionProbe;
use journey_node::progress::{CHECKPOINT_STANDSTILL_MAX, ProgressWatch, STANDSTILL_MAX, Sample};
use journey_node::slow_disk::{Flushes, SlowDiskWatch};
use journey_node::supervisor::Supervisor;
use journey_partition::{Clock as _, Intake, PartitionHandle, Role};
use journey_types::{DURATION_BOUNDS_US, Histogram};
use tokio::runtime::Handle;
use tokio::sync::oneshot;
use tokio_util::sync::CancellationToken;

use super::diagnostics::OwnDiagnostics;
use super::disk::{DirectoryProbe, LOOK_INTERVAL, Watermarks};
use super::http;
use super::leader_watch::{LeaderChanges, LeaderWatch};
use super::observed_node::{ObservedNode, ObserverState};
use crate::config::Config;
use crate::files::Ports;

/// The thread. Dropping it ends it.
#[derive(Debug)]
pub(crate) struct Observer {
    shared: Arc<ObserverState>,
    address: Option<SocketAddr>,
    stop: Option<oneshot::Sender<()>>,
    thread: Option<JoinHandle<()>>,
}

impl Observer {
    /// Starts the thread; before the node runs it answers that it is starting.
    pub(crate) fn spawn(
        config: &Config,
        health: Arc<Health>,
        ports: Ports,
        jobs: &Supervisor,
        tracking: &HttpServer,
    ) -> Result<Self, NodeError> {
        let listener = config.http_listen.address().map(http::bind).transpose()?;
        let address = listener.as_ref().map(TcpListener::local_addr).transpose();
        let address = address.map_err(NodeError::LocalAddress)?;
        let shared = Arc::new(ObserverState {
            health,
            ports,
            watched: ArcSwapOption::empty(),
            started: SystemClock.now(),
            leader_changes: LeaderChanges::default(),
            runtime_delay_us: Arc::new(Histogram::new(DURATION_BOUNDS_US)),
            console: OnceLock::new(),
            tracking: tracking.console_routes(),
        });
        let rounds = Rounds {
            observed: Arc::clone(&shared),
            probe: DirectoryProbe::new(&config.data_dir, &config.disk),
            watermarks: Watermarks::new(&config.disk),
            level: DiskLevel::Ok,
            slow_disk: SlowDiskWatch::default(),
            progress: ProgressWatch::default(),
            followers: FollowerWatch::default(),
            leaders: LeaderWatch::default(),
            n_looks: 0,
        };
        let runtime = tokio::runtime::Builder::new_current_thread()
            .enable_all()
            .build()
            .map_err(|error| NodeError::Task(format!("the observer's runtime: {error}")))?;
        jobs.spawn_on(runtime.handle().clone(), rounds);
        let (stop, stopped) = oneshot::channel::<()>();
        let served = Arc::clone(&shared);
        let thread = std::thread::Builder::new()
            .name("observer".to_owned())
            .spawn(move || {
                runtime.block_on(async move {
                    tokio::select! {
                        biased;
                        _ = stopped => {}
                        () = http::serve(listener, served) => {}

                    }
                });
            })
            .map_err(|error| NodeError::Task(format!("the observer's thread: {error}")))?;
        Ok(Self {
            shared,
            address,
            stop: Some(stop),
            thread: Some(thread),
        })
    }

    /// Where health and metrics are answered.
    pub(crate) const fn address(&self) -> Option<SocketAddr> {
        self.address
    }

    /// What the node tells of itself over its API.
    pub(crate) fn diagnostics(&self, config: &Config) -> OwnDiagnostics {
        OwnDiagnostics::new(&self.shared, config)
    }

    /// From now on the console is shown.
    pub(crate) fn show(&self, console: &Console) {
        self.shared.console.get_or_init(|| console.router());
    }

    /// From now on these parts are looked at.
    pub(crate) fn watch(&self, watched: ObservedNode) {
        self.shared.watched.store(Some(Arc::new(watched)));
    }

    /// Looks no more at parts that are being stopped.
    pub(crate) fn watch_nothing(&self) {
        self.shared.watched.store(None);
    }
}

impl Drop for Observer {
    fn drop(&mut self) {
        drop(self.stop.take());
        if let Some(thread) = self.thread.take()
            && thread.join().is_err()
        {
            tracing::error!("observer panicked");
        }
    }
}

/// Checks disk space, progress and leaders periodically, and updates the health.
#[derive(Clone)]
struct Rounds {
    observed: Arc<ObserverState>,
    probe: DirectoryProbe,
    watermarks: Watermarks,
    level: DiskLevel,
    slow_disk: SlowDiskWatch,
    progress: ProgressWatch,
    followers: FollowerWatch,
    leaders: LeaderWatch,
    n_looks: u64,
}

/// Every fourth check is thorough, which is one every two seconds.
const CHECKS_PER_THOROUGH_CHECK: u64 = 4;

impl Job for Rounds {
    fn spec(&self) -> JobSpec {
        JobSpec {
            stop_stage: StopStage::Last,
            restart: RESTART_QUICKLY,
            ..JobSpec::new("health-check")
        }
    }

    async fn step(&mut self, _: &CancellationToken) -> Next {
        let watched = self.observed.watched();
        self.look_at_disk(watched.as_deref());
        if let Some(watched) = watched {
            self.check_flushes(&watched.log);
            self.look_at_progress(&watched);
            self.look_at_leaders(&watched);
            measure_delay(&watched.runtime, &self.observed.runtime_delay_us);
        }
        Next::After(LOOK_INTERVAL)
    }
}

impl Rounds {
    fn look_at_disk(&mut self, watched: Option<&ObservedNode>) {
        let space = match self.probe.measure() {
            Ok(space) => space,
            // The directory is made when the node starts; a disk that cannot be measured says so by
            // its writes.
            Err(error) => {
                tracing::debug!(%error, "failed to measure disk space");
                return;
            }
        };
        let level = self.watermarks.level(self.level, &space);
        if level != self.level {
            tell_level(level, space.free_bytes);
            self.level = level;
        }
        let partitions = watched.map(|watched| watched.partitions.all());
        for local in partitions.iter().flat_map(|all| all.values()) {
            if local.handle.intake() != level.intake() {
                local.handle.set_intake(level.intake());
            }
        }
        self.observed.health.set_disk(DiskReport { level, space });
    }

    fn check_flushes(&mut self, log: &LogStorage) {
        let metrics = log.metrics();
        let flushes = Flushes {
            n_completed: metrics.flush_us.n(),
            total_us: metrics.flush_us.sum(),
            is_flushing: metrics.n_flushes_begun > metrics.n_flushes,
        };
        let is_slow = self.slow_disk.check(monotonic_now(), flushes);
        self.observed.health.set_disk_slow(is_slow);
    }

    fn look_at_progress(&mut self, watched: &ObservedNode) {
        let is_thorough = self.n_looks.is_multiple_of(CHECKS_PER_THOROUGH_CHECK);
        self.n_looks += 1;
        let mut samples = vec![
            log_sample(&watched.log),
            checkpointing_sample(&watched.shared.checkpointing),
        ];
        let mut stopped = Vec::new();
        let mut clock_held = None;
        for local in watched.partitions.all().values() {
            let name = format!("partition {}", local.id());
            let status = local.probe.latest();
            clock_held = clock_held.or(status.and_then(|status| status.clock_held));
            ask(local, is_thorough);
            if is_thorough {
                measure_backlog(local, watched);
            }
            let n_earlier = samples.len();
            samples.extend(group_samples(&name, &local.group));
            samples.extend(actor_samples(&name, &local.handle, &local.probe));
            for sample in &mut samples[n_earlier..] {
                sample.partition = Some(local.id());
            }
            if let Some(reason) = local.handle.stopped_if_free() {
                // Nodes of version 0.2.0 parse the start of this text during a rolling upgrade.
                stopped.push((local.id(), format!("{name} stopped: {reason}")));
            }
        }
        let metadata = watched.metadata.group();
        samples.extend(group_samples("the metadata group", metadata));
        let partitions = watched.partitions.all();
        let led = partitions.values().map(|local| &local.group);
        let behind = led.chain([metadata]).flat_map(followers::behind);
        let still = self.followers.look(monotonic_now(), behind);
        self.observed.health.set_standing_still(still);
        let stalls = self.progress.look(monotonic_now(), samples);
        self.observed.health.set_progress(stalls, stopped);
        self.observed.health.set_clock_held(clock_held);
    }

    fn look_at_leaders(&mut self, watched: &ObservedNode) {
        let partitions = watched.partitions.all();
        let groups = partitions.values().map(|local| &local.group);
        for group in groups.chain([watched.metadata.group()]) {
            let leader = group.leadership().borrow().leader;
            let changes = &self.observed.leader_changes;
            self.leaders.look(group.group(), leader, changes);
        }
    }
}

/// Notes how long a task that is ready waits until the node's runtime has a worker for it.
fn measure_delay(runtime: &Handle, delay_us: &Arc<Histogram>) {
    let (begun, delay_us) = (monotonic_now(), Arc::clone(delay_us));
    runtime.spawn(async move {
        let waited = monotonic_now() - begun;
        delay_us.record(u64::try_from(waited.as_micros()).unwrap_or(u64::MAX));
    });
}

fn tell_level(level: DiskLevel, free_bytes: u64) {
    let free_mib = free_bytes >> 20;
    match level {
        DiskLevel::Ok => tracing::info!(free_mib, "disk space recovered"),
        DiskLevel::Low => {
            tracing::warn!(free_mib, "the disk is low on space: purging logs earlier")
        }
        DiskLevel::High => tracing::error!(
            free_mib,
            "disk is nearly full: rejecting new events and publishes"
        ),
        DiskLevel::Critical => tracing::error!(
            free_mib,
            "disk is critically full: writing only checkpoints"
        ),
    }
}

/// Asks a partition for its status, unless an earlier question is still open; a thorough look also
/// for what costs more.
fn ask(local: &Arc<LocalPartition>, is_thorough: bool) {
    if let Some(stats) = local.handle.replica_stats_if_free() {
        local.probe.set_replica(stats);
    }
    if is_thorough && let Some(instances) = local.handle.instances_if_free() {
        local.probe.set_instances(instances);
    }
    if local.probe.begin() {
        return;
    }
    let local = Arc::clone(local);
    tokio::spawn(async move {
        let status = local.handle.status().await.ok();
        let has_letters = status
            .as_ref()
            .is_some_and(|status| status.dead_letters.n > 0);
        if has_letters && is_thorough {
            look_at_dead_letters(Arc::clone(&local)).await;
        } else if !has_letters {
            local.probe.set_oldest_dead_letter(None);
        }
        local.probe.end(status);
    });
}

/// Starts a sample of the backlog on another thread, because this one must not wait for a disk.
fn measure_backlog(local: &Arc<LocalPartition>, watched: &ObservedNode) {
    local.probe.backlog.count_messages(&local.replica);
    if !local.group.leadership().borrow().is_leader {
        local.probe.backlog.clear_ready();
        return;
    }
    let (local, catalog, now) = (
        Arc::clone(local),
        watched.node.catalog(),
        watched.node.now(),
    );
    tokio::task::spawn_blocking(move || {
        // A failing disk stops the partition, which reports it.
        if let Err(error) = local.probe.backlog.sample(&local.handle, &catalog, now) {
            tracing::debug!(%error, "failed to sample the backlog");
        }
    });
}

/// Finds the oldest dead letter. It reads rows, and this thread must not wait for a disk.
async fn look_at_dead_letters(local: Arc<LocalPartition>) {
    let found = tokio::task::spawn_blocking(move || {
        match local.handle.oldest_dead_letter() {
            Ok(since) => local.probe.set_oldest_dead_letter(since),
            // A failing disk stops the partition, which says so.
            Err(error) => tracing::debug!(%error, "failed to find the oldest dead letter"),
        }
    });
    if let Err(error) = found.await {
        tracing::error!("looking for the oldest dead letter failed");
        tracing::debug!(%error, "looking for the oldest dead letter failed");
    }
}

fn sample(subject: String, position: u64, has_work: bool, reason: String) -> Sample {
    Sample {
        subject,
        partition: None,
        position,
        has_work,
        reason,
        standstill_max: STANDSTILL_MAX,
    }
}

fn log_sample(log: &LogStorage) -> Sample {
    let metrics = log.metrics();
    let has_work = metrics.n_flushes_begun > metrics.n_flushes;
    let reason = "a log flush is not completing".to_owned();
    sample(
        "log: flushing".to_owned(),
        metrics.n_flushes,
        has_work,
        reason,
    )
}

fn checkpointing_sample(checkpointing: &CheckpointingActivity) -> Sample {
    let n_steps = checkpointing.n_steps.load(Ordering::Acquire);
    let is_busy = checkpointing.is_busy.load(Ordering::Acquire);
    let reason = "a checkpoint step is not completing".to_owned();
    Sample {
        standstill_max: CHECKPOINT_STANDSTILL_MAX,
        ..sample("checkpoints".to_owned(), n_steps, is_busy, reason)
    }
}

fn group_samples(name: &str, group: &GroupHandle) -> [Sample; 3] {
    let metrics = group.metrics();
    let (last, durable, applied) = (
        metrics.last_index,
        metrics.durable_index,
        metrics.applied_index,
    );
    let leadership = group.leadership().borrow().clone();
    let has_leader = leadership.leader.is_some() || leadership.stopped.is_some();
    [
        sample(
            format!("{name}: log"),
            durable,
            last > durable,
            format!("its log is durable up to entry {durable} but ends at {last}"),
        ),
        sample(
            format!("{name}: applying"),
            applied,
            durable > applied,
            format!("entry {applied} is the last applied and its log has {durable}"),
        ),
        sample(
            format!("{name}: leader"),
            metrics.term,
            !has_leader,
            group.lacks().map_or_else(
                || "it has no leader".to_owned(),
                |reason| reason.to_string(),
            ),
        ),
    ]
}

fn actor_samples(name: &str, partition: &PartitionHandle, probe: &PartitionProbe) -> Vec<Sample> {
    let mut samples = vec![sample(
        format!("{name}: actor"),
        partition.n_handled(),
        probe.is_asked(),
        "its actor does not answer".to_owned(),
    )];
    let Some(status) = probe.latest() else {
        return samples;
    };
    // Without a session while nothing may be written: the disk is the reason, and is told as such.
    if partition.intake() == Intake::Nothing {
        return samples;
    }
    let counters = &status.counters;
    let without_session = match &status.role {
        Role::Waiting { reason } => Some(reason.clone()),
        Role::Opening => Some("its leader session is not yet committed to the journal".to_owned()),
        Role::Follower | Role::Leading { .. } | Role::Stopped { .. } => None,
    };
    samples.push(sample(
        format!("{name}: session"),
        counters.n_sessions,
        without_session.is_some(),
        format!(
            "it leads but cannot process commands: {}",
            without_session.unwrap_or_default()
        ),
    ));
    let waits = status.n_mailed + status.n_in_flight;
    samples.push(sample(
        format!("{name}: deciding"),
        counters.n_turns + counters.n_proposals + status.applied.get(),
        waits > 0,
        format!(
            "{} commands are queued and {} entries are in flight",
            status.n_mailed, status.n_in_flight
        ),
    ));
    samples
}
