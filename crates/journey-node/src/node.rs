//! The state that the API and the background jobs share: partitions, catalog, routes and clock.

use std::collections::BTreeMap;
use std::fmt;
use std::future::Future;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use journey_archive::Archives;
use journey_consensus::MetadataHandle;
use journey_customer::insight::Learned;
use journey_customer::kernel::Command;
use journey_model::Catalog;
use journey_partition::{
    Answer, Clock, Intake, PartitionHandle, Refusal, SubmissionOrder, SubmitError, WorkerId,
};
use journey_storage::RebuildFiles;
use journey_transport::Dialer;
use journey_types::{
    ClusterIncarnations, ClusterKey, ConnectorId, CustomerKey, EffectOrigin, PartitionId,
    Timestamp, WorkspaceId, slot_of,
};
use tokio::sync::{oneshot, watch};
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use crate::access::{Access, AccessRules};
use crate::api_metrics::ApiMetrics;
use crate::archive::paced_reader::PacedReader;
use crate::audit_budget::AuditBudget;
use crate::backup_source::BackupSource;
use crate::changes::Watching;
use crate::connectors::{ConnectorRegistry, TestRate};
use crate::console_links::ConsoleLinks;
use crate::diagnostics::Diagnostics;
use crate::error::ServerError;
use crate::hosted::{Handles, HostedPartitions};
use crate::ingest_budget::{Budget, IngestLimits};
use crate::layout::{CurrentLayout, Layout, has_voters};
use crate::limits::{ANSWER_MAX, RETRY_AFTER_DISK};
use crate::quotas::Quotas;
use crate::received::live::LiveEvents;
use crate::received::store::RejectedStore;
use crate::router::channels::ForwardChannels;
use crate::router::liveness::Liveness;
use crate::router::outages::Outages;
use crate::routes::Routes;
use crate::sources::hosted::HostedSources;
use crate::status_source::StatusSource;
use crate::unserved::Unserved;
use crate::warning_gate::WarningGate;
use crate::work_budget::WorkBudget;
use crate::workers::connected::ConnectedWorkers;
use crate::workspace_rates::{WorkspaceLimiter, WorkspaceRates};

/// Commands of one partition's share of a request.
pub(crate) type Commands = Vec<(CustomerKey, Command)>;

/// The components of a [`Node`].
pub struct NodeParts {
    /// The clock.
    pub clock: Arc<dyn Clock>,
    /// The partitions of this node, and its catalog.
    pub hosted: HostedPartitions,
    /// The slot map and the progress of a resize.
    pub layout: CurrentLayout,
    /// The metadata group.
    pub metadata: MetadataHandle,
    /// The cluster's key.
    pub cluster_key: ClusterKey,
    /// The routing table of partition leaders.
    pub routes: Routes,
    /// The maximum election timeout.
    pub election_timeout: Duration,
    /// Opens connections to other nodes' APIs.
    pub dialer: Dialer,
    /// The connectors of this node.
    pub connectors: ConnectorRegistry,
    /// The base URL of the links in messages, without a trailing slash.
    pub public_url: Option<String>,
    /// Whether a listener of this node serves that URL.
    pub serves_public_url: bool,
    /// The rate limit of each workspace.
    pub rates: WorkspaceRates,
    /// The limits for concurrent `Ingest` calls.
    pub ingest_limits: IngestLimits,
    /// The source of replica status reports.
    pub status_source: Arc<dyn StatusSource>,
    /// The authentication and approval settings.
    pub access: AccessRules,
    /// The event archives of this node's replicas.
    pub archives: Arc<Archives>,
    /// The events that viewers are watching.
    pub live_events: LiveEvents,
    /// The events that its HTTP routes rejected.
    pub rejected_events: Arc<RejectedStore>,
    /// The files of a rebuild in the data directory.
    pub rebuild_files: RebuildFiles,
    /// The backup provider.
    pub backup_source: Arc<dyn BackupSource>,
    /// Creates console links. `None` if the node has no console.
    pub console: Option<Arc<dyn ConsoleLinks>>,
    /// The node's diagnostics.
    pub diagnostics: Arc<dyn Diagnostics>,
    /// The event sources of this node.
    pub sources: HostedSources,
    /// The budget for background work.
    pub work_budget: WorkBudget,
}

