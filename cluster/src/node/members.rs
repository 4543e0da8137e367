//! What this node answers other nodes about membership and health, and the server of everything
//! between nodes.

use std::net::{SocketAddr, TcpListener};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock, Weak};
use std::time::{Duration, Instant};

use journey_consensus::{
    Consensus, GroupHandle, JoinKey, KnownNode, MetadataError, MetadataHandle, NewNode, NodePlace,
    NodeRecord, PeerAddress, ReplicaDirectory as _, ReplicaId,
};
use journey_model::DocumentKind;
use journey_partition::PartitionStatus;
use journey_proto::internal as wire;
use journey_proto::internal::members_server::{Members, MembersServer};
use journey_server::{Connections, Incoming, serve_peers};
use journey_types::{BackupMark, NodeId, PartitionId, StoredFormat, Timestamp};
use tokio::sync::watch;
use tokio_stream::wrappers::ReceiverStream;
use tonic::{Request, Response, Status};

use crate::clock::monotonic_now;
use crate::node::archiving::sending;
use crate::node::backups::marked_partition;
use crate::node::cluster_clock::ClusterClock;
use crate::node::directory::NodeDirectory;
use crate::node::error::NodeError;
use crate::node::health::Health;
use crate::node::leadership_drain::drain_leaders;
use crate::node::local_partitions::LocalPartitions;
use crate::node::replica_comparison;
use crate::node::state_hashes::state_hashes;

/// Attempts at a change that somebody else may come before: more than that many in a row is no
/// coincidence.
const ATTEMPTS_MAX: u32 = 10;
/// How long a silent connection is kept before it is probed.
const KEEPALIVE_INTERVAL: Duration = Duration::from_secs(5);

/// What this node knows of itself, as soon as it knows it.
#[derive(Debug)]
pub(crate) struct LocalMember {
    /// Drawn for its data directory.
    pub(crate) join_key: JoinKey,
    /// Whether it is in no cluster, founds none, and asks to be let into one.
    pub(crate) waits_to_join: AtomicBool,
    pub(crate) health: Arc<Health>,
    pub(crate) directory: Arc<NodeDirectory>,
    pub(crate) consensus: Arc<Consensus>,
    pub(crate) metadata: OnceLock<MetadataHandle>,
    pub(crate) node: OnceLock<NodeId>,
    pub(crate) partitions: OnceLock<Weak<LocalPartitions>>,
    pub(crate) clock: Arc<ClusterClock>,
    /// The newest stored format that this release reads.
    pub(crate) newest_format: StoredFormat,
    /// Whether rows are left that an earlier release did not encrypt.
    pub(crate) holds_unencrypted: AtomicBool,
    /// Whether it was told to lead nothing: see [`crate::node::leadership_drain`].
    pub(crate) drains_leaders: watch::Sender<bool>,
    /// When this process began.
    pub(crate) started: Instant,
}

/// The service.
#[derive(Debug, Clone)]
struct MemberApi {
    own: Arc<LocalMember>,
}

/// Binds the address where other nodes reach this one.
pub(crate) fn bind(address: SocketAddr) -> Result<TcpListener, NodeError> {
    let bind = || {
        let listener = TcpListener::bind(address)?;
        listener.set_nonblocking(true)?;
        Ok(listener)
    };
    bind().map_err(|reason| NodeError::BindPeers { address, reason })
}

/// Answers other nodes until the process ends, on consensus' own runtime so that nothing else
/// delays a heartbeat.
pub(crate) fn serve(own: Arc<LocalMember>, listener: TcpListener, connections: Arc<Connections>) {
    let members = MembersServer::new(MemberApi {
        own: Arc::clone(&own),
    });
    let routes = own.consensus.peer_service().add_service(members);
    own.consensus.runtime().spawn(async move {
        let listener = match tokio::net::TcpListener::from_std(listener) {
            Ok(listener) => listener,
            Err(error) => {
                tracing::error!(%error, "failed to start the peer server");
                return;
            }
        };
        let incoming = Incoming::new(listener, connections);
        if let Err(error) = serve_peers(routes, incoming, KEEPALIVE_INTERVAL).await {
            tracing::error!(%error, "peer server failed");
        }
    });
}

impl MemberApi {
    fn metadata(&self) -> Result<&MetadataHandle, Status> {
        let metadata = self.own.metadata.get();
        metadata.ok_or_else(|| Status::unavailable("this node is starting"))
    }

