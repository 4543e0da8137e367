//! Keeps a restore from undoing erasures, opt-outs and token revocations.
//!
//! Each partition's leader applies the partition's erasures to the backups and writes its opt-outs
//! to the [`RestoreLog`]. The metadata leader writes the valid tokens.

mod opt_outs;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use journey_backup::{BackupError, PartitionLog, RestoreLog, TokenLog};
use journey_consensus::{MetadataState, SettingKind};
use journey_node::error::{ServerError, internal};
use journey_node::identity::backup_erasure::erase_from_place;
use journey_node::job::{Job, JobSpec, Next};
use journey_node::node::Node;
use journey_node::restore_hold::RestoreHold;
use journey_node::work_budget::WorkKind;
use journey_partition::{PartitionError, PartitionHandle};
use journey_types::{PartitionId, Timestamp, with_sources};
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use self::opt_outs::OptOuts;
use super::Backups;
use super::place::{BackupPlace, refused};

/// Interval between polls for changes. It bounds both the loss in a disaster and the write rate.
const POLL_INTERVAL: Duration = Duration::from_secs(2);
/// Interval at which unchanged files are rewritten, so that a restore can report a recent time.
const REFRESH_INTERVAL: Duration = Duration::from_secs(60);
/// Delay after a failure. It keeps a broken destination from flooding the node's log.
const RETRY_DELAY: Duration = Duration::from_secs(15);

/// The job that writes the restore log.
#[derive(Clone)]
pub(crate) struct RestoreLogWriter {
    node: Arc<Node>,
    backups: Arc<Backups>,
    /// When the backups were last listed, and the newest backup at that time.
    refreshed: Option<(Instant, Option<Timestamp>)>,
    /// The time of the oldest backup. Without a backup, there is nothing to log.
    oldest: Option<Timestamp>,
    led: BTreeMap<PartitionId, LedPartition>,
    /// The token IDs that this node wrote last.
    tokens: Option<Vec<String>>,
    /// Whether the backups may lack an erasure.
    must_erase: bool,
    erasures_up_to: Timestamp,
}

#[derive(Clone, Default)]
struct LedPartition {
    opt_outs: OptOuts,
    n_erasures: u64,
}

impl Job for RestoreLogWriter {
    fn spec(&self) -> JobSpec {
        JobSpec::new("restore-log")
    }

    async fn step(&mut self, _: &CancellationToken) -> Next {
        if RestoreHold::is_active(&self.node.metadata().current()) {
            return Next::After(POLL_INTERVAL);
        }
        if let Err(error) = Box::pin(self.update()).await {
            tracing::warn!(%error, "restore log not written; a restore would miss recent opt-outs");
            self.refreshed = None;
            return Next::After(RETRY_DELAY);
        }
        let is_scanning = self.led.values().any(|it| !it.opt_outs.is_complete);
        Next::After(if is_scanning {
            Duration::ZERO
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
            erasures_up_to: Timestamp::EPOCH,
        })
    }

    async fn update(&mut self) -> Result<(), ServerError> {
        let is_refresh = self.refresh().await?;
        let mut handles = BTreeMap::clone(&self.node.partitions());
        handles.retain(|_, handle| handle.leads());
        self.led.retain(|id, _| handles.contains_key(id));
        let Some(oldest) = self.oldest else {
            self.led.clear();
            return self.clear_after_erasures(&handles).await;
        };
        let (now, scan_until) = (self.node.now(), Instant::now() + POLL_INTERVAL);
        let mut has_erasures = false;
        for handle in handles.values() {
            has_erasures |= self.follow(handle, oldest, scan_until).await?;
        }
        if self.must_erase && (has_erasures || is_refresh) {
            self.erase().await;
        }
        if !self.must_erase {
            self.erasures_up_to = now;
        }
        self.write_tokens(is_refresh).await?;
        for (partition, handle) in &handles {
            let Some(led) = self.led.get_mut(partition) else {
                continue;
            };
            let opt_outs = &mut led.opt_outs;
            opt_outs.is_dirty |= is_refresh || has_erasures;
            // A deposed leader must not overwrite the file of its successor.
            if opt_outs.is_dirty && opt_outs.is_complete && handle.prove_leadership().await.is_ok()
            {
                let file = PartitionLog {
                    opt_outs_up_to_ms: now.unix_ms(),
                    erasures_up_to_ms: self.erasures_up_to.unix_ms(),
                    opt_outs: opt_outs.since(oldest),
                };
                let log = open(&self.node, &self.backups)?;
                log.write_partition(*partition, &file)
                    .await
                    .map_err(not_written)?;
                opt_outs.is_dirty = false;
                let logged = &self.backups.logged_erasures;
                logged.lock().insert(*partition, led.n_erasures);
            }
        }
        Ok(())
    }

