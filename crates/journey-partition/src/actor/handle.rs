//! The node's interface to a partition: submit, read and subscribe. Admission control bounds the
//! pending submissions.

mod copies;
mod counts;
mod delivery;
mod identities;
mod leadership;
mod lookup_recovery;
mod moves;
mod producers;
mod scan;
mod standing;
mod unused_versions;
mod usage;

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU32, AtomicU64, Ordering};

use arc_swap::ArcSwapOption;
use journey_codec::{Control, Held};
use journey_customer::kernel::{Command, CustomerState};
use journey_model::Catalog;
use journey_storage::IndexPlace;
use journey_types::{
    BackupMark, CatalogRevision, CustomerKey, DURATION_BOUNDS_US, Histogram, HistogramCounts, Lsn,
    PartitionId, Timestamp,
};
use parking_lot::Mutex;
use ractor::{ActorCell, ActorRef};
use tokio::sync::{mpsc, oneshot};
use tracing::Span;

pub use self::lookup_recovery::LookupRecovery;
pub use self::scan::SweepProgress;
pub use self::standing::MemberCount;
use super::admission::{AdmissionStatus, Intake, PartitionAdmission, SubmitError};
use super::awaited_mark::{AwaitedMark, wait_control};
use super::limits::OLDEST_LOOKS_MAX;
use super::message::PartitionMessage;
use super::supervisor::PartitionOptions;
use crate::core::selection::InterimCounts;
use crate::core::{
    Answer, CoreOptions, Dispatch, Input, PartitionStatus, QuarantinedCommand, Refusal,
    SubmissionOrder, Subscription, WorkerId,
};
use crate::error::PartitionError;
use crate::replica::{MarkedSnapshot, Remembered, ReplicaStats, SnapshotSender};

type Subscriptions = BTreeMap<WorkerId, (Subscription, mpsc::Sender<Dispatch>)>;

/// The state that survives a restart of the actor.
pub(super) struct Shared {
    pub(super) options: PartitionOptions,
    /// The newest catalog the node has.
    pub(super) catalog: ArcSwapOption<Catalog>,
    /// The newest models that the node has.
    pub(super) learned: ArcSwapOption<journey_customer::insight::Learned>,
    /// Set before the actor is notified, so that an actor that restarts meanwhile sees it.
    is_elected: AtomicBool,
    /// Set after the actor is notified, so that no command overtakes the notification.
    leads: AtomicBool,
    subscriptions: Mutex<Subscriptions>,
    actor: Mutex<Option<ActorRef<PartitionMessage>>>,
    pub(super) admission: PartitionAdmission,
    n_handled: AtomicU64,
    activity: AtomicU64,
    /// Whether the actor has effects to offer, or is handling a message that may add some.
    pub(super) may_need_credit: AtomicBool,
    n_failures: AtomicU64,
    /// Customers that the running sweep has visited.
    pub(super) n_swept: AtomicU64,
    pub(super) interim_counts: Mutex<Option<Arc<InterimCounts>>>,
    pub(super) is_sweeping: AtomicBool,
    pub(super) has_inherited_claims: AtomicBool,
    n_partitions: AtomicU32,
    /// The latency of loading customers from storage.
    pub(super) activation_us: Histogram,
    stopped: Mutex<Option<String>>,
    pub(super) identities: identities::Identities,
}

impl fmt::Debug for Shared {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "Partition({})", self.options.partition)
    }
}

impl Shared {
    pub(super) fn new(options: PartitionOptions) -> Self {
        Self {
            admission: PartitionAdmission::new(options.requests_max),
            n_handled: AtomicU64::new(0),
            activity: AtomicU64::new(0),
            may_need_credit: AtomicBool::new(true),
            n_failures: AtomicU64::new(0),
            n_swept: AtomicU64::new(0),
            interim_counts: Mutex::default(),
            is_sweeping: AtomicBool::new(false),
            has_inherited_claims: AtomicBool::new(false),
            n_partitions: AtomicU32::new(options.n_partitions),
            activation_us: Histogram::new(DURATION_BOUNDS_US),
            options,
            catalog: ArcSwapOption::empty(),
            learned: ArcSwapOption::empty(),
            is_elected: AtomicBool::new(false),
            leads: AtomicBool::new(false),
            subscriptions: Mutex::default(),
            actor: Mutex::default(),
            stopped: Mutex::default(),
            identities: identities::Identities::default(),
        }
    }