    /// Whether a node that reads up to that format can read what this cluster stores.
    fn check_format(&self, newest: u32) -> Result<(), Status> {
        let active_format = self.metadata()?.current().stored_format();
        // A release that does not say is the first.
        let newest = StoredFormat::new(newest).max(StoredFormat::FIRST);
        if newest >= active_format {
            return Ok(());
        }
        Err(Status::failed_precondition(format!(
            "this cluster stores format {active_format}, and the node reads up to {newest}: start it with the release of the \
             other nodes"
        )))
    }

    async fn let_in(&self, wanted: u64, node: NewNode) -> Result<NodeRecord, Status> {
        let metadata = self.metadata()?;
        let known = metadata.current();
        let Some(identity) = known.identity() else {
            let reason = "this node does not know its cluster yet";
            return Err(Status::unavailable(reason));
        };
        let own = identity.origin.cluster_id;
        if wanted != 0 && wanted != own {
            return Err(Status::failed_precondition(format!(
                "this is cluster {own:016x}, and the node belongs to cluster {wanted:016x}"
            )));
        }
        let place = node.place.clone();
        let mut record = metadata.join(node).await.map_err(status_of)?;
        for _ in 0..ATTEMPTS_MAX {
            if !record.is_member() {
                return Err(Status::failed_precondition(format!(
                    "node {} was removed from cluster {own:016x}; start it with an empty data directory to join as a new node",
                    record.id
                )));
            }
            if record.place == place {
                return Ok(record);
            }
            let told = metadata.set_node_place(record.id, record.version, place.clone());
            match told.await {
                Ok(_) | Err(MetadataError::Conflict { .. }) => {}
                Err(error) => return Err(status_of(error)),
            }
            let now = metadata.current();
            record = now.node(record.id).cloned().unwrap_or(record);
        }
        Err(Status::aborted(
            "the node's record keeps changing concurrently",
        ))
    }

    /// The partitions that run here, for a node of the same cluster.
    fn partitions_for(&self, cluster: u64) -> Result<Arc<LocalPartitions>, Status> {
        if self.own.directory.cluster() != Some(cluster) {
            return Err(Status::failed_precondition(
                "the request came from another cluster",
            ));
        }
        let partitions = self.own.partitions.get().and_then(Weak::upgrade);
        partitions.ok_or_else(|| Status::unavailable("this node is starting"))
    }
}

#[tonic::async_trait]
impl Members for MemberApi {
    type BackUpPartitionStream = ReceiverStream<Result<wire::BackupPart, Status>>;

    async fn back_up_partition(
        &self,
        request: Request<wire::BackUpPartitionRequest>,
    ) -> Result<Response<Self::BackUpPartitionStream>, Status> {
        let request = request.into_inner();
        let partitions = self.partitions_for(request.cluster)?;
        let partition = PartitionId::new(request.partition);
        let changed_since = Some(request.changed_since_ms).filter(|ms| *ms > 0);
        let changed_since = changed_since.map(Timestamp::from_unix_ms);
        let wanted = (BackupMark::new(request.mark), changed_since);
        let opened = marked_partition::open(&partitions, partition, wanted);
        let parts = opened.await.map_err(Status::unavailable)?;
        Ok(marked_partition::to_wire(parts))
    }

    type FetchArchiveStream = sending::Pages;

    async fn fetch_archive(
        &self,
        request: Request<wire::FetchArchiveRequest>,
    ) -> Result<Response<Self::FetchArchiveStream>, Status> {
        let request = request.into_inner();
        let partitions = self.partitions_for(request.cluster)?;
        let archive = partitions
            .archives()
            .get(PartitionId::new(request.partition));
        if archive.is_none() && partitions.archives().are_kept() {
            return Err(Status::not_found("its replica is not open"));
        }
        Ok(Response::new(sending::pages(archive, &request)))
    }

    type HashAtMarkStream = ReceiverStream<Result<wire::StateHash, Status>>;

    async fn hash_at_mark(
        &self,
        request: Request<wire::HashAtMarkRequest>,
    ) -> Result<Response<Self::HashAtMarkStream>, Status> {
        let request = request.into_inner();
        let partitions = self.partitions_for(request.cluster)?;
        let hashes = replica_comparison::hash_at_mark(&partitions, &request)?;
        Ok(Response::new(hashes))
    }

