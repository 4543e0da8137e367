//! Hashes the state of this node's replicas, to compare it with other replicas.

use journey_codec::HASH_VERSION;
use journey_partition::SnapshotSender;
use journey_proto::internal as wire;
use journey_types::{BackupMark, PartitionId};
use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;
use tonic::Status;

use crate::local_partitions::LocalPartitions;

/// A hash for each replica that can tell one: neither one that stopped, nor one that replays
/// entries which some of its rows reflect already.
pub fn state_hashes(partitions: &LocalPartitions) -> Vec<wire::StateHash> {
    let mut hashes = Vec::new();
    for local in partitions.all().values() {
        let mut replica = local.replica.lock();
        if !replica.is_exact() {
            continue;
        }
        let applied_index = replica.applied().get();
        match replica.state_hash() {
            Ok(hash) => hashes.push(wire::StateHash {
                partition: local.id().get(),
                applied_index,
                hash: hash.to_be_bytes().to_vec().into(),
                version: HASH_VERSION,
            }),
            Err(error) => {
                tracing::warn!(partition_id = local.id().get(), %error, "failed to hash the partition state");
            }
        }
    }
    hashes
}

/// Reads a snapshot on a blocking thread, and returns its state hash.
///
/// # Errors
/// When the snapshot cannot be read.
pub async fn hash_of(sender: SnapshotSender) -> Result<u128, String> {
    let read = tokio::task::spawn_blocking(|| sender.into_state_hash()).await;
    let hash = read.map_err(|error| error.to_string())?;
    hash.map_err(|error| error.to_string())
}

/// Waits for a mark in this node's replica. The stream returns an empty message at once, and then
/// the hash of the state at the mark.
///
/// # Errors
/// When the replica is not on this node, or cannot wait for the mark.
pub fn hash_at_mark(
    partitions: &LocalPartitions,
    request: &wire::HashAtMarkRequest,
) -> Result<ReceiverStream<Result<wire::StateHash, Status>>, Status> {
    let partition = PartitionId::new(request.partition);
    let local = partitions.all().get(&partition).cloned();
    let local = local.ok_or_else(|| Status::not_found("its partition is not on this node"))?;
    let awaited = local.handle.await_mark(BackupMark::new(request.mark));
    let awaited = awaited.map_err(Status::unavailable)?;
    let (answers, receiver) = mpsc::channel(1);
    tokio::spawn(async move {
        if answers.send(Ok(wire::StateHash::default())).await.is_err() {
            return;
        }
        let hash = async { hash_of(awaited.reached().await?).await };
        tokio::select! {
            biased;
            // Whoever compares has given up.
            () = answers.closed() => {}
            hash = hash => {
                let answer = hash.map(|hash| wire::StateHash {
                    partition: partition.get(),
                    applied_index: 0,
                    hash: hash.to_be_bytes().to_vec().into(),
                    version: HASH_VERSION,
                });
                drop(answers.send(answer.map_err(Status::aborted)).await);
            }
        }
    });
    Ok(ReceiverStream::new(receiver))
}
