//! Writes all partitions at once: whichever waited would have to keep more of what changes.

use futures::StreamExt as _;
use futures::stream::FuturesUnordered;
use journey_backup::{BackupError, BackupFile, BackupName, BackupWriter, MarkedPartition};
use journey_node::marked_partition::Chunks;
use journey_types::{ClusterKey, PartitionId, with_sources};
use tokio::time::timeout;

use super::progress::Progress;
use crate::limits::BACKUP_PROGRESS_INTERVAL;

/// Why a backup is not written.
#[derive(Debug, thiserror::Error)]
pub(super) enum WriteFault {
    /// The place, or what was sent.
    #[error("{}", with_sources(.0))]
    Backup(#[from] BackupError),
    /// Somebody removed what it was to go on from.
    #[error("base backup {0} was removed during this backup; take another one")]
    BaseGone(BackupName),
    /// The partition's own words.
    #[error("partition {partition}: {reason}")]
    Partition {
        partition: PartitionId,
        reason: String,
    },
}

/// Writes the partitions and reports the progress.
pub(super) async fn write(
    writer: &BackupWriter,
    cluster_key: ClusterKey,
    partitions: Vec<(PartitionId, Chunks)>,
    progress: &Progress,
) -> Result<(Vec<MarkedPartition>, Vec<BackupFile>), WriteFault> {
    let writes = partitions.into_iter();
    let writes = writes
        .map(|(partition, chunks)| write_one(writer, cluster_key, partition, chunks, progress));
    let mut writes: FuturesUnordered<_> = writes.collect();
    let (mut files, mut marked) = (Vec::new(), Vec::new());
    while !writes.is_empty() {
        if let Ok(Some(written)) = timeout(BACKUP_PROGRESS_INTERVAL, writes.next()).await {
            let (file, partition) = written?;
            files.push(file);
            marked.push(partition);
        }
        progress.report();
    }
    marked.sort_by_key(|it: &MarkedPartition| it.partition);
    files.sort_by(|one: &BackupFile, other| one.name.cmp(&other.name));
    Ok((marked, files))
}

async fn write_one(
    writer: &BackupWriter,
    cluster_key: ClusterKey,
    partition: PartitionId,
    mut chunks: Chunks,
    progress: &Progress,
) -> Result<(BackupFile, MarkedPartition), WriteFault> {
    let mut progress = progress.partition();
    let mut file = writer.partition(partition, cluster_key).await?;
    while let Some(chunk) = chunks.recv().await {
        let chunk = chunk.map_err(|reason| WriteFault::Partition { partition, reason })?;
        file.take(&chunk).await?;
        if let Some((slot, size_bytes)) = file.position() {
            progress.reach(slot, size_bytes);
        }
    }
    let (file, marked) = file.finish().await?;
    progress.finish(file.size_bytes);
    Ok((file, marked))
}
