//! `journeyd restore`: creates a cluster from a backup, in an empty data directory.
//!
//! ```text
//!   backup ─► each partition: empty log, rows, hash check ─► metadata with one node
//! ```
//!
//! The directory then belongs to the cluster's only member. That node starts normally, and other
//! nodes can join it. Unless the operator opts out, the metadata contains a [`RestoreHold`].

mod later_changes;

use std::collections::BTreeMap;
use std::ops::Range;
use std::path::PathBuf;

use anyhow::{Context as _, bail, ensure};
use data_encoding::HEXLOWER;
use futures::{StreamExt as _, TryFutureExt as _, TryStreamExt as _, stream};
use journey_backup::{
    AuditRecord, BackupKey, BackupName, BackupReader, ClusterRecords, ClusterState, Document,
    Location, Manifest, RestoreLog, S3Options, Store,
};
use journey_consensus::{
    AuditEntry, AuditNote, ClusterIdentity, GroupId, LogStorage, NewNode, NodePlace,
    RestoredCluster, SettingKind, StoredDocument,
};
use journey_node::clock::SystemClock;
use journey_node::last_restore::LastRestore;
use journey_node::layout::Layout;
use journey_node::link_keys;
use journey_node::restore_hold::RestoreHold;
use journey_partition::{
    Clock as _, ReplicaOptions, SnapshotAssembler, SnapshotReceiver, SnapshotRecord, partition_tree,
};
use journey_storage::limits::STATE_VALUE_SIZE_BYTES_MAX;
use journey_storage::{DataDirectory, DataDirectoryOptions};
use journey_types::{
    ClusterKey, EffectOrigin, FormerIncarnation, Incarnation, PartitionId, StoredFormat, Timestamp,
};
use rand::RngExt as _;

use self::later_changes::{LaterChanges, is_link_key};
use crate::config::Config;
use crate::logging;

/// Partitions that are restored at once. One thread decrypts for all of them, so more do not help.
const PARALLEL_MAX: usize = 4;

/// A placeholder until the node starts and reports its configured weight.
const WEIGHT: u32 = 100;

/// The customer cache size for the hash check, which reads customers sequentially.
const CHECK_SIZE_BYTES: usize = 8 * 1024 * 1024;
/// The number of node and replica IDs that the former incarnation may have assigned after the
/// backup. New IDs are larger, so that a returning node of that incarnation is not a member.
const FORMER_IDS_MAX: u64 = 1_000_000;
/// A restore takes its ids from a random one of this many blocks of [`FORMER_IDS_MAX`], so that the
/// nodes of another restore of the same backup are unknown here too.
const ID_BLOCKS: u64 = 1_000;
/// A restore cannot know about other restores of its backup, so it picks a random incarnation.
/// Recoveries count up by one: the range leaves room for them at both ends.
const INCARNATIONS: Range<u32> = 1 << 16..1 << 31;

/// How the restored cluster starts.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum RestoreMode {
    /// Held until an operator releases it.
    Hold,
    /// Active at once.
    NoHold,
    /// Held permanently, under another cluster id.
    Drill,
}

impl RestoreMode {
    /// Describes what happens after the start.
    const fn advice(self) -> &'static str {
        match self {
            Self::Hold => {
                "the cluster is held and sends nothing until you run `journeyctl restore release`\n\
                 start other nodes with empty data directories, and never start a node of the old \
                 cluster again: both would deliver messages"
            }
            Self::NoHold => {
                "start other nodes with empty data directories, and never start a node of the old \
                 cluster again: both would deliver messages"
            }
            Self::Drill => {
                "this is a drill: the cluster never delivers messages or changes backups"
            }
        }
    }
}

/// The options of `journeyd restore`.
#[derive(Debug, Clone)]
pub(crate) struct Restore {
    pub(crate) mode: RestoreMode,
    pub(crate) from: Location,
    pub(crate) backup: Option<BackupName>,
    pub(crate) key_file: PathBuf,
    pub(crate) data_dir: PathBuf,
}

/// A restore in progress.
struct Restoring {
    mode: RestoreMode,
    backup: BackupReader,
    directory: DataDirectory,
    log: LogStorage,
    records: ClusterRecords,
    /// The ID of the first node and its replicas. It exceeds all IDs of the former incarnation.
    first_id: u64,
}

