//! The state that a node's components share: the data directory, consensus, the metadata group and
//! the cluster membership.

#[cfg(test)]
mod tests;

use std::net::{SocketAddr, TcpListener};
use std::sync::atomic::AtomicBool;
use std::sync::{Arc, OnceLock};

use journey_archive::Archives;
use journey_consensus::{
    ClusterIdentity, Consensus, ConsensusOptions, LogStorage, MetadataHandle, NodePlace,
};
use journey_membership::cluster_clock::ClusterClock;
use journey_membership::directory::NodeDirectory;
use journey_membership::local_member::LocalMember;
use journey_membership::membership;
use journey_membership::membership::ClusterJoin;
use journey_model::Catalog;
use journey_node::catalogs;
use journey_node::clock::{SystemClock, monotonic_now};
use journey_node::health::Health;
use journey_node::layout::CurrentLayout;
use journey_node::link_keys::TrackedLinkVerifier;
use journey_node::node_error::NodeError;
use journey_node::supervisor::Supervisor;
use journey_partition::Clock;
use journey_server::Connections;
use journey_storage::{DataDirectory, DataDirectoryOptions};
use journey_transport::Dialer;
use journey_types::{DURATION_BOUNDS_US, Histogram, NodeId, StoredFormat};
use tokio::runtime::Handle;
use tokio::sync::watch;

use super::peer_server::PeerServer;
use super::{archiving, duplicate_cluster, peer_server};
use crate::config::Config;
use crate::test_hooks::TestHooks;

/// Two threads are enough for 16 groups.
const CONSENSUS_THREADS: usize = 2;

/// The state that a node's components share.
pub(crate) struct NodeContext {
    pub(crate) data_directory: DataDirectory,
    pub(crate) archives: Arc<Archives>,
    pub(crate) consensus: Arc<Consensus>,
    pub(crate) metadata: MetadataHandle,
    pub(crate) identity: ClusterIdentity,
    pub(crate) layout: CurrentLayout,
    pub(crate) node: NodeId,
    pub(crate) catalog: Arc<Catalog>,
    pub(crate) log: LogStorage,
    /// The state that this node reports to its peers.
    pub(crate) local_member: Arc<LocalMember>,
    pub(crate) proposal_us: Arc<Histogram>,
    /// The source of the partitions' timestamps.
    pub(crate) clock: Arc<dyn Clock>,
    pub(crate) is_demo: bool,
}

/// This node's listen addresses, which are bound before anything is written.
pub(crate) struct Listening {
    pub(crate) api: SocketAddr,
    /// Opens connections to other nodes.
    pub(crate) dialer: Dialer,
    pub(crate) peers: Option<TcpListener>,
    pub(crate) peer_connections: Arc<Connections>,
    /// Receives the verifier that the public listener uses for tracked links.
    pub(crate) link_verifier: Arc<OnceLock<TrackedLinkVerifier>>,
}

impl Listening {
    /// Binds the peer address, if one is configured.
    pub(crate) fn beside(
        api: SocketAddr,
        dialer: Dialer,
        config: &Config,
        peer_connections: Arc<Connections>,
        link_verifier: Arc<OnceLock<TrackedLinkVerifier>>,
    ) -> Result<Self, NodeError> {
        let peers = config.cluster.peer_listen.address();
        let peers = peers.map(peer_server::bind).transpose()?;
        Ok(Self {
            api,
            dialer,
            peers,
            peer_connections,
            link_verifier,
        })
    }
}

impl NodeContext {
    /// Opens the data directory, starts consensus and the metadata group, and creates or joins the
    /// cluster.
    pub(crate) async fn open(
        config: &Config,
        listening: Listening,
        health: Arc<Health>,
        jobs: &Supervisor,
        test_hooks: &TestHooks,
    ) -> Result<Self, NodeError> {
        let (data_directory, log) = open_storage(config, test_hooks).await?;
        let directory = Arc::new(NodeDirectory::new(listening.dialer.clone()));
        let own = membership::own_identity(&data_directory.state()).map_err(|fault| {
            NodeError::Identity {
                directory: data_directory.path().join("state"),
                fault,
            }
        })?;
        let consensus = start_consensus(config, log.clone(), &directory, test_hooks)?;
        let clock = Arc::new(cluster_clock(test_hooks));
        let local_member = Arc::new(LocalMember {
            join_key: own.join_key,
            waits_to_join: AtomicBool::new(false),
            health,
            directory: Arc::clone(&directory),
            consensus: Arc::clone(&consensus),
            metadata: OnceLock::new(),
            node: OnceLock::new(),
            partitions: OnceLock::new(),
            backup: OnceLock::new(),
            backup_source: OnceLock::new(),
            clock: Arc::clone(&clock),
            board: Arc::default(),
            newest_format: test_hooks.newest_format.unwrap_or(StoredFormat::NEWEST),
            holds_unencrypted: Arc::default(),
            drains_leaders: watch::Sender::new(false),
            started: monotonic_now(),
        });
        let peers = listening.peers.as_ref().map(TcpListener::local_addr);
        let peers = peers.transpose().map_err(NodeError::LocalAddress)?;
        if let Some(simulation) = &test_hooks.simulation {
            simulation.bound(listening.api, peers);
        }
        let join = ClusterJoin {
            supervisor: jobs,
            seeds: config.cluster.join.clone(),
            cluster_id: config.cluster.id.map(|id| id.get()),
            n_partitions: config.partitions,
            state: data_directory.state(),
            log: log.clone(),
            local_member: Arc::clone(&local_member),
            place: own_place(config, listening.api, peers),
            own,
        };
        let (metadata, identity, node) = enter(join, listening).await?;
        let layout = CurrentLayout::new(metadata.clone())?;
        log_unused_partitions(config, layout.get().n_partitions_planned());
        if let Some(last) = metadata.current().former_incarnations().last() {
            clock.go_on_behind(last.last_stamp);
        }
        let catalog = Arc::new(catalogs::compile(&metadata.current())?);
        Ok(Self {
            archives: archiving::archives(config, &data_directory)?,
            data_directory,
            consensus,
            metadata,
            identity,
            layout,
            node,
            catalog,
            log,
            local_member,
            proposal_us: Arc::new(Histogram::new(DURATION_BOUNDS_US)),
            clock: test_hooks.clock.clone().unwrap_or(clock),
            is_demo: test_hooks.is_demo,
        })
    }
}

