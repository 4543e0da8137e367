//! The coordinator's side of a `WriteBackupPartition` call: a partition that another node has
//! marked. `share.rs` is the other side.

use journey_backup::{BackupFile, BackupWriter, MarkedPartition};
use journey_node::marked_partition::{self, Chunks};
use journey_node::member_calls::BackupRequests;
use journey_proto::internal as wire;
use journey_proto::internal::write_backup_request::Step;
use journey_types::{NodeId, PartitionId, Slot, with_sources};
use tonic::Streaming;

/// A partition whose snapshot is open on another node. Dropping it cancels that node's work.
pub(super) struct RemotePartition {
    node: NodeId,
    partition: PartitionId,
    requests: BackupRequests,
    parts: Streaming<wire::BackupPart>,
}

impl RemotePartition {
    pub(super) const fn new(
        node: NodeId,
        partition: PartitionId,
        requests: BackupRequests,
        parts: Streaming<wire::BackupPart>,
    ) -> Self {
        Self {
            node,
            partition,
            requests,
            parts,
        }
    }

    /// Returns whether the node can write to this backup, and logs the reason if it cannot.
    pub(super) async fn probe(&mut self, writer: &BackupWriter) -> Result<bool, String> {
        let destination = wire::BackupDestination {
            location: writer.store().location().to_string(),
            backup: writer.name().to_string(),
            encrypted_keys: writer.encrypted_keys().to_vec().into(),
        };
        send(&self.requests, Step::Probe(destination)).await;
        let mut reason = self.next_part().await?.probe_failure;
        if reason.is_empty() {
            match writer.take_probe(self.partition).await {
                Ok(()) => return Ok(true),
                Err(error) => reason = with_sources(&error),
            }
        }
        tracing::info!(
            partition_id = %self.partition,
            leader = %self.node,
            reason,
            "the partition's leader cannot write to the backup, so this node writes the file"
        );
        Ok(false)
    }

    /// Lets the node write the file. `reach` receives the last slot and the size so far.
    pub(super) async fn write(
        &mut self,
        mut reach: impl FnMut(Slot, u64),
    ) -> Result<(BackupFile, MarkedPartition), String> {
        send(&self.requests, Step::Write(true)).await;
        loop {
            let part = self.next_part().await?;
            if let Some(written) = part.written {
                return Ok(self.entries_of(written));
            }
            if let Some(progress) = part.progress
                && let Some(slot) = u16::try_from(progress.slot).ok().and_then(Slot::new)
            {
                reach(slot, progress.size_bytes);
            }
        }
    }

    /// Lets the node send the snapshot instead.
    pub(super) async fn into_chunks(self) -> Chunks {
        send(&self.requests, Step::Write(false)).await;
        marked_partition::receive(self.parts)
    }

    async fn next_part(&mut self) -> Result<wire::BackupPart, String> {
        let node = self.node;
        match self.parts.message().await {
            Ok(Some(part)) => Ok(part),
            Ok(None) => Err(format!(
                "node {node} stopped before it had written the file"
            )),
            Err(status) => Err(format!("node {node}: {}", status.message())),
        }
    }

    fn entries_of(&self, written: wire::WrittenBackupFile) -> (BackupFile, MarkedPartition) {
        let file = BackupFile {
            name: written.name,
            size_bytes: written.size_bytes,
            sha256: written.sha256,
        };
        let marked = MarkedPartition {
            partition: self.partition.get(),
            entry: written.entry,
            later_turns_from_ms: written.later_turns_from_ms,
            customers: written.customers,
            state_hash: written.state_hash,
        };
        (file, marked)
    }
}

async fn send(requests: &BackupRequests, step: Step) {
    let request = wire::WriteBackupRequest { step: Some(step) };
    // If the call has ended, the response stream reports the cause.
    drop(requests.send(request).await);
}
