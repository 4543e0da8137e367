//! The data directory of a node that is not running.

use std::path::PathBuf;
use std::sync::Arc;

use anyhow::{Context as _, ensure};
use bytes::Bytes;
use journey_consensus::{LogStorage, MetadataState, NodeIdentity, NodeMembership, read_metadata};
use journey_node::layout::Layout;
use journey_partition::{ReplicaOptions, partition_tree};
use journey_storage::limits::STATE_VALUE_SIZE_BYTES_MAX;
use journey_storage::{DataDirectory, DataDirectoryOptions, Engine};
use journey_types::{ClusterKey, PartitionId};

use crate::config::Config;

/// An open data directory, with the metadata that its log and its checkpoint contain.
pub(crate) struct StoppedNode {
    pub(crate) log: LogStorage,
    pub(crate) state: Arc<dyn Engine>,
    pub(crate) member: NodeMembership,
    pub(crate) metadata: MetadataState,
    pub(crate) layout: Layout,
    /// The encoded Raft position in the metadata group's checkpoint.
    pub(crate) metadata_kept: Option<Bytes>,
    pub(crate) directory: DataDirectory,
}

impl StoppedNode {
    pub(crate) async fn open(path: PathBuf) -> anyhow::Result<Self> {
        ensure!(
            path.join("FORMAT").exists(),
            "{} is not a node's data directory",
            path.display()
        );
        let config = Config::default();
        let options = DataDirectoryOptions {
            path,
            log_cache_bytes: config.storage.log_cache.get(),
            state_cache_bytes: config.memory_budget().state_cache,
        };
        let directory = tokio::task::spawn_blocking(|| DataDirectory::open(options)).await??;
        let state = directory.state();
        let member = NodeIdentity::read(&state)?.and_then(|identity| identity.member);
        let member =
            member.context("this data directory belongs to a node that is not in a cluster")?;
        let log = LogStorage::open(directory.log(), directory.keys())?;
        let read = read_metadata(&log, Arc::clone(&state), member.metadata_replica);
        let (metadata, metadata_kept) = read.await?;
        Ok(Self {
            log,
            state,
            member,
            layout: Layout::of(&metadata)?,
            metadata,
            metadata_kept,
            directory,
        })
    }

    /// The options that open a partition's rows, without a cache.
    pub(crate) fn replica_options(&self, partition: PartitionId) -> anyhow::Result<ReplicaOptions> {
        let cluster = self
            .metadata
            .identity()
            .context("there is no cluster yet")?;
        Ok(ReplicaOptions {
            partition,
            cluster_key: ClusterKey::new(*cluster.key.bytes()),
            tree: partition_tree(self.state.as_ref(), partition)?,
            engine: Arc::clone(&self.state),
            row_size_bytes_max: STATE_VALUE_SIZE_BYTES_MAX,
            customers_size_bytes_max: 0,
        })
    }
}