/// The results of a restore that the manifest does not contain.
struct Restored {
    incarnation: u32,
    /// The latest timestamp of all partitions, which `journeyctl restore status` also shows. It
    /// precedes the start of the backup in an idle cluster, and can follow it in a busy one.
    last_stamp: Timestamp,
}

/// Restores the backup and prints a summary.
pub(crate) async fn run(restore: Restore) -> anyhow::Result<()> {
    let key = BackupKey::read(&restore.key_file)?;
    let options = S3Options::from_environment(std::env::vars_os());
    let store = Store::open(restore.from, &options)?;
    let backup = BackupReader::open(store.clone(), restore.backup.as_ref(), &key).await?;
    let manifest = backup.manifest().clone();
    let (format, newest) = (manifest.stored_format, StoredFormat::NEWEST.get());
    ensure!(
        format <= newest,
        "backup {} stores format {format}, and this release reads up to {newest}: restore it with release {} or a later one",
        manifest.name,
        manifest.release
    );
    if restore.backup.is_none() {
        ensure_clearly_newest(&store, &manifest).await?;
    }
    let mut records = backup.cluster().await?;
    let unfinished = end_resize(&mut records.state, &manifest)?;
    let restore_log = RestoreLog::new(store, key, records.state.cluster_id);
    let later = LaterChanges::read(&restore_log, &manifest, &mut records.state).await;
    logging::say(&format!(
        "restoring {} of cluster {}: {} customers in {} partitions",
        manifest.name,
        manifest.cluster,
        manifest.customers(),
        manifest.partitions.len()
    ));
    let config = Config::default();
    let data_dir = restore.data_dir.clone();
    let options = DataDirectoryOptions {
        path: restore.data_dir,
        log_cache_bytes: config.storage.log_cache.get(),
        state_cache_bytes: config.memory_budget().state_cache,
    };
    let directory =
        tokio::task::spawn_blocking(|| DataDirectory::open_for_restore(options)).await??;
    // A restored cluster starts in the newest stored format, so it needs no migration later.
    if let Some(migration) = directory.migration() {
        tokio::task::spawn_blocking(move || migration.finish_if_empty()).await??;
    }
    let log = LogStorage::open(directory.log(), directory.keys())?;
    let restoring = Restoring {
        mode: restore.mode,
        first_id: manifest.mark + FORMER_IDS_MAX * rand::rng().random_range(1..=ID_BLOCKS),
        backup,
        directory,
        log,
        records,
    };
    let restored = restoring.restore().await?;
    let applied = Box::pin(later.apply(&data_dir)).await;
    applied
        .context("the restore log was not applied; empty the data directory and restore again")?;
    logging::say(&format!(
        "restored: everything that was acknowledged before {} is present, in incarnation {} of \
         the cluster\nthe backup began at that time; its newest data is from {}\n{}\n\
         start the node with your configuration file, which sets TLS, tokens and \
         connectors:\n  journeyd start --config node.toml --data-dir {}\n{}",
        manifest.began_at,
        restored.incarnation,
        restored.last_stamp,
        later.summary(),
        data_dir.display(),
        restore.mode.advice()
    ));
    say_differences(format, unfinished);
    Ok(())
}

/// A backup with a future date sorts last, but it can be older than one with a correct date.
/// Restoring it would then lose the changes between the two.
async fn ensure_clearly_newest(store: &Store, last: &Manifest) -> anyhow::Result<()> {
    let now = SystemClock.now();
    if !last.has_future_date(now) {
        return Ok(());
    }
    let all = store.list().await?;
    if let Some(other) = all.iter().rfind(|backup| !backup.has_future_date(now)) {
        bail!(
            "backup {} has a future date, so backup {} may be newer; check this machine's clock, or \
             select a backup with --backup",
            last.name,
            other.name
        );
    }
    Ok(())
}

/// Reports how the restored cluster differs from the one that took the backup.
fn say_differences(format: u32, unfinished_resize: Option<u32>) {
    let newest = StoredFormat::NEWEST.get();
    if format < newest {
        logging::say(&format!(
            "the stored format was upgraded from {format} to {newest}: earlier releases cannot join"
        ));
    }
    if let Some(n_partitions) = unfinished_resize {
        logging::say(&format!(
            "the backup was taken during a resize; to finish it, run \
             `journeyctl cluster resize --partitions {n_partitions}`"
        ));
    }
}