    pub(super) const fn partition(&self) -> PartitionId {
        self.options.partition
    }

    pub(super) fn core_options(&self) -> CoreOptions {
        CoreOptions {
            decide: self.options.decide,
            former_incarnations: Arc::clone(&self.options.former_incarnations),
            cluster_key: self.options.cluster_key,
            hosted_customers_max: self.options.hosted_customers_max,
            memory: self.options.memory,
            opener_seed: self.options.opener_seed,
            clock_step_max: self.options.clock_step_max,
            delivery: self.options.delivery.clone(),
            n_partitions: self.n_partitions.load(Ordering::Acquire),
        }
    }

    pub(super) fn is_elected(&self) -> bool {
        self.is_elected.load(Ordering::Acquire)
    }

    pub(super) fn subscriptions(&self) -> Vec<(Subscription, mpsc::Sender<Dispatch>)> {
        self.subscriptions.lock().values().cloned().collect()
    }

    pub(super) fn set_actor(&self, actor: ActorRef<PartitionMessage>) {
        *self.actor.lock() = Some(actor);
    }

    pub(super) fn set_stopped(&self, reason: String) {
        *self.stopped.lock() = Some(reason);
    }

    pub(super) fn count_failure(&self) {
        self.n_failures.fetch_add(1, Ordering::Relaxed);
    }

    /// See [`PartitionHandle::activity`].
    pub(super) fn note_activity(&self, message: &PartitionMessage) {
        if !matches!(message, PartitionMessage::Status(_)) {
            self.activity.fetch_add(1, Ordering::Relaxed);
        }
    }

    pub(super) fn count_handled(&self) {
        self.n_handled.fetch_add(1, Ordering::Relaxed);
    }

    /// Sends a message, or drops it if the actor is not running. `take_up` restores the catalog,
    /// models, leadership and subscriptions of a restarted actor.
    fn send_if_running(&self, message: PartitionMessage) {
        if self.send(message).is_err() {
            tracing::debug!(
                partition_id = self.partition().get(),
                "partition actor is not running"
            );
        }
    }

    fn send(&self, message: PartitionMessage) -> Result<(), Closed> {
        self.note_activity(&message);
        let actor = self.actor.lock().clone().ok_or(Closed)?;
        actor.send_message(message).map_err(|_| Closed)
    }
}

/// The partition's actor is not running.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("the partition is not running")]
pub struct Closed;

/// A partition of this node. Cheap to clone.
#[derive(Debug, Clone)]
pub struct PartitionHandle {
    shared: Arc<Shared>,
    supervisor: ActorCell,
}

impl PartitionHandle {
    pub(super) const fn new(shared: Arc<Shared>, supervisor: ActorCell) -> Self {
        Self { shared, supervisor }
    }

    /// The partition.
    #[must_use]
    pub fn partition(&self) -> PartitionId {
        self.shared.partition()
    }

    /// The reason why the partition has stopped, or `None` if it is running.
    #[must_use]
    pub fn stopped(&self) -> Option<String> {
        self.shared.stopped.lock().clone().or_else(|| {
            self.shared
                .options
                .replica
                .lock()
                .stopped()
                .map(str::to_owned)
        })
    }

    /// Submits the commands of one request without waiting.
    ///
    /// The receiver gets one answer per command, in order, once all entries that they depend on are
    /// applied. If it closes without answers, the outcome is unknown.
    ///
    /// # Errors
    /// [`SubmitError`]: no command took effect.
    pub fn submit(
        &self,
        commands: Vec<(CustomerKey, Command)>,
        order: Option<SubmissionOrder>,
    ) -> Result<oneshot::Receiver<Vec<Answer>>, SubmitError> {
        let permit = self.shared.admission.admit(&commands).inspect_err(|_| {
            if let Some(order) = &order {
                order.refused_at_the_door(&commands);
            }
        })?;
        let (answers, receiver) = oneshot::channel();
        let message = PartitionMessage::Submit {
            commands,
            order,
            answers,
            permit,
            span: Span::current(),
        };
        self.shared
            .send(message)
            .map_err(|Closed| SubmitError::Closed)?;
        Ok(receiver)
    }

