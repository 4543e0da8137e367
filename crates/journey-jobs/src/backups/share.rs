//! Writes a partition's file for a backup that another node coordinates. `remote.rs` is the other
//! side of the call.

use std::time::Duration;

use journey_backup::{BackupError, BackupWriter};
use journey_node::marked_partition::{self, Chunks, Parts};
use journey_node::work_budget::WorkBudget;
use journey_proto::internal as wire;
use journey_proto::internal::write_backup_request::Step;
use journey_types::{ClusterKey, PartitionId, Slot, with_sources};
use tokio::time::timeout;
use tonic::{Status, Streaming};

use super::options::BackupOptions;
use super::place::BackupPlace;
use super::writing::Writing;

/// Timeout of a probe, which reads and writes one small file. An unreachable destination delays the
/// backup by this time.
const PROBE_MAX: Duration = Duration::from_secs(10);

/// One partition of this node's share of a backup.
pub(super) struct Share {
    pub(super) config: BackupOptions,
    pub(super) cluster_key: ClusterKey,
    pub(super) budget: WorkBudget,
    pub(super) partition: PartitionId,
    pub(super) parts: Parts,
}

impl Share {
    /// Serves the steps after the mark. Only the coordinator's last step creates the partition's
    /// file, so two nodes never write the same file.
    pub(super) async fn serve(
        self,
        chunks: Chunks,
        mut requests: Streaming<wire::WriteBackupRequest>,
    ) {
        let mut writer = None;
        while let Ok(Some(wire::WriteBackupRequest { step: Some(step) })) = requests.message().await
        {
            match (step, writer.take()) {
                (Step::Probe(destination), _) => {
                    let mut part = wire::BackupPart::default();
                    match timeout(PROBE_MAX, self.join(destination)).await {
                        Ok(Ok(joined)) => writer = Some(joined),
                        Ok(Err(reason)) => part.probe_failure = reason,
                        Err(_) => part.probe_failure = "the destination timed out".to_owned(),
                    }
                    drop(self.parts.send(Ok(part)).await);
                }
                (Step::Write(true), Some(writer)) => {
                    let written = self.write(&writer, chunks).await;
                    return drop(self.parts.send(written).await);
                }
                (Step::Write(false), _) => return marked_partition::send(chunks, self.parts).await,
                (Step::Write(true) | Step::Mark(_), _) => {
                    let status = Status::invalid_argument("the steps are out of order");
                    return drop(self.parts.send(Err(status)).await);
                }
            }
        }
    }

    async fn join(&self, destination: wire::BackupDestination) -> Result<BackupWriter, String> {
        let failed = |error: BackupError| with_sources(&error);
        let name = destination.backup.parse().map_err(failed)?;
        let (config, location) = (self.config.clone(), Some(destination.location));
        let place = tokio::task::spawn_blocking(move || BackupPlace::of(&config, location)).await;
        let place = place.map_err(|error| error.to_string())?;
        let BackupPlace { store, key } = place.map_err(|error| error.to_string())?;
        let keys = destination.encrypted_keys.to_vec();
        let joined = BackupWriter::join(store, name, &key, keys, self.partition).await;
        joined.map_err(failed)
    }

    async fn write(
        &self,
        writer: &BackupWriter,
        chunks: Chunks,
    ) -> Result<wire::BackupPart, Status> {
        let writing = Writing {
            writer,
            cluster_key: self.cluster_key,
            budget: &self.budget,
        };
        let reach = |slot: Slot, size_bytes| {
            let slot = u32::from(slot.get());
            // A slow coordinator misses a message.
            drop(self.parts.try_send(Ok(wire::BackupPart {
                progress: Some(wire::BackupFileProgress { slot, size_bytes }),
                ..Default::default()
            })));
        };
        let written = writing.write_file(self.partition, chunks, reach).await;
        let (file, marked) = written.map_err(Status::aborted)?;
        Ok(wire::BackupPart {
            written: Some(wire::WrittenBackupFile {
                name: file.name,
                size_bytes: file.size_bytes,
                sha256: file.sha256,
                entry: marked.entry,
                later_turns_from_ms: marked.later_turns_from_ms,
                customers: marked.customers,
                state_hash: marked.state_hash,
            }),
            ..Default::default()
        })
    }
}
