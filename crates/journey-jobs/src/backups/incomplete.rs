//! Deletes the files of a backup that fails or is cancelled.

use journey_backup::{BackupName, Store};
use tokio::runtime::Handle;

/// A backup without a manifest. Dropping it deletes the files in the background.
pub(super) struct Incomplete(Option<(Store, BackupName)>);

impl Incomplete {
    pub(super) fn new(store: &Store, name: &BackupName) -> Self {
        Self(Some((store.clone(), name.clone())))
    }

    /// Must be called before the manifest is written. That write may continue after a cancellation,
    /// and a concurrent deletion could then leave a manifest without its files.
    pub(super) fn keep(&mut self) {
        self.0 = None;
    }
}

impl Drop for Incomplete {
    fn drop(&mut self) {
        if let (Some((store, name)), Ok(runtime)) = (self.0.take(), Handle::try_current()) {
            runtime.spawn(async move { remove(&store, &name).await });
        }
    }
}

pub(super) async fn remove(store: &Store, name: &BackupName) {
    if let Err(error) = store.remove(name).await {
        tracing::debug!(%error, backup = %name, "incomplete backup left without a manifest");
    }
}
