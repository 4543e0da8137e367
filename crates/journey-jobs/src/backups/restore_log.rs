//! Keeps a restore from undoing erasures, refusals, merges and token revocations.
//!
//! Each partition's leader applies the partition's erasures to the backups and writes its changes
//! to the [`RestoreLog`]. The metadata leader writes the valid tokens.

mod opt_outs;
pub(super) mod replay;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use futures::StreamExt as _;
use futures::future::join;
use futures::stream::FuturesUnordered;
use journey_backup::{BackupError, Change, ChangeKind, OptOut, PartitionLog, RestoreLog, TokenLog};
use journey_consensus::{MetadataState, SettingKind};
use journey_node::error::{ServerError, internal};
use journey_node::identity::backup_erasure::erase_from_place;
use journey_node::job::{Job, JobSpec, Next};
use journey_node::link_keys::stored as link_key;
use journey_node::node::Node;
use journey_node::restore_hold::RestoreHold;
use journey_node::work_budget::WorkKind;
use journey_partition::{PartitionError, PartitionHandle};
use journey_types::{
    CustomerKey, Lsn, PartitionId, Slot, SlotMap, TimeSpan, Timestamp, with_sources,
};
use tokio::time::{Instant, sleep};
use tokio_util::sync::CancellationToken;

use self::opt_outs::OptOuts;
use super::Backups;
use super::place::{BackupPlace, refused};
use crate::limits::RESTORE_LOG_WRITES_MAX;

/// Shortest interval between polls for changes, which bounds the loss in a disaster.
const POLL_INTERVAL_MIN: Duration = Duration::from_millis(50);
/// The pause after a poll, in multiples of its duration. It limits the writes to a slow destination.
const PAUSE_FACTOR: u32 = 10;
/// Longest interval between polls for changes.
const POLL_INTERVAL: Duration = Duration::from_secs(2);
/// Interval at which unchanged files are rewritten, so that a restore can report a recent time.
const REFRESH_INTERVAL: Duration = Duration::from_secs(60);
/// An older file of tokens is from a former coordinator. It allows for a few missed refreshes.
pub(super) const TOKENS_AGE_MAX: Duration = REFRESH_INTERVAL.saturating_mul(5);
/// Delay after a failure. It keeps a broken destination from flooding the node's log.
const RETRY_DELAY: Duration = Duration::from_secs(15);
/// How long a file keeps moved slots after the last move, while all partitions have leaders. Their
/// new leader needs seconds, so after this time it must be writing to another destination.
const MOVED_SLOTS_MAX: Duration = Duration::from_secs(600);
/// How far the clock of the node that takes a backup may be ahead. Beyond that, an erasure during
/// the backup waits for the `backup-erasure` job.
const CLOCK_SKEW_MAX: TimeSpan = TimeSpan::from_secs(300);

/// What this node last wrote to the file of a partition.
#[derive(Debug, Default)]
pub(super) struct Logged {
    /// The number of the partition's erasure steps that the file reflects.
    pub(super) n_erasures: u64,
    /// The slots of the customers that the file names.
    pub(super) slots: BTreeSet<Slot>,
}

/// Records refusals, merges, erasures and token revocations at the backup destination.
#[derive(Clone)]
pub(crate) struct RestoreLogWriter {
    node: Arc<Node>,
    backups: Arc<Backups>,
    /// When the backups were last listed, and the newest backup at that time.
    refreshed: Option<(Instant, Option<Timestamp>)>,
    /// The time of the oldest backup. Without a backup, there is nothing to log.
    oldest: Option<Timestamp>,
    led: BTreeMap<PartitionId, LedPartition>,
    /// The credentials that this node wrote last, without their time.
    tokens: Option<TokenLog>,
    /// Whether the backups may lack an erasure.
    must_erase: bool,
    /// When this job last found new erasures in a led partition.
    erased_at: Option<Timestamp>,
    erasures_up_to: Timestamp,
    /// The job's start, or the last time at which it saw a partition without a leader.
    all_led_since: Instant,
}

#[derive(Clone, Default)]
struct LedPartition {
    opt_outs: OptOuts,
    n_erasures: u64,
    /// The entry that the replica had applied before the last read. An idle replica is not read.
    applied: Option<Lsn>,
    /// The slot map from which `opt_outs` last took its slots.
    owners: Option<SlotMap>,
    /// The slots that the partition's file covers. `None` until this leader has written it.
    covered: Option<BTreeSet<Slot>>,
}

