//! Waits for a replica to apply a backup mark, and reads the state at that mark.

use journey_codec::Control;
use journey_types::{BackupMark, Lsn};
use tokio::sync::watch;

use crate::replica::{MarkedSnapshot, SharedReplica, SnapshotSender};

/// A mark that a replica waits for. Dropping this value cancels the wait.
#[derive(Debug)]
pub struct AwaitedMark {
    pub(super) awaited: MarkedSnapshot,
    pub(super) mark: BackupMark,
    pub(super) replica: SharedReplica,
    pub(super) applied: watch::Receiver<Lsn>,
}

impl AwaitedMark {
    /// Waits until the replica has passed the mark, and returns a snapshot at the mark. The
    /// snapshot is only for computing the state hash.
    ///
    /// # Errors
    /// When the replica has stopped, or the snapshot cannot be opened.
    ///
    /// # Cancel safety
    /// Safe: no state is retained for a cancelled call.
    pub async fn reached(self) -> Result<SnapshotSender, String> {
        let has_passed = |control: &Control| control.backup_mark >= self.mark;
        if !wait_control(&self.replica, self.applied, has_passed).await {
            return Err("the replica has stopped".to_owned());
        }
        self.awaited.open().map_err(|error| error.to_string())
    }
}

/// Waits until the replica's control state satisfies `has_come`. Returns `false` if the applier
/// stops first.
pub(super) async fn wait_control(
    replica: &SharedReplica,
    mut applied: watch::Receiver<Lsn>,
    has_come: impl Fn(&Control) -> bool,
) -> bool {
    loop {
        if has_come(replica.lock().control()) {
            return true;
        }
        if applied.changed().await.is_err() {
            return false;
        }
    }
}