    /// Sets the kinds of work to admit. Requests that are already admitted continue.
    pub fn set_intake(&self, intake: Intake) {
        self.shared.admission.set_intake(intake);
    }

    /// The kinds of work that are admitted.
    #[must_use]
    pub fn intake(&self) -> Intake {
        self.shared.admission.intake()
    }

    /// The numbers of pending and rejected requests.
    #[must_use]
    pub fn admission(&self) -> AdmissionStatus {
        self.shared.admission.status()
    }

    /// The number of messages that the actor has handled, across restarts. It should keep
    /// increasing while requests are pending.
    #[must_use]
    pub fn n_handled(&self) -> u64 {
        self.shared.n_handled.load(Ordering::Relaxed)
    }

    /// A number that changes when a message is sent to the actor, and when the actor starts to
    /// handle one. Requests for its [status](Self::status) do not count.
    #[must_use]
    pub fn activity(&self) -> u64 {
        self.shared.activity.load(Ordering::Relaxed)
    }

    /// The number of actor failures. After each, the supervisor restarted the actor or gave up.
    #[must_use]
    pub fn n_failures(&self) -> u64 {
        self.shared.n_failures.load(Ordering::Relaxed)
    }

    /// The latency of loading customers from storage, in microseconds, across actor restarts.
    #[must_use]
    pub fn activation_us(&self) -> HistogramCounts {
        self.shared.activation_us.counts()
    }

    /// Whether this replica holds the leader lease, so that no other replica can lead yet.
    ///
    /// Reads are then stale by less than an election timeout. Without the lease,
    /// [`Self::prove_leadership`] may still succeed.
    #[must_use]
    pub fn holds_lease(&self) -> bool {
        self.shared.options.journal.holds_lease()
    }

    /// Proves that this replica is the leader after this call, so that the next read is
    /// linearizable.
    ///
    /// # Errors
    /// When leadership cannot be confirmed.
    ///
    /// # Cancel safety
    /// Safe.
    pub async fn prove_leadership(&self) -> Result<(), Refusal> {
        let (done, receiver) = oneshot::channel();
        self.shared
            .send(PartitionMessage::Read(done))
            .map_err(|Closed| Refusal::NotLeader)?;
        receiver.await.unwrap_or(Err(Refusal::NotLeader))
    }

    /// Journals a backup mark and opens a snapshot of this replica at the mark.
    ///
    /// The snapshot contains every write acknowledged before this call. With `changed_since`, it
    /// omits customers that have had no turn since then.
    ///
    /// # Errors
    /// When this replica is not the leader, or cannot write now. The mark may still be in the
    /// journal. The next backup uses a new mark.
    ///
    /// # Cancel safety
    /// Safe: no state is retained for a cancelled call.
    pub async fn snapshot_at_mark(
        &self,
        mark: BackupMark,
        changed_since: Option<Timestamp>,
    ) -> Result<SnapshotSender, String> {
        let replica = &self.shared.options.replica;
        let awaited = MarkedSnapshot::awaiting(replica, mark, changed_since);
        let awaited = awaited.map_err(|error| error.to_string())?;
        let (done, receiver) = oneshot::channel();
        let sent = self.shared.send(PartitionMessage::MarkBackup(mark, done));
        sent.map_err(|closed| closed.to_string())?;
        let marked = receiver.await.unwrap_or(Err(Refusal::NotLeader));
        marked.map_err(|refusal| refusal.to_string())?;
        awaited.open().map_err(|error| error.to_string())
    }