/// Removes a resize in progress from the backup's layout, and returns its target. No slot was moving
/// at the marks, so the slot map and the number of moves match the partitions.
fn end_resize(cluster: &mut ClusterState, manifest: &Manifest) -> anyhow::Result<Option<u32>> {
    let mut settings = cluster.settings.iter_mut();
    let mut layout = Layout::founded(cluster.n_partitions);
    let mut resize = None;
    if let Some(setting) = settings.find(|it| it.kind == SettingKind::Layout.word()) {
        layout = Layout::decode(&setting.value).context("the backup's slot map is invalid")?;
        resize = layout.resize.take();
        (_, _, setting.value) = layout.to_setting();
    }
    ensure!(
        layout.slots == manifest.slot_map(),
        "backup {} is damaged: manifest.json does not match the cluster's partitions; use another backup",
        manifest.name
    );
    Ok(resize.map(|resize| resize.n_partitions))
}

impl Restoring {
    fn n_partitions(&self) -> u32 {
        self.backup.manifest().slot_map().n_partitions()
    }

    async fn restore(mut self) -> anyhow::Result<Restored> {
        let partitions = (0..self.n_partitions()).map(PartitionId::new);
        let restores = partitions.map(|partition| {
            let stamp = self.restore_partition(partition);
            stamp.map_err(move |error| error.context(format!("restoring partition {partition}")))
        });
        let n_cores = std::thread::available_parallelism().map_or(1, usize::from);
        let restores = stream::iter(restores).buffer_unordered(n_cores.min(PARALLEL_MAX));
        let stamps: Vec<Timestamp> = restores.try_collect().await?;
        let last_stamp = stamps.into_iter().max().unwrap_or(Timestamp::EPOCH);
        let restored = self.restored_cluster(last_stamp)?;
        let incarnation = restored.identity.origin.incarnation.get();
        let founder = NewNode {
            join_key: rand::rng().random(),
            place: NodePlace {
                // A placeholder: the node reports its real address at startup.
                api_address: "127.0.0.1:7701".to_owned(),
                peer_address: String::new(),
                zone: String::new(),
                weight: WEIGHT,
            },
        };
        let state = self.directory.state();
        restored.found(&self.log, state, founder).await?;
        self.log.close().await;
        self.directory.finish_restore()?;
        Ok(Restored {
            incarnation,
            last_stamp,
        })
    }

    /// Restores a partition's rows and creates its log. Returns the partition's latest timestamp.
    async fn restore_partition(&self, partition: PartitionId) -> anyhow::Result<Timestamp> {
        let engine = self.directory.state();
        let cluster_key = ClusterKey::new(self.records.state.key);
        let options = ReplicaOptions {
            partition,
            cluster_key,
            tree: partition_tree(engine.as_ref(), partition)?,
            engine,
            row_size_bytes_max: STATE_VALUE_SIZE_BYTES_MAX,
            customers_size_bytes_max: CHECK_SIZE_BYTES,
        };
        let mut records = self.backup.partition(partition, cluster_key).await?;
        let first = records.next_record().await?.context("it is empty")?;
        let start = first.start().map_err(|reason| records.damaged(reason))?;
        let replica = journey_consensus::ReplicaId::new(self.first_id);
        let group = GroupId::of_partition(partition);
        let consensus = self.log.restore_group(group, replica, start.at.get());
        let first = first.with_consensus(&consensus.await?);
        let first = first.map_err(|reason| records.damaged(reason))?;

        let mut assembler = SnapshotAssembler::default();
        let mut receiver = SnapshotReceiver::open(options)?;
        if records.is_erased_from() {
            receiver.recount();
        }
        if self.backup.is_erased_from() {
            receiver.recount_messages();
        }
        let mut next = Some(first);
        while let Some(record) = next {
            let is_end = matches!(record, SnapshotRecord::End(_));
            if let Some(chunk) = assembler.push(record) {
                receiver = tokio::task::spawn_blocking(move || {
                    receiver.take(&chunk)?;
                    anyhow::Ok(receiver)
                })
                .await??;
            }
            // Read past the end record, which verifies that the file is complete.
            next = records.next_record().await?;
            ensure!(
                !is_end || next.is_none(),
                "it has data after its last record"
            );
        }
        tokio::task::spawn_blocking(move || receiver.install()).await??;
        Ok(start.stamp)
    }