    /// Without a backup, nothing is logged, but an earlier file may still name an erased customer.
    async fn clear_after_erasures(
        &self,
        handles: &BTreeMap<PartitionId, PartitionHandle>,
    ) -> Result<(), ServerError> {
        let logged = &self.backups.logged_erasures;
        for (partition, handle) in handles {
            let (n_erasures, _) = handle.n_erasures().map_err(internal)?;
            if n_erasures > logged.lock().get(partition).copied().unwrap_or_default() {
                let log = open(&self.node, &self.backups)?;
                log.clear_partition(*partition).await.map_err(not_written)?;
                logged.lock().insert(*partition, n_erasures);
            }
        }
        Ok(())
    }

    /// Lists the backups if that is due or a backup has finished. Returns whether it did.
    async fn refresh(&mut self) -> Result<bool, ServerError> {
        let newest = self.backups.last_success();
        let unchanged = self.refreshed.filter(|(_, known)| *known == newest);
        if unchanged.is_some_and(|(at, _)| at.elapsed() < REFRESH_INTERVAL) {
            return Ok(false);
        }
        // A backup that ran during an erasure may contain the erased customer.
        self.must_erase |= unchanged.is_none() && self.led.values().any(|it| it.n_erasures > 0);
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
        let n_known = led.n_erasures;
        loop {
            let (work, handle) = (
                self.node.work_budget().begin(WorkKind::Maintenance),
                handle.clone(),
            );
            let read = tokio::task::spawn_blocking(move || {
                let (n_erasures, _) = handle.n_erasures()?;
                led.opt_outs.follow(&handle, n_erasures != led.n_erasures)?;
                led.n_erasures = n_erasures;
                if !led.opt_outs.is_complete {
                    led.opt_outs.scan_page(&handle, oldest)?;
                }
                Ok::<_, PartitionError>(led)
            });
            led = read.await.map_err(internal)?.map_err(internal)?;
            work.rest().await;
            if led.opt_outs.is_complete || Instant::now() > scan_until {
                break;
            }
        }
        let has_erasures = led.n_erasures != n_known;
        self.must_erase |= has_erasures;
        self.led.insert(handle.partition(), led);
        Ok(has_erasures)
    }

    /// A failure does not hold up the opt-outs. The next refresh retries.
    async fn erase(&mut self) {
        match erase_from_place(&self.node, None).await {
            Ok(()) => self.must_erase = false,
            Err(status) => tracing::warn!(
                reason = status.message(),
                "backups may still contain erased customers"
            ),
        }
    }

    async fn write_tokens(&mut self, is_refresh: bool) -> Result<(), ServerError> {
        let metadata = self.node.metadata();
        if !metadata.group().leadership().borrow().is_leader {
            self.tokens = None;
            return Ok(());
        }
        if !is_refresh && self.tokens == Some(token_ids(&metadata.current())) {
            return Ok(());
        }
        let up_to_ms = self.node.now().unix_ms();
        let latest = metadata.latest().await?;
        let valid = token_ids(&latest);
        let file = TokenLog { up_to_ms, valid };
        let log = open(&self.node, &self.backups)?;
        log.write_tokens(&file).await.map_err(not_written)?;
        self.tokens = Some(file.valid);
        Ok(())
    }
}

fn open(node: &Node, backups: &Backups) -> Result<RestoreLog, ServerError> {
    let BackupPlace { store, key } = BackupPlace::of(&backups.config, None)?;
    Ok(RestoreLog::new(store, key, node.origin().cluster_id))
}

/// The IDs of the API tokens and write keys.
fn token_ids(metadata: &MetadataState) -> Vec<String> {
    let is_credential = |kind| SettingKind::CREDENTIALS.contains(&kind);
    let tokens = metadata.settings().filter(|it| is_credential(it.0));
    tokens.map(|(_, id, _)| id.to_owned()).collect()
}

fn not_written(error: BackupError) -> ServerError {
    refused(with_sources(&error))
}
