//! What goes on around the event archives of a node: the old expires, gaps are fetched, new
//! aggregates are filled.

mod fetching;
pub(crate) mod sending;

use std::sync::Arc;
use std::time::Duration;

use journey_archive::{ArchiveError, Archives};
use journey_node::node::Node;
use journey_server::backfill_aggregates;
use journey_storage::{DataDirectory, StorageError};
use journey_types::{PartitionId, with_sources};

use self::fetching::Fetcher;
use super::context::NodeContext;
use super::disk::{DirectoryProbe, SpaceProbe as _};
use super::error::NodeError;
use crate::config::Config;

/// An archive exceeds its size by at most what comes in so long.
const EXPIRY_INTERVAL: Duration = Duration::from_secs(1);

/// The archives of a data directory, as the configuration bounds them.
pub(crate) fn archives(
    config: &Config,
    data_directory: &DataDirectory,
    n_partitions: u32,
) -> Result<Arc<Archives>, NodeError> {
    let space = DirectoryProbe::new(data_directory.path(), &config.disk).measure();
    let space = space.map_err(|source| StorageError::Io {
        attempt: "measuring",
        path: data_directory.path().to_owned(),
        source,
    })?;
    let retention = config.archive.of_partition(n_partitions, space.total_bytes);
    Ok(Arc::new(Archives::new(
        data_directory.path(),
        &data_directory.keys(),
        retention,
    )))
}

/// Runs until the node stops.
pub(crate) fn spawn(node: &Arc<Node>, context: &NodeContext) {
    let tasks = node.tasks();
    tasks.spawn(expire(Arc::clone(node)));
    tasks.spawn(Fetcher::new(node, context).run());
    tasks.spawn(backfill_aggregates(Arc::clone(node)));
}

/// Whether this replica durably has what the others had to give of a partition's archive: until
/// then none of them may be erased.
pub(crate) async fn is_secured(archives: &Archives, partition: PartitionId) -> bool {
    let Some(archive) = archives.get(partition) else {
        return true;
    };
    !archive.is_fetching() && blocking(move || archive.sync()).await.is_ok()
}

async fn expire(node: Arc<Node>) {
    while !node.tasks().is_closed() {
        let node = Arc::clone(&node);
        if let Err(reason) = blocking(move || node.archives().expire(node.now())).await {
            tracing::warn!(reason, "failed to remove old events from the archive");
        }
        tokio::time::sleep(EXPIRY_INTERVAL).await;
    }
}

/// Works on files off the runtime.
async fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> Result<T, ArchiveError> + Send + 'static,
) -> Result<T, String> {
    let done = tokio::task::spawn_blocking(work).await;
    let done = done.map_err(|error| error.to_string())?;
    done.map_err(|error| with_sources(&error))
}