/// The result of one poll of the led partitions.
struct Round {
    handles: BTreeMap<PartitionId, PartitionHandle>,
    /// The time before the first read.
    now: Timestamp,
    /// The time of the oldest backup.
    oldest: Timestamp,
    /// Whether the backups were listed again.
    is_refresh: bool,
    has_erasures: bool,
}

impl Job for RestoreLogWriter {
    fn spec(&self) -> JobSpec {
        JobSpec::new("restore-log")
    }

    async fn step(&mut self, _: &CancellationToken) -> Next {
        if RestoreHold::is_active(&self.node.metadata().current()) {
            self.backups.note_logged();
            return Next::After(POLL_INTERVAL);
        }
        let began_at = Instant::now();
        if let Err(error) = Box::pin(self.update()).await {
            return Next::After(self.note_failure(&error));
        }
        let is_scanning = self.led.values().any(|it| !it.opt_outs.is_complete());
        // An empty mount point looks like a destination without backups.
        let has_lost_backups = self.oldest.is_none() && self.backups.expects_backups();
        if !is_scanning && !has_lost_backups {
            self.backups.note_logged();
        }
        Next::After(if is_scanning {
            Duration::ZERO
        } else if self.oldest.is_some() {
            (began_at.elapsed() * PAUSE_FACTOR).clamp(POLL_INTERVAL_MIN, POLL_INTERVAL)
        } else {
            POLL_INTERVAL
        })
    }
}

impl RestoreLogWriter {
    /// Returns the job if the node has a destination and a key for backups.
    pub(crate) fn of(node: Arc<Node>, backups: &Arc<Backups>) -> Option<Self> {
        backups.has_restore_log().then(|| Self {
            node,
            backups: Arc::clone(backups),
            refreshed: None,
            oldest: None,
            led: BTreeMap::new(),
            tokens: None,
            must_erase: false,
            erased_at: None,
            erasures_up_to: Timestamp::EPOCH,
            all_led_since: Instant::now(),
        })
    }

    async fn update(&mut self) -> Result<(), ServerError> {
        let Some(mut round) = self.read().await? else {
            return Ok(());
        };
        let began_at = round.now;
        let is_due = round.has_erasures || round.is_refresh;
        if !self.must_erase || (is_due && self.erase(&mut round).await) {
            self.erasures_up_to = began_at;
        }
        self.write(&round).await
    }

    /// Follows the changes of the led partitions. Returns `None` if there is no backup.
    async fn read(&mut self) -> Result<Option<Round>, ServerError> {
        let is_refresh = self.refresh().await?;
        let mut handles = BTreeMap::clone(&self.node.partitions());
        handles.retain(|_, handle| handle.leads());
        self.led.retain(|id, _| handles.contains_key(id));
        let Some(oldest) = self.oldest else {
            self.led.clear();
            self.clear_after_erasures(&handles).await?;
            return Ok(None);
        };
        let (now, scan_until) = (self.node.now(), Instant::now() + POLL_INTERVAL);
        let mut has_erasures = false;
        for handle in handles.values() {
            has_erasures |= self.follow(handle, oldest, scan_until).await?;
        }
        Ok(Some(Round {
            handles,
            now,
            oldest,
            is_refresh,
            has_erasures,
        }))
    }

    /// Writes the files that have changed.
    async fn write(&mut self, round: &Round) -> Result<(), ServerError> {
        let rewrites_all = round.is_refresh || round.has_erasures;
        self.write_tokens(round.is_refresh).await?;
        for led in self.led.values_mut() {
            let is_covered = led.covered.as_ref() == Some(led.opt_outs.slots());
            led.opt_outs.is_dirty |= rewrites_all || !is_covered;
        }
        self.write_partitions(round).await?;
        if rewrites_all {
            self.clear_orphans(round.oldest).await?;
        }
        Ok(())
    }

