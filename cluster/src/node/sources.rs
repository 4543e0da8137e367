//! The reading of this node's sources, from its start to its stop.

use std::sync::Arc;

use journey_node::node::Node;
use journey_node::sources::hosted::HostedSources;
use journey_server::read_sources;
use tokio::task::JoinHandle;
use tokio_util::sync::CancellationToken;

use super::error::NodeError;
use crate::config::{Config, source_options};

/// The sources while they are read.
#[derive(Debug)]
pub(super) struct Sources {
    stop: CancellationToken,
    task: JoinHandle<()>,
}

/// The sources of a configuration.
pub(super) fn hosted(config: &Config) -> Result<HostedSources, NodeError> {
    let options = source_options(&config.sources);
    let options = options.map_err(|problems| NodeError::Sources(problems.join("; ")))?;
    Ok(HostedSources::new(options))
}

impl Sources {
    pub(super) fn start(node: &Arc<Node>) -> Self {
        let stop = CancellationToken::new();
        let task = tokio::spawn(read_sources(Arc::clone(node), stop.clone()));
        Self { stop, task }
    }

    /// Each says how far it has come, while the partitions still listen.
    pub(super) async fn stop(&mut self) {
        self.stop.cancel();
        // A panic has told of itself.
        drop((&mut self.task).await);
    }
}
