//! Converts the configuration of this node's sources.

use journey_node::node_error::NodeError;
use journey_node::sources::hosted::HostedSources;

use crate::config::{Config, source_options};

/// The sources of a configuration.
pub(super) fn hosted(config: &Config) -> Result<HostedSources, NodeError> {
    let options = source_options(&config.sources);
    let options = options.map_err(|problems| NodeError::Sources(problems.join("; ")))?;
    Ok(HostedSources::new(options))
}
