//! The composition of one node: storage, consensus, partitions, server, and the order in which they
//! start and stop.
//!
//! ```text
//!   DataDirectory ─ log ──► LogStorage ─► Consensus ─┬─ group 0 ─► MetadataHandle ─► catalog
//!       └────── state ─► Replica per partition ◄──┴─ group p ◄─ PartitionSupervisor
//!                              ▲ checkpoints, purges              ▲ gRPC
//! ```

mod api;
mod archiving;
mod backlog;
mod backups;
mod bulk_transfer;
mod checkpointing;
mod cluster_clock;
mod connectors;
mod console;
mod context;
mod diagnostics;
mod directory;
mod discovery;
mod disk;
mod encryption;
mod error;
mod exposition;
mod followers;
mod health;
mod http;
mod identity_keys;
mod journal;
mod leader_watch;
mod leadership_drain;
mod leadership_transfer;
mod local_partitions;
mod machine;
mod member_calls;
mod members;
mod membership;
mod membership_controller;
mod metrics;
mod observed_node;
mod observer;
mod probe;
mod progress;
mod reconciler;
mod renewal;
mod replica_comparison;
mod routes;
mod security;
mod shredding;
mod sources;
mod start_partitions;
mod state_hashes;
mod status_source;
#[cfg(test)]
mod test_node;
mod transfer_before_stop;
mod unready_api;

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use journey_consensus::{Consensus, GroupHandle};
use journey_node::access::AccessMode;
use journey_node::catalogs::follow as follow_documents;
use journey_node::ingest_budget::IngestLimits;
use journey_node::node::{Node, NodeParts};
use journey_node::rate_limit::WorkspaceRates;
use journey_node::routes::Routes;
use journey_partition::{Clock as _, PartitionHandle};
use journey_server::{
    bind, erase_from_backups, follow_usage, guard_canaries, run_relay, share_learned,
};
use tokio::sync::watch;
use tokio::task::JoinHandle;
use tokio_util::task::TaskTracker;

use self::api::Api;
use self::backups::{Backups, SharedBackups};
use self::checkpointing::{CheckpointingActivity, CheckpointingTargets, CheckpointingWatch};
use self::cluster_clock::Clocks;
pub use self::connectors::ConnectorStatus;
use self::connectors::Connectors;
pub(crate) use self::console::console_url;
use self::context::{Listening, NodeContext};
pub use self::error::NodeError;
use self::error::{Failed, failure_of};
use self::health::{Health, Phase};
use self::local_partitions::{LocalPartitionOptions, LocalPartitions};
use self::members::LocalMember;
use self::observed_node::ObservedNode;
use self::observer::Observer;
use self::security::Security;
use self::sources::Sources;
use self::start_partitions::open_partitions;
use self::unready_api::UnreadyApi;
use crate::clock::SystemClock;
use crate::config::Config;
use crate::files;
use crate::files::Ports;
use crate::test_hooks::TestHooks;

/// How long streams may go on after a stop was asked for; then they are cut. What was acknowledged
/// is durable.
const DRAIN_MAX: Duration = Duration::from_secs(2);
/// Timers due that are counted for the metrics of one partition.
const TIMERS_COUNTED_MAX: usize = 10_000;

/// A running node.
#[derive(Debug)]
pub struct RunningNode {
    address: SocketAddr,
    local_member: Arc<LocalMember>,
    partitions: Arc<LocalPartitions>,
    consensus: Arc<Consensus>,
    metadata: GroupHandle,
    connectors: Connectors,
    sources: Sources,
    backups: Arc<Backups>,
    checkpointing: JoinHandle<()>,
    api: Api,
    failure: watch::Receiver<Option<Arc<NodeError>>>,
    tasks: TaskTracker,
    health: Arc<Health>,
    observer: Observer,
}

/// Metrics of a node at a glance.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct NodeStats {
    /// Customers ever heard of.
    pub n_customers: u64,
    /// Customers whose earliest timer is due and has not fired.
    pub n_timers_due: usize,
}

impl RunningNode {
    /// Starts a node and returns when it serves.
    ///
    /// # Errors
    /// [`NodeError`] naming what could not start: the data directory, the address, a group.
    ///
    /// # Cancel safety
    /// Not safe: parts of the node may go on until the process ends.
    pub async fn start(config: &Config) -> Result<Self, NodeError> {
        Self::start_with(config, &TestHooks::default()).await
    }

