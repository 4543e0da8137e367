//! Opens the event archives of a node.

use std::sync::Arc;

use journey_archive::Archives;
use journey_node::node_error::NodeError;
use journey_storage::{DataDirectory, StorageError};

use super::disk::DirectoryProbe;
use crate::config::Config;

/// Opens the archives of a data directory with the configured retention.
pub(super) fn archives(
    config: &Config,
    data_directory: &DataDirectory,
) -> Result<Arc<Archives>, NodeError> {
    let space = DirectoryProbe::new(data_directory.path(), &config.disk).measure();
    let space = space.map_err(|source| StorageError::Io {
        attempt: "measuring",
        path: data_directory.path().to_owned(),
        source,
    })?;
    let retention = config.archive.on_disk(space.total_bytes);
    let of_stream = config.stream.on_disk(space.total_bytes);
    let archives = Archives::new(data_directory.path(), &data_directory.keys(), retention);
    Ok(Arc::new(archives.with_stream(of_stream)))
}