fn log_unused_partitions(config: &Config, n_partitions: u32) {
    if n_partitions != config.partitions {
        tracing::info!(
            n_partitions,
            configured = config.partitions,
            "`partitions` applies only to a new cluster; `journeyctl cluster resize` adds partitions"
        );
    }
}

fn cluster_clock(test_hooks: &TestHooks) -> ClusterClock {
    let machine = match &test_hooks.simulation {
        Some(simulation) => simulation.clock(),
        None => Arc::new(SystemClock),
    };
    ClusterClock::new(machine, test_hooks.clock_ahead_ms)
}

fn start_consensus(
    config: &Config,
    log: LogStorage,
    directory: &Arc<NodeDirectory>,
    test_hooks: &TestHooks,
) -> Result<Arc<Consensus>, NodeError> {
    let (options, directory) = (consensus_options(config), Arc::clone(directory));
    Ok(Arc::new(match test_hooks.simulation {
        Some(_) => Consensus::start_on(Handle::current(), &options, log, directory)?,
        None => Consensus::start_among(&options, log, directory)?,
    }))
}

fn consensus_options(config: &Config) -> ConsensusOptions {
    ConsensusOptions {
        heartbeat: config.raft.heartbeat_interval.duration(),
        election_min: config.raft.election_timeout_min.duration(),
        election_max: config.raft.election_timeout_max.duration(),
        worker_threads: CONSENSUS_THREADS,
    }
}

/// Opens the data directory and the log in it.
async fn open_storage(
    config: &Config,
    test_hooks: &TestHooks,
) -> Result<(DataDirectory, LogStorage), NodeError> {
    let options = DataDirectoryOptions {
        path: config.data_dir.clone(),
        log_cache_bytes: config.storage.log_cache.get(),
        state_cache_bytes: config.memory_budget().state_cache,
    };
    let (wrap, simulation) = (test_hooks.log_engine.clone(), test_hooks.simulation.clone());
    let opened = tokio::task::spawn_blocking(move || {
        let data_directory = DataDirectory::open(options)?;
        let engine = match wrap {
            Some(wrap) => wrap(data_directory.log()),
            None => data_directory.log(),
        };
        let keys = data_directory.keys();
        let log = match simulation {
            Some(simulation) => {
                let latency = Box::new(move || simulation.flush_latency());
                LogStorage::open_simulated(engine, keys, latency)?
            }
            None => LogStorage::open(engine, keys)?,
        };
        Ok((data_directory, log))
    });
    opened
        .await
        .map_err(|error| NodeError::Task(error.to_string()))?
}

/// Starts the metadata group and establishes this node's membership.
async fn enter(
    mut join: ClusterJoin<'_>,
    listening: Listening,
) -> Result<(MetadataHandle, ClusterIdentity, NodeId), NodeError> {
    let local_member = Arc::clone(&join.local_member);
    join.recall()?;
    // The leader contacts a node as soon as it is admitted.
    if let Some(listener) = listening.peers {
        let server = PeerServer {
            own: Arc::clone(&local_member),
            listener: Arc::new(listener),
            connections: listening.peer_connections,
        };
        join.supervisor
            .spawn_on(local_member.consensus.runtime(), server);
    }
    let (replica, start) = join.enter().await?;
    let consensus = local_member.consensus.as_ref();
    let metadata =
        MetadataHandle::start(consensus, replica, start, Arc::clone(&join.state)).await?;
    local_member.directory.follow(metadata.watch());
    local_member.metadata.get_or_init(|| metadata.clone());
    // The next steps can wait for a quorum, and links in sent emails must work meanwhile.
    let verifier = TrackedLinkVerifier::new(&metadata);
    listening.link_verifier.get_or_init(|| verifier);
    join.find_others(&metadata).await?;
    let seeds = join.seeds.clone();
    let (identity, member) = join.settle(&metadata, start).await?;
    duplicate_cluster::check(&local_member, &metadata, member, &seeds).await?;
    local_member.node.get_or_init(|| member.node);
    Ok((metadata, identity, member.node))
}

/// This node's advertised addresses, zone and weight.
pub(crate) fn own_place(config: &Config, api: SocketAddr, peers: Option<SocketAddr>) -> NodePlace {
    let cluster = &config.cluster;
    let peer_address = || peers.map(|address| address.to_string()).unwrap_or_default();
    NodePlace {
        api_address: cluster.advertise.clone().unwrap_or_else(|| api.to_string()),
        peer_address: cluster.peer_advertise.clone().unwrap_or_else(peer_address),
        zone: cluster.zone.clone(),
        weight: cluster.weight,
    }
}