    /// [`Self::start`] with what a test puts between the parts.
    ///
    /// # Errors
    /// As [`Self::start`].
    ///
    /// # Cancel safety
    /// As [`Self::start`].
    pub async fn start_with(config: &Config, test_hooks: &TestHooks) -> Result<Self, NodeError> {
        // The address first: a port in use is found before anything is written.
        let listener = bind(config.listen).await?;
        let address = listener.local_addr().map_err(NodeError::LocalAddress)?;
        let security = Security::load(config)?;
        let (failed, failure) = watch::channel(None);
        let health = Arc::new(Health::new(failure.clone()));
        let ports = Ports::sharing(files::raise_limit(), security.tls.as_ref());
        let unready = UnreadyApi::start(listener, &ports.api, &health)?;
        let observer = Observer::spawn(config, Arc::clone(&health), ports.clone())?;
        let tasks = TaskTracker::new();
        let own = (address, security.to_peers.clone());
        let listening = Listening::beside(own, config, ports.peers)?;
        let context = NodeContext::open(config, listening, Arc::clone(&health), test_hooks).await?;
        let options = partition_options(&context, test_hooks, (&tasks, &failed));
        let partitions = Arc::new(LocalPartitions::new(config, options)?);
        (context.local_member.partitions).get_or_init(|| Arc::downgrade(&partitions));
        let clocks = Clocks::of(&context);
        // Before anything is stamped here.
        clocks.look_first().await;
        open_partitions(&partitions, &context, &failure).await?;
        reconciler::spawn(&tasks, &partitions, &context);
        leadership_drain::spawn(&tasks, &context.local_member);
        encryption::spawn(&tasks, &context, failed.clone());
        let beside = (&tasks, &observer, address, security);
        let (node, backups) = compose(config, &context, &partitions, beside)?;
        spawn_chores(&tasks, &node, config);
        archiving::spawn(&node, &context);
        shredding::spawn(&tasks, &partitions);
        backups::schedule::spawn(&tasks, &backups);
        membership_controller::spawn(config, &context);
        clocks.follow(&tasks);
        let connectors = Connectors::start(&config.connectors, &node)?;
        let (pulse, checkpointing) = begin_checkpointing(config, &context, &partitions, &failed);
        let compare_every = config.cluster.compare_replicas_every.duration();
        let (until, compared) = ((&tasks, backups.stops()), (&context, &partitions));
        let comparisons = replica_comparison::spawn(until, compare_every, compared);
        observer.watch(ObservedNode {
            comparisons,
            node: Arc::clone(&node),
            partitions: Arc::clone(&partitions),
            metadata: context.metadata.clone(),
            log: context.log.clone(),
            proposal_us: Arc::clone(&context.proposal_us),
            checkpointing: pulse,
            connectors: connectors.reader(),
            backups: Arc::clone(&backups),
            runtime: tokio::runtime::Handle::current(),
        });
        let listener = unready.stop().await;
        health.set_phase(Phase::Serving);
        let (serving, sources) = (health.serving(), Sources::start(&node));
        let api = Api::start(node, (listener, ports.api), serving, move |error| {
            failed.send_replace(Some(Arc::new(NodeError::Serve(error))));
        })?;
        Ok(Self {
            address,
            local_member: context.local_member,
            partitions,
            consensus: context.consensus,
            metadata: context.metadata.group().clone(),
            connectors,
            sources,
            backups,
            checkpointing,
            api,
            failure,
            tasks,
            health,
            observer,
        })
    }

    /// Where the API listens.
    #[must_use]
    pub const fn address(&self) -> SocketAddr {
        self.address
    }

    /// Where health and metrics are answered over HTTP, unless that is off.
    #[must_use]
    pub const fn http_address(&self) -> Option<SocketAddr> {
        self.observer.address()
    }

    /// Metrics at a glance.
    #[must_use]
    pub fn stats(&self) -> NodeStats {
        let now = SystemClock.now();
        let partitions = self.partitions.all();
        let handles = || partitions.values().map(|local| &local.handle);
        let due = |partition: &PartitionHandle| {
            partition.n_timers_due(now, TIMERS_COUNTED_MAX).unwrap_or(0)
        };
        NodeStats {
            n_customers: handles()
                .map(|partition| partition.replica_stats().n_customers)
                .sum(),
            n_timers_due: handles().map(due).sum(),
        }
    }

    /// Metrics of the connectors, by name.
    #[must_use]
    pub fn connectors(&self) -> Vec<ConnectorStatus> {
        self.connectors.status()
    }

    /// Completes when a part of the node has failed for good.
    ///
    /// # Cancel safety
    /// Safe.
    pub async fn failed(&self) -> Arc<NodeError> {
        failure_of(&self.failure).await
    }