impl fmt::Debug for NodeParts {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "NodeParts({:?})", self.hosted)
    }
}

/// The runtime of one node, shared by the API and the background jobs.
pub struct Node {
    parts: NodeParts,
    n_workers: AtomicU64,
    rate_limit: WorkspaceLimiter,
    quotas: Quotas,
    budget: Budget,
    metrics: ApiMetrics,
    channels: ForwardChannels,
    pub(crate) liveness: Liveness,
    pub(crate) outages: Outages,
    pub(crate) serves_public_url: bool,
    pub(crate) link_warnings: WarningGate,
    /// For each cause of a bounce that blames the sender.
    pub(crate) sender_warnings: [WarningGate; 3],
    /// For each partition, its erasure count and the newest rejected event at the last check.
    pub(crate) erasure_checks: tokio::sync::Mutex<BTreeMap<PartitionId, (u64, String)>>,
    access: Access,
    stopping: CancellationToken,
    /// Reads event archives within the work budget.
    pub archive_reader: PacedReader,
    /// The workers that are connected to this node.
    pub connected_workers: ConnectedWorkers,
    /// The destinations for which effects wait in the partitions that this node leads.
    pub unserved: parking_lot::Mutex<std::collections::BTreeSet<Unserved>>,
    /// The rate limit of test messages.
    pub test_rate: TestRate,
    /// Limits the audit entries that record no change.
    pub audit_budget: AuditBudget,
    /// The latest results of change detection.
    pub watching: parking_lot::Mutex<Watching>,
    /// The consumers of the outbound stream, as of the last measurement of their lag.
    pub stream_consumers: parking_lot::Mutex<Vec<journey_proto::v1::StreamConsumer>>,
    /// Serializes publishes on this node. The compare-and-set on the revision rejects concurrent
    /// publishes from other nodes.
    pub publishing: tokio::sync::Mutex<()>,
}

impl fmt::Debug for Node {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "Node({:?})", self.parts.hosted)
    }
}

impl Node {
    /// Creates a node.
    #[must_use]
    pub fn new(mut parts: NodeParts) -> Self {
        let access = Access::new(std::mem::take(&mut parts.access), parts.metadata.clone());
        let rate_limit = WorkspaceLimiter::new(parts.rates.clone());
        let metadata = parts.metadata.current();
        let cluster_id = metadata.identity().map(|it| it.origin.cluster_id);
        Self {
            budget: Budget::new(parts.ingest_limits),
            archive_reader: PacedReader::new(parts.work_budget.clone()),
            n_workers: AtomicU64::new(0),
            rate_limit,
            quotas: Quotas::new(parts.metadata.clone()),
            metrics: ApiMetrics::default(),
            channels: ForwardChannels::new(parts.dialer.clone()).in_cluster(cluster_id),
            liveness: Liveness::new(parts.dialer.clone()),
            outages: Outages::new(parts.election_timeout),
            serves_public_url: parts.serves_public_url,
            link_warnings: WarningGate::default(),
            sender_warnings: Default::default(),
            erasure_checks: tokio::sync::Mutex::default(),
            access,
            parts,
            stopping: CancellationToken::new(),
            test_rate: TestRate::default(),
            audit_budget: AuditBudget::default(),
            connected_workers: ConnectedWorkers::default(),
            unserved: parking_lot::Mutex::default(),
            watching: parking_lot::Mutex::default(),
            stream_consumers: parking_lot::Mutex::default(),
            publishing: tokio::sync::Mutex::new(()),
        }
    }

    /// Authenticates callers and resolves their permissions.
    pub const fn access(&self) -> &Access {
        &self.access
    }

    /// The ingest budget, from which calls reserve capacity before they are decoded.
    pub const fn budget(&self) -> &Budget {
        &self.budget
    }

    /// The budget for background work.
    #[must_use]
    pub const fn work_budget(&self) -> &WorkBudget {
        &self.parts.work_budget
    }

    /// Ends streams gracefully when the API shuts down. Requests that were already read get a
    /// response, and clients continue on another node.
    pub fn end_streams(&self) {
        self.stopping.cancel();
    }

