//! `journeyd repair`: takes the customers that a [salvage](crate::salvage) has lost from a backup.
//!
//! Their state is older than their messages and refusals. The next start therefore applies the
//! restore log and holds the cluster, as after a recovery.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use anyhow::{Context as _, bail, ensure};
use journey_backup::{BackupKey, BackupReader, Location, PartitionReader, S3Options, Store};
use journey_consensus::MajorityLoss;
use journey_partition::{Repair, SnapshotPlace, SnapshotRecord};
use journey_storage::SalvageFiles;
use journey_types::{ClusterKey, PartitionId, Slot, Timestamp};

use crate::stopped_node::StoppedNode;
use crate::{logging, salvage};

/// Repairs a stopped node from the backups at a location, which the file's key decrypts. Without
/// them, the lost customers are given up.
pub(crate) async fn run(
    data_dir: PathBuf,
    backups: Option<(Location, PathBuf)>,
) -> anyhow::Result<()> {
    let files = SalvageFiles::of(&data_dir);
    let node = StoppedNode::open(data_dir).await?;
    let mut repairs = BTreeMap::new();
    for (partition, _) in node.metadata.table().iter() {
        let repair = Repair::open(node.replica_options(partition)?)?;
        repairs.extend(repair.map(|repair| (partition, repair)));
    }
    ensure!(
        !files.is_due() && repairs.values().all(Repair::is_possible),
        "the node has not finished its check; start it, wait until it is ready, stop it, and try again"
    );
    if repairs.is_empty() {
        logging::say("no customers were lost, and nothing needs a repair");
        return Ok(files.clear()?);
    }
    ensure!(
        salvage::is_possible(&node.metadata),
        "only a single node can be repaired; remove the other nodes, or restore a backup"
    );
    let mut hold = MajorityLoss {
        partitions: repairs.keys().copied().collect(),
        recovered: "customers that disk damage had destroyed".to_owned(),
        is_done: true,
        skips_review: backups.is_none(),
        ..MajorityLoss::default()
    };
    if let Some((location, key_file)) = backups {
        let store = Store::open(location, &S3Options::from_environment(std::env::vars_os()))?;
        let by_slot = repairs
            .values()
            .flat_map(|it| it.slots().map(move |slot| (slot, it)));
        let by_slot = by_slot.collect();
        let cluster = node
            .metadata
            .identity()
            .context("there is no cluster yet")?;
        let (id, cluster_key) = (
            cluster.origin.cluster_id,
            ClusterKey::new(*cluster.key.bytes()),
        );
        let key = BackupKey::read(&key_file)?;
        let (began_at, readers) = newest_intact(&store, &key, id, cluster_key, &by_slot).await?;
        hold.data_up_to_ms = began_at.unix_ms();
        // The hold comes first, so that an interrupted repair sends nothing.
        hold.write(&node.state)?;
        let mut n_repaired = 0;
        for reader in readers {
            n_repaired += take_customers(reader, &cluster_key, &by_slot).await?;
        }
        logging::say(&format!(
            "customers repaired: {n_repaired}, as of {began_at}\nstart the node: it applies the \
             restore log, and sends nothing until you run `journeyctl restore release`"
        ));
    } else {
        hold.write(&node.state)?;
        logging::say("the lost customers were given up; the next start reapplies logged opt-outs");
    }
    repairs.into_values().try_for_each(Repair::finish)?;
    node.log.close().await;
    Ok(files.clear()?)
}

/// Finds the cluster's newest backup from before the damage. Returns its time, and the partitions
/// that had the slots.
async fn newest_intact(
    store: &Store,
    key: &BackupKey,
    cluster_id: u64,
    cluster_key: ClusterKey,
    by_slot: &BTreeMap<Slot, &Repair>,
) -> anyhow::Result<(Timestamp, Vec<PartitionReader>)> {
    let mut all = store.list().await?;
    all.retain(|it| it.cluster == format!("{cluster_id:016x}"));
    'backups: for manifest in all.iter().rev() {
        let backup = BackupReader::open(store.clone(), Some(&manifest.name), key).await?;
        let slots = manifest.slot_map();
        let partitions: BTreeSet<PartitionId> = by_slot
            .keys()
            .map(|slot| slots.partition_of(*slot))
            .collect();
        let mut readers = Vec::new();
        for partition in partitions {
            let mut reader = backup.partition(partition, cluster_key).await?;
            let first = reader.next_record().await?.context("a file is empty")?;
            if first.start().map_err(|it| reader.damaged(it))?.is_damaged {
                continue 'backups;
            }
            readers.push(reader);
        }
        logging::say(&format!("repairing from backup {}", manifest.name));
        let began_at = Timestamp::parse(&manifest.began_at).context("its manifest is invalid")?;
        return Ok((began_at, readers));
    }
    bail!(
        "{} has no backup of this cluster from before the damage; to give up the lost customers, pass only --accept-loss",
        store.location()
    )
}

/// Stores and prints the lost customers of one partition of a backup. Returns their number.
async fn take_customers(
    mut reader: PartitionReader,
    cluster_key: &ClusterKey,
    by_slot: &BTreeMap<Slot, &Repair>,
) -> anyhow::Result<u64> {
    let mut n_repaired = 0;
    while let Some(record) = reader.next_record().await? {
        let SnapshotRecord::Customer(bytes) = record else {
            continue;
        };
        let place = SnapshotPlace::of(cluster_key, &bytes).map_err(|it| reader.damaged(it))?;
        if let Some(repair) = by_slot.get(&place.slot())
            && let Some(customer) = repair.take(&bytes)?
            && !customer.is_address_record()
        {
            logging::say(&format!("  {}", customer.to_string().escape_debug()));
            n_repaired += 1;
        }
    }
    Ok(n_repaired)
}