    /// Writes the due files concurrently. After a failure, it starts no further write.
    async fn write_partitions(&mut self, round: &Round) -> Result<(), ServerError> {
        let expired_before = self.moved_slots_expire_before(round.now, round.oldest);
        if !self.led.values().any(LedPartition::is_due) {
            return Ok(());
        }
        let (node, backups) = (&*self.node, &*self.backups);
        let log = &open(node, backups)?;
        let erasures_up_to_ms = self.erasures_up_to.unix_ms();
        let mut writes = FuturesUnordered::new();
        let mut outcome: Result<(), ServerError> = Ok(());
        for (partition, led) in &mut self.led {
            let (Some(handle), true) = (round.handles.get(partition), led.is_due()) else {
                continue;
            };
            writes.push(async move {
                // A deposed leader must not overwrite the file of its successor.
                if handle.prove_leadership().await.is_ok() {
                    let (opt_outs, mut changes) = led.opt_outs.since(round.oldest);
                    let catalog = node.catalog();
                    changes.retain(|it| !is_of_deleted_workspace(it, &catalog));
                    let file = PartitionLog {
                        opt_outs_up_to_ms: round.now.unix_ms(),
                        erasures_up_to_ms,
                        opt_outs,
                        changes,
                        ..PartitionLog::default()
                    };
                    let logged = led.write(node, log, handle, file, expired_before).await?;
                    backups.logged.lock().insert(*partition, logged);
                }
                Ok::<(), ServerError>(())
            });
            if writes.len() == RESTORE_LOG_WRITES_MAX
                && let Some(Err(error)) = writes.next().await
            {
                outcome = Err(error);
                break;
            }
        }
        // A cancelled write could still replace its file, so all started writes finish.
        while let Some(written) = writes.next().await {
            outcome = outcome.and(written);
        }
        outcome
    }

    fn moved_slots_expire_before(&mut self, now: Timestamp, oldest: Timestamp) -> Timestamp {
        let routes = self.node.routes().table();
        let mut partitions = self.node.partition_ids();
        if !partitions.all(|id| routes.leaders.contains_key(&id)) {
            self.all_led_since = Instant::now();
        }
        // After a stalled move, the coverage of its slots is old before the target can write them.
        let stable_for = self.all_led_since.elapsed().min(self.node.move_phase_age());
        if stable_for < MOVED_SLOTS_MAX {
            return oldest;
        }
        oldest.max(now.minus(TimeSpan::from_duration(MOVED_SLOTS_MAX)))
    }

    /// The leader of the first partition clears the files of partitions that do not exist.
    async fn clear_orphans(&self, expired_before: Timestamp) -> Result<(), ServerError> {
        let layout = self.node.layout();
        let first = self.node.partition(PartitionId::new(0));
        if layout.resize.is_some() || !first.is_some_and(|handle| handle.leads()) {
            return Ok(());
        }
        let log = open(&self.node, &self.backups)?;
        let cleared = log.clear_orphans(&layout.slots, expired_before.unix_ms());
        cleared.await.map_err(not_written)
    }

    /// Without a backup, nothing is logged, but an earlier file may still name an erased customer,
    /// or a customer whose erasure will happen in another partition.
    async fn clear_after_erasures(
        &self,
        handles: &BTreeMap<PartitionId, PartitionHandle>,
    ) -> Result<(), ServerError> {
        let logged = &self.backups.logged;
        for (partition, handle) in handles {
            let (n_erasures, _) = handle.n_erasures().map_err(internal)?;
            let is_clean = |it: &Logged| it.n_erasures >= n_erasures && it.slots.is_empty();
            let is_clean = logged.lock().get(partition).map(is_clean);
            if !is_clean.unwrap_or_else(|| n_erasures == 0 && handle.moves().released.is_empty()) {
                let log = open(&self.node, &self.backups)?;
                log.clear_partition(*partition).await.map_err(not_written)?;
                self.clear_orphans(self.node.now()).await?;
                let slots = BTreeSet::new();
                logged
                    .lock()
                    .insert(*partition, Logged { n_erasures, slots });
            }
        }
        Ok(())
    }

    /// Lists the backups if that is due or a backup has finished. Returns whether it did.
    async fn refresh(&mut self) -> Result<bool, ServerError> {
        let newest = self.backups.last_success_of_any_date();
        let unchanged = self.refreshed.filter(|(_, known)| *known == newest);
        if unchanged.is_some_and(|(at, _)| at.elapsed() < REFRESH_INTERVAL) {
            return Ok(false);
        }
        // A backup that ran during an erasure may contain the erased customer. After a failure, this
        // job may have missed earlier backups.
        let began_at = self.refreshed.and(newest).unwrap_or(Timestamp::EPOCH);
        let since = began_at.minus(CLOCK_SKEW_MAX);
        self.must_erase |= unchanged.is_none() && self.erased_at.is_some_and(|at| at >= since);
        self.oldest = Arc::clone(&self.backups).oldest(None).await?;
        self.refreshed = Some((Instant::now(), newest));
        Ok(true)
    }

