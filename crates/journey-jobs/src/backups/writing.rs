//! Writes the partition files of a backup concurrently, as their leaders start to send them.

use futures::StreamExt as _;
use futures::stream::FuturesUnordered;
use journey_backup::{BackupError, BackupFile, BackupName, BackupWriter, MarkedPartition};
use journey_node::marked_partition::Chunks;
use journey_node::work_budget::WorkBudget;
use journey_types::{ClusterKey, PartitionId, Slot, with_sources};
use tokio::time::timeout;

use super::progress::Progress;
use super::remote::RemotePartition;
use crate::limits::BACKUP_PROGRESS_INTERVAL;

/// The reason why a backup failed.
#[derive(Debug, thiserror::Error)]
pub(super) enum WriteFault {
    /// The destination failed, or a snapshot is invalid.
    #[error("{}", with_sources(.0))]
    Backup(#[from] BackupError),
    /// The base of an incremental backup was removed.
    #[error("base backup {0} was removed during this backup; take another one")]
    BaseGone(BackupName),
    /// A partition could not be read or written.
    #[error("partition {partition}: {reason}")]
    Partition {
        partition: PartitionId,
        reason: String,
    },
}

/// A partition's snapshot at the backup's mark.
pub(super) enum Source {
    /// The snapshot of this node, or of a node whose release cannot write its share.
    Chunks(Chunks),
    Remote(Box<RemotePartition>),
}

/// Writes the partition files of one backup.
pub(super) struct Writing<'a> {
    pub(super) writer: &'a BackupWriter,
    pub(super) cluster_key: ClusterKey,
    pub(super) budget: &'a WorkBudget,
}

impl Writing<'_> {
    /// Returns when every partition's file exists, and reports the progress until then.
    pub(super) async fn write_all(
        &self,
        partitions: Vec<(PartitionId, Source)>,
        progress: &Progress,
    ) -> Result<(Vec<MarkedPartition>, Vec<BackupFile>), WriteFault> {
        let mut writes = FuturesUnordered::new();
        for (partition, source) in partitions {
            writes.push(async move {
                let mut progress = progress.partition(partition);
                let reach = |slot, size_bytes| progress.reach(slot, size_bytes);
                let written = self.write_or_delegate(partition, source, reach).await;
                let (file, marked) =
                    written.map_err(|reason| WriteFault::Partition { partition, reason })?;
                progress.finish(file.size_bytes);
                Ok::<_, WriteFault>((file, marked))
            });
        }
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

    async fn write_or_delegate(
        &self,
        partition: PartitionId,
        source: Source,
        reach: impl FnMut(Slot, u64),
    ) -> Result<(BackupFile, MarkedPartition), String> {
        let chunks = match source {
            Source::Chunks(chunks) => chunks,
            Source::Remote(mut remote) => {
                if remote.probe(self.writer).await? {
                    let (file, marked) = remote.write(reach).await?;
                    self.writer.check_written(&file).await.map_err(failed)?;
                    return Ok((file, marked));
                }
                remote.into_chunks().await
            }
        };
        self.write_file(partition, chunks, reach).await
    }

    /// Writes a partition's file on this node. `reach` receives the last slot and the size so far.
    pub(super) async fn write_file(
        &self,
        partition: PartitionId,
        mut chunks: Chunks,
        mut reach: impl FnMut(Slot, u64),
    ) -> Result<(BackupFile, MarkedPartition), String> {
        // A partition that waits for its turn must not hold a file open.
        let mut next = chunks.recv().await;
        let file = self.writer.partition(partition, self.cluster_key).await;
        let mut file = Box::new(file.map_err(failed)?);
        while let Some(chunk) = next {
            let chunk = chunk?;
            // All partitions share one task, which would limit the encryption to one core.
            let encrypt = move || file.encrypt(&chunk).map(|()| file);
            let encrypted = self.budget.run_backup_piece(encrypt).await;
            file = encrypted
                .map_err(|error| error.to_string())?
                .map_err(failed)?;
            file.flush().await.map_err(failed)?;
            if let Some((slot, size_bytes)) = file.position() {
                reach(slot, size_bytes);
            }
            next = chunks.recv().await;
        }
        let (file, marked) = file.finish().await.map_err(failed)?;
        tracing::info!(
            backup = %self.writer.name(),
            partition_id = %partition,
            size_bytes = file.size_bytes,
            "backup file written"
        );
        Ok((file, marked))
    }
}

fn failed(error: BackupError) -> String {
    with_sources(&error)
}