    /// Stops in order: others take over what it leads, calls under way end, partitions stop, state
    /// is written, consensus closes its log.
    ///
    /// # Errors
    /// When the last checkpoint fails; what was acknowledged lies in the log all the same.
    ///
    /// # Cancel safety
    /// Not safe: call it again is not possible; the process should end.
    pub async fn stop(mut self) -> Result<(), NodeError> {
        self.health.set_phase(Phase::Draining);
        self.backups.stop();
        self.sources.stop().await;
        // Whoever moves leaderships by the table ends with it.
        self.tasks.close();
        transfer_before_stop::transfer_all(&self.local_member, &self.partitions).await;
        self.api.stop().await;
        self.connectors.stop().await;
        self.checkpointing.abort();
        self.observer.watch_nothing();
        for local in self.partitions.all().values() {
            local.let_end();
            local.handle.stop().await;
        }
        let replicas = self.partitions.replicas();
        let written =
            tokio::task::spawn_blocking(move || checkpointing::checkpoint_all(&replicas)).await;
        if let Err(error) = self.metadata.checkpoint().await {
            tracing::info!(%error, "metadata checkpoint not written; the next start replays the log");
        }
        self.consensus.shutdown().await;
        written.map_err(|error| NodeError::Task(error.to_string()))?
    }
}

/// Begins to write what partitions and metadata hold, and says where it can be seen.
fn begin_checkpointing(
    config: &Config,
    context: &NodeContext,
    partitions: &Arc<LocalPartitions>,
    failed: &Failed,
) -> (Arc<CheckpointingActivity>, JoinHandle<()>) {
    let pulse = Arc::new(CheckpointingActivity::new());
    let watch = CheckpointingWatch {
        pulse: Arc::clone(&pulse),
        health: Arc::clone(&context.local_member.health),
    };
    let targets = CheckpointingTargets::new(partitions, context.metadata.group());
    let checkpointing = checkpointing::spawn(config, targets, failed.clone(), watch);
    (pulse, checkpointing)
}

fn partition_options(
    context: &NodeContext,
    test_hooks: &TestHooks,
    (tasks, failed): (&TaskTracker, &Failed),
) -> LocalPartitionOptions {
    LocalPartitionOptions {
        consensus: Arc::clone(&context.consensus),
        archives: Arc::clone(&context.archives),
        engine: context.data_directory.state(),
        cluster_key: context.identity.key,
        n_partitions: context.identity.n_partitions,
        catalog: Arc::clone(&context.catalog),
        proposal_us: Arc::clone(&context.proposal_us),
        clock: Arc::clone(&context.clock),
        decide: test_hooks.decide.unwrap_or(journey_customer::decide),
        tasks: tasks.clone(),
        failed: failed.clone(),
    }
}

/// What the API does without being called.
fn spawn_chores(tasks: &TaskTracker, node: &Arc<Node>, config: &Config) {
    tasks.spawn(follow_documents(Arc::clone(node)));
    tasks.spawn(follow_usage(Arc::clone(node)));
    tasks.spawn(run_relay(Arc::clone(node)));
    tasks.spawn(share_learned(Arc::clone(node)));
    tasks.spawn(erase_from_backups(Arc::clone(node)));
    tasks.spawn(guard_canaries(Arc::clone(node)));
    let every = config.archive.watch_every.duration();
    tasks.spawn(journey_server::watch_changes(Arc::clone(node), every));
}

/// The node as its services see it.
fn compose(
    config: &Config,
    context: &NodeContext,
    partitions: &Arc<LocalPartitions>,
    (tasks, observer, address, security): (&TaskTracker, &Observer, SocketAddr, Security),
) -> Result<(Arc<Node>, Arc<Backups>), NodeError> {
    let routes = routes::spawn(tasks, partitions, context);
    let asks_for_token = security.access.mode == AccessMode::Require;
    partitions.set_routes(routes.clone());
    let backups = Backups::new(config.backup.clone(), context, partitions, routes.clone());
    let backups = Arc::new(backups);
    let node = Node::new(NodeParts {
        clock: Arc::clone(&context.clock) as Arc<_>,
        hosted: partitions.hosted().clone(),
        n_partitions: context.identity.n_partitions,
        metadata: context.metadata.clone(),
        cluster_key: context.identity.key,
        routes: Routes::following(routes),
        dialer: security.to_others,
        access: security.access,
        surroundings: connectors::surroundings(&config.connectors)?,
        smtp_channels: connectors::smtp_channels(&config.connectors),
        tasks: tasks.clone(),
        rates: rates_of(config),
        ingest_limits: IngestLimits {
            events: config.limits.events_in_flight as usize,
            ..IngestLimits::default()
        },
        status_source: Arc::clone(&context.local_member) as Arc<_>,
        archives: Arc::clone(&context.archives),
        backup_source: Arc::new(SharedBackups(Arc::clone(&backups))),
        console: console::start(
            observer,
            (address, security.to_itself, asks_for_token),
            &context.data_directory.keys(),
        )?,
        diagnostics: Arc::new(observer.diagnostics(config)),
        sources: sources::hosted(config)?,
    });
    Ok((Arc::new(node), backups))
}

/// What the configuration lets each workspace send.
fn rates_of(config: &Config) -> WorkspaceRates {
    let general = config.limits.workspace_events_per_second;
    WorkspaceRates {
        default: (general > 0).then_some(general),
        by_workspace: config.limits.workspaces.by_workspace().clone(),
    }
}