    /// Updates the opt-outs of a partition. Returns whether the partition has new erasures.
    async fn follow(
        &mut self,
        handle: &PartitionHandle,
        oldest: Timestamp,
        scan_until: Instant,
    ) -> Result<bool, ServerError> {
        // After a failure the entry stays removed, so the next step scans the partition again.
        let mut led = self.led.remove(&handle.partition()).unwrap_or_default();
        let (n_known, cluster_key) = (led.n_erasures, *self.node.cluster_key());
        let owners = self.node.layout().slots.clone();
        // After the proof, this replica has applied every move that the slot map reflects. The
        // exception is a move that a recovery has lost, whose slots arrive later.
        if led.owners.as_ref() != Some(&owners) && handle.prove_leadership().await.is_ok() {
            led.owners = led.opt_outs.serve(handle, &owners).then_some(owners);
        }
        let applied = Some(handle.applied());
        while led.applied != applied || !led.opt_outs.is_complete() {
            led.applied = applied;
            let (work, handle) = (
                self.node.work_budget().begin(WorkKind::Maintenance),
                handle.clone(),
            );
            let read = tokio::task::spawn_blocking(move || {
                let (n_erasures, _) = handle.n_erasures()?;
                let is_after_erasure = n_erasures != led.n_erasures;
                led.opt_outs
                    .follow(&handle, &cluster_key, is_after_erasure)?;
                led.n_erasures = n_erasures;
                led.opt_outs.scan_page(&handle, &cluster_key, oldest)?;
                led.opt_outs.drop_moved(&handle);
                Ok::<_, PartitionError>(led)
            });
            led = read.await.map_err(internal)?.map_err(internal)?;
            work.rest().await;
            if Instant::now() > scan_until {
                break;
            }
        }
        let has_erasures = led.n_erasures != n_known;
        if has_erasures {
            (self.must_erase, self.erased_at) = (true, Some(self.node.now()));
        }
        self.led.insert(handle.partition(), led);
        Ok(has_erasures)
    }

    /// Applies the erasures to the backups, and returns whether that succeeded. After a failure, the
    /// next refresh retries.
    ///
    /// An erasure that compacts keys can take minutes. Opt-outs are logged in the meantime, and
    /// `round` advances with them.
    async fn erase(&mut self, round: &mut Round) -> bool {
        self.must_erase = false;
        let (node, done) = (Arc::clone(&self.node), CancellationToken::new());
        let erasing = async {
            let erased = erase_from_place(&node, None).await;
            done.cancel();
            erased
        };
        let logging = async {
            let mut delay = POLL_INTERVAL;
            while done.run_until_cancelled(sleep(delay)).await.is_some() {
                delay = match self.advance(round).await {
                    Ok(()) => {
                        self.backups.note_logged();
                        POLL_INTERVAL
                    }
                    Err(error) => self.note_failure(&error),
                };
            }
        };
        let (erased, ()) = join(Box::pin(erasing), Box::pin(logging)).await;
        if self.must_erase {
            // More erasures have arrived. A refresh makes the next step apply them.
            self.refreshed = None;
        }
        if let Err(status) = &erased {
            self.must_erase = true;
            tracing::warn!(
                reason = status.message(),
                "backups may still contain erased customers"
            );
        }
        erased.is_ok()
    }

    /// Logs the changes since `round`, without applying erasures to the backups.
    async fn advance(&mut self, round: &mut Round) -> Result<(), ServerError> {
        let Some(later) = self.read().await? else {
            round.handles.clear();
            return Ok(());
        };
        self.write(&later).await?;
        (round.handles, round.now, round.oldest) = (later.handles, later.now, later.oldest);
        Ok(())
    }

    /// Reports a failed update, and returns the delay before the next one.
    fn note_failure(&mut self, error: &ServerError) -> Duration {
        tracing::warn!(%error, "restore log not written; a restore would miss recent opt-outs");
        self.refreshed = None;
        RETRY_DELAY
    }