    /// Starts to wait for a mark that the leader is about to journal. Also works on a follower.
    ///
    /// # Errors
    /// When the replica is stopped, is replaying its log, is already at this mark, or is waiting
    /// for another mark.
    pub fn await_mark(&self, mark: BackupMark) -> Result<AwaitedMark, String> {
        let replica = &self.shared.options.replica;
        let awaited = MarkedSnapshot::awaiting(replica, mark, Some(Timestamp::MAX));
        Ok(AwaitedMark {
            awaited: awaited.map_err(|error| error.to_string())?,
            mark,
            replica: Arc::clone(replica),
            applied: self.shared.options.applied.clone(),
        })
    }

    /// Waits until the replica has applied the entry.
    ///
    /// # Errors
    /// [`Closed`] when the applier stops first.
    ///
    /// # Cancel safety
    /// Safe.
    pub async fn wait_applied(&self, lsn: Lsn) -> Result<(), Closed> {
        let mut applied = self.shared.options.applied.clone();
        applied
            .wait_for(|applied| *applied >= lsn)
            .await
            .map(|_| ())
            .map_err(|_| Closed)
    }

    /// Waits until the replica has adopted the catalog of that revision or a later one.
    ///
    /// # Errors
    /// [`Closed`] when the applier stops first.
    ///
    /// # Cancel safety
    /// Safe.
    pub async fn wait_catalog(&self, revision: CatalogRevision) -> Result<(), Closed> {
        let options = &self.shared.options;
        let has_adopted = |control: &Control| control.catalog_revision >= revision;
        let applied = options.applied.clone();
        let has_come = wait_control(&options.replica, applied, has_adopted).await;
        has_come.ok_or(Closed)
    }

    /// Offers a newer catalog; the partition adopts it through its journal.
    pub fn offer_catalog(&self, catalog: Arc<Catalog>) {
        self.shared.catalog.store(Some(Arc::clone(&catalog)));
        self.input(Input::CatalogOffered(catalog));
    }

    /// Subscribes a worker stream. Its channel must have capacity for all its credit. An effect
    /// that does not fit is returned to the core as unsent.
    pub fn subscribe(&self, subscription: Subscription, dispatches: mpsc::Sender<Dispatch>) {
        let kept = (subscription.clone(), dispatches.clone());
        self.shared
            .subscriptions
            .lock()
            .insert(subscription.worker, kept);
        self.shared.send_if_running(PartitionMessage::Subscribe {
            subscription,
            dispatches,
        });
    }

    /// Ends a subscription.
    pub fn unsubscribe(&self, worker: WorkerId) {
        self.shared.subscriptions.lock().remove(&worker);
        self.shared
            .send_if_running(PartitionMessage::Unsubscribe(worker));
    }

    /// Reports that a worker's shared credit has grown. A partition without effects is not woken.
    /// Returns whether this one was.
    pub fn credit_added(&self, worker: WorkerId) -> bool {
        let may_need_credit = self.shared.may_need_credit.load(Ordering::SeqCst);
        if may_need_credit {
            self.input(Input::CreditAdded(worker));
        }
        may_need_credit
    }

    /// Reports an operator's confirmation that the clock is correct after a jump.
    pub fn accept_clock(&self) {
        self.input(Input::AcceptClock);
    }

    fn input(&self, input: Input) {
        self.shared
            .send_if_running(PartitionMessage::Input(Box::new(input)));
    }

    /// A summary of the leader's state.
    ///
    /// # Errors
    /// [`Closed`] when the actor is not running.
    ///
    /// # Cancel safety
    /// Safe.
    pub async fn status(&self) -> Result<PartitionStatus, Closed> {
        let (status, receiver) = oneshot::channel();
        self.shared.send(PartitionMessage::Status(status))?;
        receiver.await.map_err(|_| Closed)
    }

    /// The commands for which `decide` panicked, oldest first.
    ///
    /// # Errors
    /// [`Closed`] when the actor is not running.
    ///
    /// # Cancel safety
    /// Safe.
    pub async fn quarantined(&self) -> Result<Vec<QuarantinedCommand>, Closed> {
        let (commands, receiver) = oneshot::channel();
        self.shared.send(PartitionMessage::Quarantine(commands))?;
        receiver.await.map_err(|_| Closed)
    }

