//! All groups of one node, on a runtime of their own so that nothing else delays a heartbeat.

use std::sync::Arc;

use tokio::runtime::{Handle, Runtime};
use tokio::time::Instant;
use tonic::service::Routes;

use crate::group::{Start, start};
use crate::peers::{Groups, NoPeers, PeerService, PeerTimeouts, Peers, ReplicaDirectory};
use crate::{
    ConsensusError, ConsensusOptions, GroupHandle, GroupId, GroupOptions, LogStorage, ReplicaId,
    StateMachine,
};

/// Consensus of one node.
#[derive(Debug)]
pub struct Consensus {
    runtime: Handle,
    /// `None` in a simulation, which owns the runtime.
    own_runtime: Option<Runtime>,
    config: Arc<openraft::Config>,
    storage: LogStorage,
    groups: Groups,
    directory: Arc<dyn ReplicaDirectory>,
    peers: Peers,
    timeouts: PeerTimeouts,
    started: Instant,
}

impl Consensus {
    /// Consensus of a node without peers: see [`Consensus::start_among`].
    ///
    /// # Errors
    /// As [`Consensus::start_among`].
    pub fn start(options: &ConsensusOptions, storage: LogStorage) -> Result<Self, ConsensusError> {
        Self::start_among(options, storage, Arc::new(NoPeers))
    }

    /// Validates the options and starts the runtime, without any group. The directory provides the
    /// addresses of remote replicas. Peers reach local replicas once [`Consensus::peer_service`] is
    /// served.
    ///
    /// # Errors
    /// [`ConsensusError::Options`] with every problem of the options, or [`ConsensusError::Spawn`].
    pub fn start_among(
        options: &ConsensusOptions,
        storage: LogStorage,
        directory: Arc<dyn ReplicaDirectory>,
    ) -> Result<Self, ConsensusError> {
        // The builder panics without worker threads.
        options.validate()?;
        let runtime = tokio::runtime::Builder::new_multi_thread()
            .worker_threads(options.worker_threads)
            .thread_name("raft")
            .enable_all()
            .build()
            .map_err(|error| ConsensusError::Spawn {
                what: "consensus' runtime".to_owned(),
                reason: error.to_string(),
            })?;
        let mut consensus = Self::start_on(runtime.handle().clone(), options, storage, directory);
        match &mut consensus {
            Ok(consensus) => consensus.own_runtime = Some(runtime),
            Err(_) => runtime.shutdown_background(),
        }
        consensus
    }

    /// Starts on the caller's runtime, for a simulation. On a single-threaded runtime, state
    /// machines run as tasks, so that all work follows that runtime's clock. The groups run until
    /// the runtime is dropped.
    ///
    /// # Errors
    /// [`ConsensusError::Options`] with every problem of the options.
    pub fn start_on(
        runtime: Handle,
        options: &ConsensusOptions,
        storage: LogStorage,
        directory: Arc<dyn ReplicaDirectory>,
    ) -> Result<Self, ConsensusError> {
        options.validate()?;
        let config = options.raft_config().validate();
        let config = config.map_err(|error| ConsensusError::Options {
            problems: vec![error.to_string()],
        })?;
        let peers = Peers::new(Arc::clone(&directory), runtime.clone());
        Ok(Self {
            runtime,
            own_runtime: None,
            config: Arc::new(config),
            storage,
            groups: Groups::default(),
            directory,
            peers,
            timeouts: PeerTimeouts {
                control: options.election_max,
                backoff: options.heartbeat,
            },
            started: Instant::now(),
        })
    }

    /// The service that peers call. Serve it at this node's advertised peer address, and on
    /// [`Consensus::runtime`] so that other work cannot delay it.
    #[must_use]
    pub fn peer_service(&self) -> Routes {
        let groups = Arc::clone(&self.groups);
        PeerService::server(groups, Arc::clone(&self.directory), self.runtime())
    }

    /// The dedicated Raft runtime. Use it only for work that peers wait for.
    #[must_use]
    pub fn runtime(&self) -> Handle {
        self.runtime.clone()
    }

