//! Keeps a single node in service when its customer database is damaged.
//!
//! ```text
//!   a read finds damage ─► restart ─► the readable customers are copied ─► start ─► repair
//! ```
//!
//! The damaged files cannot stay in use, because every compaction would fail on them.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use journey_consensus::{GroupId, MetadataState};
use journey_node::health::Health;
use journey_node::node::Node;
use journey_node::node_error::NodeError;
use journey_storage::SalvageFiles;
use journey_types::Lsn;

use crate::stopped_node::StoppedNode;

/// Interval between checks for damage, each of which looks up one file.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// Whether the cluster has one node, whose rows can therefore change outside the log.
pub(crate) fn is_possible(metadata: &MetadataState) -> bool {
    metadata.nodes().filter(|it| it.is_member()).count() == 1
}

/// Waits until the running node should restart for a salvage.
pub(crate) async fn due(data_dir: &Path, node: &Node) {
    let files = SalvageFiles::of(data_dir);
    while !(files.is_due() && is_possible(&node.metadata().current())) {
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

/// Salvages the database if that is due. After a failure, the node starts with the damaged one.
pub(crate) async fn run(data_dir: &Path, health: &Health) -> Result<(), NodeError> {
    let files = SalvageFiles::of(data_dir);
    if !files.is_due() {
        return Ok(());
    }
    health.awaits("copying the readable customers of its damaged database".to_owned());
    // The start reports why the directory cannot be opened.
    let Ok(node) = StoppedNode::open(data_dir.to_owned()).await else {
        return Ok(());
    };
    if !is_possible(&node.metadata) {
        node.log.close().await;
        return Ok(files.clear()?);
    }
    let copied = copy(&node, &files).await;
    node.log.close().await;
    if let Err(error) = copied {
        let reason = format!("{error:#}");
        tracing::error!(
            reason,
            "the readable customers cannot be copied; restore a backup"
        );
        return Ok(files.abandon()?);
    }
    Ok(files.commit()?)
}

async fn copy(node: &StoppedNode, files: &SalvageFiles) -> anyhow::Result<()> {
    tracing::warn!("the customer database is damaged; copying its readable customers");
    let copy = files.create_copy(&node.directory)?;
    for (partition, _) in node.metadata.table().iter() {
        let group = GroupId::of_partition(partition);
        let Some(replica) = node.log.replica_of(group)? else {
            continue;
        };
        let [.., log_end] = node.log.log_end(group, replica).await?;
        let (from, to) = (node.replica_options(partition)?, Arc::clone(&copy));
        let slots = node.layout.slots.clone();
        let lost = tokio::task::spawn_blocking(move || {
            let is_own = |slot| slots.partition_of(slot) == partition;
            journey_partition::salvage(&from, &to, Lsn::new(log_end), is_own)
        });
        for slots in lost.await?? {
            tracing::error!(partition_id = partition.get(), slots = ?(slots.first()..slots.end()), "customers were lost; run `journeyd repair`");
        }
    }
    Ok(copy.flush_durable()?)
}