    /// The token that is cancelled when streams must end.
    pub const fn stopping(&self) -> &CancellationToken {
        &self.stopping
    }

    /// The event archives of this node's replicas.
    #[must_use]
    pub fn archives(&self) -> &Archives {
        &self.parts.archives
    }

    /// The events that viewers are watching.
    #[must_use]
    pub const fn live_events(&self) -> &LiveEvents {
        &self.parts.live_events
    }

    /// The events that its HTTP routes rejected.
    #[must_use]
    pub const fn rejected_events(&self) -> &Arc<RejectedStore> {
        &self.parts.rejected_events
    }

    /// The files of a rebuild in the data directory.
    #[must_use]
    pub const fn rebuild_files(&self) -> &RebuildFiles {
        &self.parts.rebuild_files
    }

    /// The event sources of this node.
    #[must_use]
    pub const fn sources(&self) -> &HostedSources {
        &self.parts.sources
    }

    /// The backup provider.
    pub fn backup_source(&self) -> &dyn BackupSource {
        self.parts.backup_source.as_ref()
    }

    pub(crate) const fn connector_registry(&self) -> &ConnectorRegistry {
        &self.parts.connectors
    }

    /// The base URL of the links in messages, without a trailing slash: the node's own, or else
    /// that of the shared brand.
    #[must_use]
    pub fn public_url(&self) -> Option<String> {
        let own = self.parts.public_url.clone();
        own.or_else(|| self.catalog().brand.public_url.clone())
    }

    /// Whether the node's configuration sets the public URL.
    pub(crate) const fn has_own_public_url(&self) -> bool {
        self.parts.public_url.is_some()
    }

    /// The connectors that this node lacks, each with the published journeys that call it. Calls to
    /// these connectors wait.
    #[must_use]
    pub fn missing_connectors(&self) -> BTreeMap<ConnectorId, Vec<String>> {
        let mut missing: BTreeMap<ConnectorId, Vec<String>> = BTreeMap::new();
        let Some(configured) = self.surroundings().connectors else {
            return missing;
        };
        for (journey, connector) in self.catalog().called_connectors() {
            if !configured.contains(&connector) {
                missing
                    .entry(connector)
                    .or_default()
                    .push(journey.to_string());
            }
        }
        missing
    }

    /// The current time on the node's clock.
    #[must_use]
    pub fn now(&self) -> Timestamp {
        self.parts.clock.now()
    }

    /// The current monotonic time.
    pub fn monotonic_now(&self) -> std::time::Instant {
        self.parts.clock.monotonic_now()
    }

    /// The node's diagnostics.
    pub fn diagnostics(&self) -> &dyn Diagnostics {
        &*self.parts.diagnostics
    }

    /// The newest catalog this node has compiled.
    #[must_use]
    pub fn catalog(&self) -> Arc<Catalog> {
        self.parts.hosted.catalog()
    }

    /// The metadata group.
    #[must_use]
    pub const fn metadata(&self) -> &MetadataHandle {
        &self.parts.metadata
    }

    /// The cluster and its incarnation.
    #[must_use]
    pub fn origin(&self) -> EffectOrigin {
        self.incarnations().origin()
    }

    /// The cluster and the incarnation that `stamp` belongs to.
    #[must_use]
    pub fn origin_at(&self, stamp: Timestamp) -> EffectOrigin {
        self.incarnations().origin_at(stamp)
    }

    /// The present incarnation and its predecessors.
    ///
    /// # Panics
    /// Before the cluster is created, when there is no [`Node`] yet.
    #[must_use]
    pub fn incarnations(&self) -> ClusterIncarnations {
        let incarnations = self.metadata().current().incarnations();
        incarnations.expect("a node serves once its cluster is founded")
    }

    /// Returns an ID for a new worker stream, unique within this node.
    pub fn next_worker_id(&self) -> WorkerId {
        WorkerId(self.n_workers.fetch_add(1, Ordering::Relaxed))
    }

    /// The partitions of this node: a set that changes.
    #[must_use]
    pub const fn hosted(&self) -> &HostedPartitions {
        &self.parts.hosted
    }

    /// The partitions of this node now, in id order.
    #[must_use]
    pub fn partitions(&self) -> Handles {
        self.parts.hosted.all()
    }