    async fn join(
        &self,
        request: Request<wire::JoinRequest>,
    ) -> Result<Response<wire::JoinAnswer>, Status> {
        let request = request.into_inner();
        self.check_format(request.newest_format)?;
        let join_key = request.join_key.as_ref().try_into();
        let join_key = join_key.map_err(|_| Status::invalid_argument("a join key has 16 bytes"))?;
        let node = NewNode {
            join_key,
            place: NodePlace {
                api_address: request.api_address,
                peer_address: request.peer_address,
                zone: request.zone,
                weight: request.weight,
            },
        };
        let record = self.let_in(request.cluster, node).await?;
        let known = self.metadata()?.current();
        let others = known
            .nodes()
            .filter(|node| node.is_member() && !node.place.peer_address.is_empty());
        Ok(Response::new(wire::JoinAnswer {
            cluster: known
                .identity()
                .map_or(0, |identity| identity.origin.cluster_id),
            node: record.id.get(),
            metadata_replica: record.metadata_replica.get(),
            members: others
                .map(|node| wire::Member {
                    metadata_replica: node.metadata_replica.get(),
                    peer_address: node.place.peer_address.clone(),
                })
                .collect(),
        }))
    }

    async fn identify(
        &self,
        request: Request<wire::IdentifyRequest>,
    ) -> Result<Response<wire::IdentifyAnswer>, Status> {
        let request = request.into_inner();
        let directory = &self.own.directory;
        let cluster = directory.cluster();
        let is_caller = request.join_key == self.own.join_key.as_slice();
        let is_member = cluster.is_some_and(|cluster| cluster == request.cluster);
        let mut others = Vec::new();
        if is_member && !is_caller {
            others = directory.others().iter().map(known_to_wire).collect();
            if let Some(node) = request.node.as_ref().and_then(known_of) {
                directory.identify(node);
            }
        }
        Ok(Response::new(wire::IdentifyAnswer {
            cluster: cluster.unwrap_or(0),
            is_caller,
            node: directory.own().map(known_to_wire),
            others,
            waits_to_join: self.own.waits_to_join.load(Ordering::SeqCst),
            newest_format: self.own.newest_format.get(),
        }))
    }

    async fn report(
        &self,
        request: Request<wire::ReportRequest>,
    ) -> Result<Response<wire::NodeReport>, Status> {
        let report = report(&self.own, request.into_inner().with_replicas);
        Ok(Response::new(report))
    }

    async fn drain_leaders(
        &self,
        request: Request<wire::DrainLeadersRequest>,
    ) -> Result<Response<wire::DrainLeadersAnswer>, Status> {
        let begins = !request.into_inner().ends;
        Ok(Response::new(drain_leaders(&self.own, begins).await))
    }

    async fn hash_state(
        &self,
        _request: Request<wire::HashStateRequest>,
    ) -> Result<Response<wire::StateHashes>, Status> {
        let partitions = self.own.partitions.get().and_then(Weak::upgrade);
        let partitions = partitions.ok_or_else(|| Status::unavailable("this node is starting"))?;
        let hashes = tokio::task::spawn_blocking(move || state_hashes(&partitions)).await;
        let hashes = hashes.map_err(|error| Status::internal(error.to_string()))?;
        Ok(Response::new(wire::StateHashes { hashes }))
    }
}

/// What this node says of itself when it asks others who they are.
pub(crate) fn identity_of(own: &LocalMember) -> wire::IdentifyRequest {
    identity_in(&own.directory, own.join_key)
}

/// The same of the node whose directory and key these are.
pub(crate) fn identity_in(directory: &NodeDirectory, join_key: JoinKey) -> wire::IdentifyRequest {
    wire::IdentifyRequest {
        cluster: directory.cluster().unwrap_or(0),
        join_key: join_key.to_vec().into(),
        node: directory.own().map(known_to_wire),
    }
}

fn known_to_wire(node: &KnownNode) -> wire::KnownNode {
    wire::KnownNode {
        node: node.node.get(),
        metadata_replica: node.metadata_replica.get(),
        peer_address: node.peer_address.as_str().to_owned(),
    }
}

/// What another node says of one; nothing where it names none.
pub(crate) fn known_of(node: &wire::KnownNode) -> Option<KnownNode> {
    (node.node > 0 && !node.peer_address.is_empty()).then(|| KnownNode {
        node: NodeId::new(node.node),
        metadata_replica: ReplicaId::new(node.metadata_replica),
        peer_address: PeerAddress::new(node.peer_address.as_str()),
    })
}

