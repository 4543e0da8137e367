//! What the API needs of whoever takes backups.

use std::fmt;

use futures::future::BoxFuture;
use journey_partition::{ErasedCustomer, PartitionHandle};
use journey_proto::internal::WriteBackupRequest;
use journey_proto::v1 as wire;
use journey_types::{PartitionId, Timestamp};
use tokio::sync::mpsc;
use tonic::Streaming;

use crate::error::ServerError;
use crate::marked_partition::{Chunks, Parts};

/// Takes and lists backups.
pub trait BackupSource: fmt::Debug + Send + Sync {
    /// Takes a backup and tells how far it is.
    fn create(
        &self,
        request: wire::CreateBackupRequest,
        progress: mpsc::Sender<wire::BackupProgress>,
    ) -> BoxFuture<'static, Result<wire::Backup, ServerError>>;

    /// Serves the steps of a `WriteBackupPartition` call that follow the mark.
    fn write_share(
        &self,
        partition: PartitionId,
        chunks: Chunks,
        requests: Streaming<WriteBackupRequest>,
        parts: Parts,
    ) -> BoxFuture<'static, ()>;

    /// The backups at that place, or at the configured one.
    fn list(
        &self,
        place: Option<String>,
    ) -> BoxFuture<'static, Result<wire::ListBackupsResponse, ServerError>>;

    /// The settings and the state of backups, without the restore hold.
    fn status(&self) -> wire::BackupStatus;

    /// Whether this node is writing one.
    fn is_taking(&self) -> bool;

    /// The number of a partition's erasure steps that this node has applied to the restore log.
    /// `None` if the node writes no log.
    fn n_logged_erasures(&self, partition: PartitionId) -> Option<u64>;

    /// Whether the restore log of a partition that this node leads may still name customers who
    /// have moved to another partition. Their erasure does not change that file.
    fn logs_moved_customers(&self, handle: &PartitionHandle) -> bool;

    /// As of when the oldest backup of this cluster is, at a place or at that of the configuration.
    fn oldest(
        &self,
        place: Option<String>,
    ) -> BoxFuture<'static, Result<Option<Timestamp>, ServerError>>;

    /// Erases customers from all backups there.
    fn erase(
        &self,
        place: Option<String>,
        erased: Vec<ErasedCustomer>,
    ) -> BoxFuture<'static, Result<(), ServerError>>;
}
