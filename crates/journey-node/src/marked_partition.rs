//! Streams a partition's snapshot at a backup's mark, with backpressure from the backup writer.

use bytes::Bytes;
use journey_proto::internal as wire;
use journey_types::{BackupMark, PartitionId, Timestamp};
use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;
use tonic::{Response, Status};

use crate::local_partitions::LocalPartitions;
use crate::work_budget::WorkKind;

/// Chunks that wait for whoever writes them: one is read while another is written.
const CHUNKS_MAX: usize = 2;

/// The bytes of a partition's snapshot, or why there are no more.
pub type Chunks = mpsc::Receiver<Result<Bytes, String>>;

/// Journals the mark in a partition that this node leads, and streams the snapshot at that mark.
/// With `changed_since`, the snapshot has only the customers that had a turn since then.
///
/// # Errors
/// When the partition is not on this node, or the mark cannot be journaled.
pub async fn open(
    partitions: &LocalPartitions,
    partition: PartitionId,
    mark: BackupMark,
    changed_since: Option<Timestamp>,
) -> Result<Chunks, String> {
    let local = partitions.all().get(&partition).cloned();
    let local = local.ok_or_else(|| format!("partition {partition} is not on this node"))?;
    let marked = local.handle.snapshot_at_mark(mark, changed_since).await;
    let mut sender = marked.map_err(|reason| format!("partition {partition}: {reason}"))?;
    let (chunks, receiver) = mpsc::channel(CHUNKS_MAX);
    let budget = partitions.work_budget().clone();
    tokio::task::spawn_blocking(move || {
        loop {
            let work = budget.begin(WorkKind::Backup);
            let chunk = match sender.next_chunk() {
                Ok(Some(chunk)) => Ok(chunk.bytes),
                Ok(None) => return,
                Err(error) => Err(error.to_string()),
            };
            work.rest_blocking();
            let has_failed = chunk.is_err();
            // Nobody reads any more: the backup was given up.
            if chunks.blocking_send(chunk).is_err() || has_failed {
                return;
            }
        }
    });
    Ok(receiver)
}

/// The same for another node: first a part without bytes.
pub fn to_wire(mut chunks: Chunks) -> Response<ReceiverStream<Result<wire::BackupPart, Status>>> {
    let (parts, receiver) = mpsc::channel(CHUNKS_MAX);
    tokio::spawn(async move {
        if parts.send(Ok(wire::BackupPart::default())).await.is_err() {
            return;
        }
        while let Some(chunk) = chunks.recv().await {
            let part = chunk.map(|bytes| wire::BackupPart { bytes });
            if parts.send(part.map_err(Status::aborted)).await.is_err() {
                return;
            }
        }
    });
    Response::new(ReceiverStream::new(receiver))
}