    async fn write_tokens(&mut self, is_refresh: bool) -> Result<(), ServerError> {
        let metadata = self.node.metadata();
        if !metadata.group().leadership().borrow().is_leader {
            self.tokens = None;
            return Ok(());
        }
        if !is_refresh && self.tokens == Some(credentials(&metadata.current())) {
            return Ok(());
        }
        let up_to_ms = self.node.now().unix_ms();
        let latest = metadata.latest().await?;
        let known = credentials(&latest);
        let file = TokenLog {
            up_to_ms,
            ..known.clone()
        };
        let log = open(&self.node, &self.backups)?;
        log.write_tokens(&file).await.map_err(not_written)?;
        self.tokens = Some(known);
        Ok(())
    }
}

impl LedPartition {
    /// Whether the file is outdated and its new content is known.
    fn is_due(&self) -> bool {
        self.opt_outs.is_dirty && self.owners.is_some() && self.opt_outs.is_complete()
    }

    /// Adds the slots to the file, keeps those that have moved away, and writes it.
    async fn write(
        &mut self,
        node: &Node,
        log: &RestoreLog,
        handle: &PartitionHandle,
        mut file: PartitionLog,
        expired_before: Timestamp,
    ) -> Result<Logged, ServerError> {
        let (layout, partition) = (node.layout(), handle.partition());
        let served = self.opt_outs.slots();
        file.set_slots(served);
        file.n_partitions = layout.slots.n_partitions();
        if !self.covered.as_ref().is_some_and(|it| it.is_subset(served)) {
            log.keep_moved_slots(
                partition,
                &mut file,
                &layout.slots,
                expired_before.unix_ms(),
            )
            .await
            .map_err(not_written)?;
        }
        let moves = handle.moves();
        if !moves.damaged.is_empty() {
            let is_lost = |it: &OptOut| {
                let key = it.workspace.parse().ok().zip(it.customer.parse().ok());
                let key = key.map(|(workspace, customer)| CustomerKey {
                    workspace,
                    customer,
                });
                key.is_some_and(|key| handle.customer(&key).is_err())
            };
            let kept = log.keep_lost(partition, &mut file, |it| moves.is_damaged(it), is_lost);
            kept.await.map_err(not_written)?;
        }
        let written = log.write_partition(partition, &file).await;
        written.map_err(not_written)?;
        self.opt_outs.is_dirty = false;
        self.covered = Some(file.coverage().map(|(slot, _)| slot).collect());
        let named = file
            .changes
            .iter()
            .filter(|it| it.kind != ChangeKind::Erasure);
        let slots = file
            .opt_outs
            .iter()
            .map(|it| it.slot)
            .chain(named.map(|it| it.slot));
        let slots = slots.filter_map(Slot::new);
        Ok(Logged {
            n_erasures: self.n_erasures,
            slots: slots.collect(),
        })
    }
}

/// The deletion of a workspace can erase millions of customers, and does not block their IDs.
fn is_of_deleted_workspace(change: &Change, catalog: &journey_model::Catalog) -> bool {
    let at = Timestamp::from_unix_ms(change.at_ms);
    (change.workspace.parse()).is_ok_and(|it| catalog.is_deleted_since(&it, at))
}

fn open(node: &Node, backups: &Backups) -> Result<RestoreLog, ServerError> {
    let BackupPlace { store, key } = BackupPlace::of(&backups.config, None)?;
    Ok(RestoreLog::new(store, key, node.origin().cluster_id))
}

/// The current tokens, write keys, users and link key, with the time 0.
fn credentials(metadata: &MetadataState) -> TokenLog {
    let is_credential = |kind| SettingKind::CREDENTIALS.contains(&kind);
    let tokens = metadata.settings().filter(|it| is_credential(it.0));
    let users = metadata.settings().filter(|it| it.0 == SettingKind::User);
    let users = users.map(|(_, email, it)| (email.to_owned(), it.value.clone()));
    let link_key = link_key::find(metadata).map(|key| link_key::credential_id(&key.value));
    let token_ids = tokens.map(|(_, id, _)| id.to_owned());
    TokenLog {
        up_to_ms: 0,
        valid: token_ids.chain(link_key).collect(),
        users: users.collect(),
    }
}

fn not_written(error: BackupError) -> ServerError {
    refused(with_sources(&error))
}