    /// The layout. It is at least as new as any metadata that this node has returned before.
    pub fn layout(&self) -> Arc<Layout> {
        self.parts.layout.get()
    }

    /// The layout, now and at each change.
    pub fn watch_layout(&self) -> watch::Receiver<Arc<Layout>> {
        self.parts.layout.watch()
    }

    /// The time since this node last saw a move begin, end or change its phase.
    pub fn move_phase_age(&self) -> Duration {
        self.parts.layout.move_phase_age()
    }

    /// Stores a new layout. Returns `false` if `old` is no longer the current layout. In both cases,
    /// [`Self::layout`] then returns a layout that is at least as new as the one that was compared.
    ///
    /// # Errors
    /// When the metadata group does not confirm the change, which may still take effect.
    pub async fn replace_layout(&self, old: &Layout, new: Layout) -> Result<bool, ServerError> {
        self.parts.layout.replace(old, &new).await
    }

    /// Whether a partition has all of its voters, and a leader.
    pub fn is_placed(&self, partition: PartitionId) -> bool {
        let routes = self.routes().watch();
        let has_leader = routes.borrow().leaders.contains_key(&partition);
        has_leader && has_voters(&self.metadata().current(), partition)
    }

    /// The number of partitions that own slots. It grows during a resize.
    pub fn n_partitions(&self) -> u32 {
        self.parts.layout.read(|it| it.slots.n_partitions())
    }

    /// The partitions that own slots, in ID order.
    pub fn partition_ids(&self) -> impl Iterator<Item = PartitionId> + use<> {
        (0..self.n_partitions()).map(PartitionId::new)
    }

    /// The partition that owns a customer's slot.
    #[must_use]
    pub fn partition_of(&self, customer: &CustomerKey) -> PartitionId {
        self.partition_of_slot(slot_of(&self.parts.cluster_key, customer))
    }

    /// The partition that owns a slot.
    pub fn partition_of_slot(&self, slot: journey_types::Slot) -> PartitionId {
        self.parts.layout.read(|it| it.slots.partition_of(slot))
    }

    /// The key for assigning customers to slots and for random draws.
    pub const fn cluster_key(&self) -> &ClusterKey {
        &self.parts.cluster_key
    }

    /// The handle of a partition, where this node runs it.
    #[must_use]
    pub fn partition(&self, partition: PartitionId) -> Option<PartitionHandle> {
        self.parts.hosted.get(partition)
    }

    /// The models with which the customer's partition decides on this node.
    #[must_use]
    pub fn learned_for(&self, customer: &CustomerKey) -> Arc<Learned> {
        let handle = self.partition(self.partition_of(customer));
        handle.map(|it| it.learned()).unwrap_or_default()
    }

    /// The workspace quotas.
    pub const fn quotas(&self) -> &Quotas {
        &self.quotas
    }

    /// The routing table of partition leaders.
    pub const fn routes(&self) -> &Routes {
        &self.parts.routes
    }

    /// The source of replica status reports.
    pub fn status_source(&self) -> &dyn StatusSource {
        self.parts.status_source.as_ref()
    }

    /// The provider of console links, if the node has a console.
    pub fn console(&self) -> Option<&dyn ConsoleLinks> {
        self.parts.console.as_deref()
    }

    /// How long a command waits for its partition.
    pub fn answer_max(&self) -> Option<Duration> {
        (!self.routes().is_alone()).then_some(ANSWER_MAX)
    }

    /// Connections to other nodes.
    pub const fn channels(&self) -> &ForwardChannels {
        &self.channels
    }

    /// The number of calls that this node has made to other nodes, by gRPC path.
    #[must_use]
    pub fn peer_calls(&self) -> BTreeMap<String, u64> {
        self.parts.dialer.call_counts()
    }

    /// The API metrics.
    #[must_use]
    pub const fn metrics(&self) -> &ApiMetrics {
        &self.metrics
    }