    /// Starts this node's replica of a group: a new group with this replica as its only voter when
    /// its log is empty, else where it left off. Entries above the state machine's checkpoint index
    /// are applied again once they are known to be committed. A restarted follower keeps its
    /// leader's lease for one election timeout.
    ///
    /// # Errors
    /// When the replica cannot run safely: a log of another replica, state and log that do not
    /// match, corruption, or a replica that is already running.
    ///
    /// # Cancel safety
    /// If the future is dropped, the group may be running; [`Consensus::shutdown`] stops it.
    pub async fn start_group(
        &self,
        group: GroupId,
        replica: ReplicaId,
        state_machine: Box<dyn StateMachine>,
    ) -> Result<GroupHandle, ConsensusError> {
        let options = GroupOptions::default();
        self.start_group_with(group, replica, options, state_machine)
            .await
    }

    /// [`Consensus::start_group`] with options, such as a different [`crate::GroupStart`].
    ///
    /// # Errors
    /// As [`Consensus::start_group`], and [`ConsensusError::NothingToResume`].
    ///
    /// # Cancel safety
    /// As [`Consensus::start_group`].
    pub async fn start_group_with(
        &self,
        group: GroupId,
        replica: ReplicaId,
        options: GroupOptions,
        state_machine: Box<dyn StateMachine>,
    ) -> Result<GroupHandle, ConsensusError> {
        let starting = Start {
            group,
            replica,
            options,
            config: Arc::clone(&self.config),
            storage: self.storage.clone(),
            runtime: self.runtime(),
            peers: self.peers.clone(),
            timeouts: self.timeouts,
            heartbeat_origin: self.started,
        };
        let started = self.runtime.spawn(start(starting, state_machine)).await;
        let handle = started.map_err(|error| ConsensusError::Stopped {
            group,
            reason: error.to_string(),
        })??;
        self.groups.lock().insert(group, handle.clone());
        Ok(handle)
    }

    /// The running replica of that group, if it was started here.
    #[must_use]
    pub fn group(&self, group: GroupId) -> Option<GroupHandle> {
        self.groups.lock().get(&group).cloned()
    }

    /// The replica of that group whose log is stored on this node, whether or not it runs.
    ///
    /// # Errors
    /// When the log cannot be read.
    pub fn stored_replica(&self, group: GroupId) -> Result<Option<ReplicaId>, ConsensusError> {
        self.storage.replica_of(group)
    }

    /// Every group that runs here, by id.
    #[must_use]
    pub fn groups(&self) -> Vec<GroupHandle> {
        self.groups.lock().values().cloned().collect()
    }

    /// Stops this node's replica of that group, if one runs; it can be started again.
    ///
    /// # Cancel safety
    /// The replica stops also when this is dropped before it returns.
    pub async fn stop_group(&self, group: GroupId) {
        let handle = self.groups.lock().remove(&group);
        if let Some(handle) = handle {
            handle.shutdown().await;
        }
    }

    /// Stops the group's local replica, if it runs, and permanently deletes its log and vote. A new
    /// replica of the group may then start here. The replica must no longer be a member.
    ///
    /// # Errors
    /// When the log fails; calling again is safe.
    ///
    /// # Cancel safety
    /// If the future is dropped, part of the log may be gone; call again.
    pub async fn erase_group(&self, group: GroupId) -> Result<(), ConsensusError> {
        self.stop_group(group).await;
        self.storage.erase_group(group).await
    }

    /// Stops all groups, then closes the log.
    ///
    /// # Cancel safety
    /// Groups not reached yet go on when this is dropped, until the process ends.
    pub async fn shutdown(&self) {
        // Unregister all groups first, so that peers get an unknown group instead of a failure.
        let groups = std::mem::take(&mut *self.groups.lock());
        for handle in groups.into_values() {
            handle.shutdown().await;
        }
        self.storage.close().await;
    }
}

impl Drop for Consensus {
    fn drop(&mut self) {
        // Dropping a runtime waits for it, which is not allowed where async code runs.
        if let Some(runtime) = self.own_runtime.take() {
            runtime.shutdown_background();
        }
    }
}