    /// A page of the customers that are parked, or have dead letters or quarantined commands. They
    /// are ordered by the time of their oldest incident, and then by key.
    ///
    /// # Errors
    /// When storage fails.
    pub fn incident_customers(
        &self,
        after: Option<&(Timestamp, CustomerKey)>,
        n_max: usize,
    ) -> Result<Vec<(Timestamp, CustomerKey)>, PartitionError> {
        self.shared
            .options
            .replica
            .lock()
            .incident_customers(after, n_max)
    }

    /// The totals of dead letters and of quarantined commands, in that order.
    #[must_use]
    pub fn held(&self) -> (Held, Held) {
        let replica = self.shared.options.replica.lock();
        let control = replica.control();
        (control.dead_letters, control.quarantined)
    }

    /// The time of the oldest dead letter, for the metric of its age. The scan is bounded. If many
    /// customers have older incidents of other kinds, the result may be too recent or `None`.
    ///
    /// # Errors
    /// When storage fails.
    pub fn oldest_dead_letter(&self) -> Result<Option<Timestamp>, PartitionError> {
        let mut replica = self.shared.options.replica.lock();
        let mut oldest: Option<Timestamp> = None;
        for (since, key) in replica.incident_customers(None, OLDEST_LOOKS_MAX)? {
            if oldest.is_some_and(|oldest| oldest <= since) {
                break;
            }
            let state = replica.customer(&key)?;
            let letters = state
                .iter()
                .flat_map(|state| state.incidents.dead_letters.values());
            let of_customer = letters.map(|letter| letter.since).min();
            oldest = [oldest, of_customer].into_iter().flatten().min();
        }
        Ok(oldest)
    }

    /// A customer's committed state.
    ///
    /// # Errors
    /// When storage fails.
    pub fn customer(
        &self,
        key: &CustomerKey,
    ) -> Result<Option<Arc<CustomerState>>, PartitionError> {
        self.replica_serving(key)?.customer(key)
    }

    /// A customer's committed state, with the decisions that are stored outside it.
    ///
    /// # Errors
    /// When storage fails.
    pub fn remembered(
        &self,
        key: &CustomerKey,
        now: Timestamp,
    ) -> Result<Option<Remembered>, PartitionError> {
        self.replica_serving(key)?.remembered(key, now)
    }

    /// A page of the customers with effects that have no outcome yet, in index order.
    ///
    /// # Errors
    /// When storage fails.
    pub fn open_effects(
        &self,
        after: Option<&IndexPlace>,
        n_max: usize,
    ) -> Result<Vec<IndexPlace>, PartitionError> {
        let replica = self.shared.options.replica.lock();
        replica.open_effects(after, n_max)
    }

    /// Metrics of the replica.
    #[must_use]
    pub fn replica_stats(&self) -> ReplicaStats {
        self.shared.options.replica.lock().stats()
    }

    /// Metrics of the replica, or `None` if it is locked. Never blocks on a stuck replica.
    #[must_use]
    pub fn replica_stats_if_free(&self) -> Option<ReplicaStats> {
        let replica = self.shared.options.replica.try_lock()?;
        Some(replica.stats())
    }

    /// Like [`Self::stopped`], but skips the replica if it is locked.
    #[must_use]
    pub fn stopped_if_free(&self) -> Option<String> {
        let told = self.shared.stopped.lock().clone();
        told.or_else(|| {
            let replica = self.shared.options.replica.try_lock()?;
            replica.stopped().map(str::to_owned)
        })
    }

    /// How many timers are due at or before the instant, counted up to a bound.
    ///
    /// # Errors
    /// When storage fails.
    pub fn n_timers_due(&self, at: Timestamp, n_max: usize) -> Result<usize, PartitionError> {
        Ok(self
            .shared
            .options
            .replica
            .lock()
            .timers_due(None, at, n_max)?
            .len())
    }

    /// Stops the partition's actors. Requests in flight get no answers, so their outcome is
    /// unknown.
    ///
    /// # Cancel safety
    /// Safe: the shutdown continues.
    pub async fn stop(&self) {
        let actor = self.shared.actor.lock().take();
        if let Some(actor) = actor {
            drop(actor.stop_and_wait(None, None).await);
        }
        drop(self.supervisor.stop_and_wait(None, None).await);
    }
}