    /// Checks that there is enough disk space to write documents.
    ///
    /// # Errors
    /// [`ServerError::Overloaded`] while the disk is nearly full.
    pub fn admit_documents(&self) -> Result<(), ServerError> {
        let is_open = |partition: &PartitionHandle| partition.intake() == Intake::Open;
        if self.partitions().values().all(is_open) {
            return Ok(());
        }
        self.metrics.shed(Refusal::DiskLow.code(), 1);
        Err(ServerError::Overloaded {
            cause: Refusal::DiskLow.code(),
            subject: "disk".to_owned(),
            reason: Refusal::DiskLow.to_string(),
            retry_after: RETRY_AFTER_DISK,
        })
    }

    /// Submits commands without waiting. A full partition rejects all of them immediately.
    pub fn submit(
        &self,
        partition: PartitionId,
        commands: Commands,
        order: Option<SubmissionOrder>,
    ) -> Submitted {
        let Some(handle) = self.partition(partition) else {
            if let Some(order) = &order {
                order.refused_at_the_door(&commands);
            }
            return Submitted::Refused(Refusal::NotLeader);
        };
        if let Err(refusal) = self.admit_rate(&commands) {
            if let Some(order) = &order {
                order.refused_at_the_door(&commands);
            }
            return Submitted::Refused(refusal);
        }
        self.work_budget().note_ingest();
        match handle.submit(commands, order) {
            Ok(answers) => Submitted::Waiting(answers),
            Err(error) => Submitted::Refused(refusal_of(error)),
        }
    }

    /// Charges ingest, enroll and send commands to their workspace's rate limit. If one workspace
    /// exceeds its limit, all commands are rejected, to preserve their order.
    fn admit_rate(&self, commands: &Commands) -> Result<(), Refusal> {
        let quotas = self.quotas.all();
        if self.rate_limit.is_off() && quotas.is_empty() {
            return Ok(());
        }
        let mut by_workspace: BTreeMap<&WorkspaceId, usize> = BTreeMap::new();
        for (customer, command) in commands {
            if matches!(
                command,
                Command::Ingest { .. } | Command::Enroll(_) | Command::Send(_)
            ) {
                *by_workspace.entry(&customer.workspace).or_default() += 1;
            }
        }
        let now = Instant::now();
        for (workspace, n_events) in by_workspace {
            let quota = quotas.get(workspace);
            let per_second = quota.and_then(|quota| quota.events_per_second);
            self.rate_limit
                .admit(workspace, per_second, n_events, now)
                .map_err(|over| Refusal::WorkspaceRate {
                    per_second: over.per_second,
                    retry_after_ms: u64::try_from(over.retry_after.as_millis()).unwrap_or(u64::MAX),
                })?;
        }
        Ok(())
    }
}

fn refusal_of(error: SubmitError) -> Refusal {
    match error {
        SubmitError::Overloaded { n_waiting } => Refusal::PartitionBusy { n_waiting },
        SubmitError::WorkspaceBusy { n_waiting } => Refusal::WorkspaceBusy { n_waiting },
        SubmitError::DiskLow => Refusal::DiskLow,
        SubmitError::Closed => {
            let reason = "the partition is shutting down".to_owned();
            Refusal::NoSession { reason }
        }
    }
}

/// Awaits `future` with an optional timeout. Returns `None` on timeout.
pub async fn within<F: Future>(wait_max: Option<Duration>, future: F) -> Option<F::Output> {
    match wait_max {
        Some(wait_max) => tokio::time::timeout(wait_max, future).await.ok(),
        None => Some(future.await),
    }
}

/// The result of submitting commands to a partition.
#[derive(Debug)]
pub enum Submitted {
    /// The commands are queued, and their answers are pending.
    Waiting(oneshot::Receiver<Vec<Answer>>),
    /// The commands were rejected on admission and had no effect.
    Refused(Refusal),
}

impl Submitted {
    /// Waits for the answers, one for each of the commands.
    pub async fn answers(self, n_commands: usize, wait_max: Option<Duration>) -> Vec<Answer> {
        let refusal = match self {
            // A partition that goes away without answering may or may not have applied the
            // commands.
            Self::Waiting(answers) => match within(wait_max, answers).await {
                Some(Ok(answers)) if answers.len() == n_commands => return answers,
                Some(_) | None => Refusal::OutcomeUnknown,
            },
            Self::Refused(refusal) => refusal,
        };
        vec![Answer::Refused(refusal); n_commands]
    }
}