    fn restored_cluster(&mut self, last_stamp: Timestamp) -> anyhow::Result<RestoredCluster> {
        let cluster = &self.records.state;
        let number = Incarnation::new(cluster.incarnation);
        let mut former_incarnations = FormerIncarnation::from_stored(
            number,
            &cluster.former_lives_ms,
            &cluster.former_incarnations,
        );
        former_incarnations.push(FormerIncarnation { number, last_stamp });
        let images = std::mem::take(&mut self.records.images);
        let settings = cluster.settings.iter().cloned().chain(images);
        let settings = settings.map(|setting| {
            let mut kinds = SettingKind::ALL.into_iter();
            let kind = kinds.find(|kind| kind.word() == setting.kind);
            let unknown = || {
                format!(
                    "this release does not support settings of the kind `{}`",
                    setting.kind
                )
            };
            Ok((kind.with_context(unknown)?, setting.name, setting.value))
        });
        let hold = self.hold(last_stamp).map(|hold| Ok(hold.to_setting()));
        let incarnation = new_incarnation(&former_incarnations);
        let restore = LastRestore {
            at_ms: SystemClock.now().unix_ms(),
            incarnation: incarnation.get(),
            backup_incarnation: cluster.incarnation,
            backup_mark: self.backup.manifest().mark,
        };
        // The backup has no link key if it is of an older format, or if its key was rotated since.
        let has_link_key = cluster.settings.iter().any(is_link_key);
        let link_key = (!has_link_key).then(|| Ok(link_keys::stored::new_setting()));
        let settings = settings.chain([Ok(restore.to_setting())]).chain(link_key);
        let mut by_name: BTreeMap<_, _> = BTreeMap::new();
        for document in &self.records.documents {
            let name = (document.kind.clone(), document.id.clone(), document.version);
            by_name.insert(name, stored(document.clone()));
        }
        let audit = self.records.audit.iter().map(audit_entry);
        Ok(RestoredCluster {
            identity: ClusterIdentity {
                origin: EffectOrigin {
                    cluster_id: match self.mode {
                        RestoreMode::Hold | RestoreMode::NoHold => cluster.cluster_id,
                        RestoreMode::Drill => rand::rng().random_range(1..=u64::MAX),
                    },
                    incarnation,
                },
                key: ClusterKey::new(cluster.key),
                n_partitions: cluster.n_partitions,
                founded_at_ms: cluster.founded_at_ms,
            },
            n_partitions: self.n_partitions(),
            former_incarnations,
            revision: cluster.revision,
            documents: by_name.into_values().collect(),
            audit: audit.collect::<anyhow::Result<_>>()?,
            restored: AuditNote {
                at_ms: restore.at_ms,
                caller: "journeyd restore".to_owned(),
                call: "Restore".to_owned(),
                subject: self.backup.manifest().name.to_string(),
                call_id: 0,
            },
            settings: settings.chain(hold).collect::<anyhow::Result<_>>()?,
            first_id: self.first_id,
        })
    }

    fn hold(&self, last_stamp: Timestamp) -> Option<RestoreHold> {
        let backup_at_ms = last_stamp.unix_ms();
        (self.mode != RestoreMode::NoHold).then(|| RestoreHold {
            backup: self.backup.manifest().name.to_string(),
            backup_at_ms,
            restored_at_ms: SystemClock.now().unix_ms().max(backup_at_ms + 1),
            is_drill: self.mode == RestoreMode::Drill,
            ..RestoreHold::default()
        })
    }
}

/// Picks an incarnation that message tokens can distinguish from all former ones.
fn new_incarnation(former: &[FormerIncarnation]) -> Incarnation {
    loop {
        let picked = Incarnation::new(rand::rng().random_range(INCARNATIONS));
        if former.iter().all(|it| it.number.short() != picked.short()) {
            return picked;
        }
    }
}

fn audit_entry(record: &AuditRecord) -> anyhow::Result<AuditEntry> {
    let before = HEXLOWER.decode(record.before.as_bytes());
    let before = before.with_context(|| format!("reading audit entry {}", record.number))?;
    Ok(AuditEntry {
        number: record.number,
        note: AuditNote {
            at_ms: record.at_ms,
            caller: record.caller.clone(),
            call: record.call.clone(),
            subject: record.subject.clone(),
            call_id: record.call_id.map_or(0, u64::from),
        },
        before,
    })
}

fn stored(document: Document) -> StoredDocument {
    StoredDocument {
        kind: document.kind,
        id: document.id,
        version: document.version,
        hash: document.hash,
        revision: document.revision,
        ordinal: document.ordinal,
        source_name: document.source_name,
        source: document.source,
        published_at_ms: document.published_at_ms,
    }
}