/// Who this is and what its replicas do.
pub(crate) fn report(own: &LocalMember, with_replicas: bool) -> wire::NodeReport {
    let problems = own.health.problems();
    let problems: Vec<wire::NodeProblem> = problems
        .iter()
        .map(|problem| wire::NodeProblem {
            text: format!("{}: {}", problem.check, problem.reason),
            partition: problem.partition.map(|partition| partition.get()),
        })
        .collect();
    let mut groups = own.consensus.groups();
    let log_holds_unencrypted = groups.iter().any(|group| group.metrics().holds_unencrypted);
    if !with_replicas {
        groups.clear();
    }
    let partitions = own.partitions.get().and_then(Weak::upgrade);
    let locals = partitions.map(|partitions| partitions.all());
    let locals = locals.iter().flat_map(|all| all.values());
    let ready = locals
        .clone()
        .flat_map(|it| it.probe.backlog.ready().into_values());
    let n_ready: u64 = ready.sum();
    let statuses: Vec<PartitionStatus> = locals.filter_map(|it| it.probe.latest()).collect();
    let sum = |read: fn(&PartitionStatus) -> usize| statuses.iter().map(read).sum::<usize>() as u64;
    wire::NodeReport {
        cluster: own.directory.cluster().unwrap_or(0),
        node: own.node.get().map_or(0, |node| node.get()),
        serving: problems.is_empty(),
        problems: problems.iter().map(|it| it.text.clone()).collect(),
        typed_problems: problems,
        replicas: groups
            .iter()
            .map(|group| replica_report(own, group))
            .collect(),
        release: env!("CARGO_PKG_VERSION").to_owned(),
        up_seconds: monotonic_now().duration_since(own.started).as_secs(),
        disk_free_bytes: own.health.disk().space.free_bytes,
        clock_unix_ms: own.clock.own_now().unix_ms(),
        clock_skew_ms: own.health.clock_skew_ms(),
        newest_format: own.newest_format.get(),
        holds_unencrypted: log_holds_unencrypted || own.holds_unencrypted.load(Ordering::Acquire),
        // Offers exist only for destinations that have a worker.
        effects_waiting: sum(|status| status.n_effects_offered).max(n_ready),
        timers_due: sum(|status| status.n_timers_overdue),
        drains_leaders: *own.drains_leaders.borrow(),
        document_kinds: DocumentKind::STORED
            .map(|kind| kind.word().to_owned())
            .to_vec(),
    }
}

fn replica_report(own: &LocalMember, group: &GroupHandle) -> wire::ReplicaReport {
    let leadership = group.leadership().borrow().clone();
    let metrics = group.metrics();
    let membership = group.membership();
    let ids = |replicas: &std::collections::BTreeSet<ReplicaId>| {
        replicas.iter().map(|replica| replica.get()).collect()
    };
    let standing_still = own.health.standing_still();
    let of_group = standing_still.iter().filter(|(id, _)| *id == group.group());
    let problem = leadership.stopped.or_else(|| group.lacks());
    let partitions = own.partitions.get().and_then(Weak::upgrade);
    let partition = group.group().partition().zip(partitions);
    let partition = partition.and_then(|(id, partitions)| partitions.all().get(&id).cloned());
    let stored_format = partition.map(|local| local.replica.lock().control().stored_format);
    wire::ReplicaReport {
        group: group.group().get(),
        replica: group.replica().get(),
        is_leader: leadership.is_leader,
        leader: leadership.leader.map_or(0, ReplicaId::get),
        term: leadership.term,
        last_index: metrics.last_index,
        applied_index: metrics.applied_index,
        voters: ids(&membership.settled_voters),
        learners: ids(&membership.learners),
        problem: problem.map_or_else(String::new, |reason| reason.to_string()),
        stored_format: stored_format.map_or(0, StoredFormat::get),
        standing_still: of_group.map(|(_, replica)| replica.get()).collect(),
    }
}

fn status_of(error: MetadataError) -> Status {
    let reason = error.to_string();
    match error {
        MetadataError::NodePlace { .. } => Status::invalid_argument(reason),
        MetadataError::Conflict { .. } => Status::aborted(reason),
        MetadataError::RevisionConflict { .. }
        | MetadataError::NotBootstrapped
        | MetadataError::NoDocuments
        | MetadataError::DocumentTwice { .. }
        | MetadataError::DocumentName { .. }
        | MetadataError::DocumentTooLarge { .. }
        | MetadataError::PublishTooLarge { .. }
        | MetadataError::CatalogFull { .. }
        | MetadataError::Setting { .. }
        | MetadataError::Refused { .. }
        | MetadataError::OutcomeUnknown => Status::unavailable(reason),
    }
}

#[cfg(test)]
mod tests;
