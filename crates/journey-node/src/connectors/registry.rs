//! Holds the connectors of a node: those of its configuration, and the stored ones that it has opened.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;

use parking_lot::Mutex;

use super::{ConfiguredConnector, ConnectorSettings, Connectors};
use crate::error::Violation;

/// Validates the settings of a stored connector and creates its client, without a request.
pub trait ConnectorOpener: Send + Sync {
    /// # Errors
    /// Each invalid setting.
    fn open(
        &self,
        name: &str,
        settings: &ConnectorSettings,
        public_url: Option<&str>,
    ) -> Result<ConfiguredConnector, Vec<Violation>>;
}

/// The connectors of a node. It opens a stored connector once for each version.
pub struct ConnectorRegistry {
    pub(super) configured: Connectors,
    pub(super) opener: Box<dyn ConnectorOpener>,
    pub(super) snapshot: Mutex<Arc<Snapshot>>,
}

impl fmt::Debug for ConnectorRegistry {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "ConnectorRegistry({:?})", self.configured.keys())
    }
}

/// A connector in the cluster's metadata, as this node sees it.
#[derive(Debug, Clone)]
pub struct StoredConnector {
    /// The version of its record.
    pub version: u64,
    /// Its settings.
    pub settings: ConnectorSettings,
    /// The connector, or the reason why this node does not run it.
    pub opened: Result<Arc<ConfiguredConnector>, String>,
}

#[derive(Default)]
pub(super) struct Snapshot {
    /// `None` until the metadata is first read.
    pub(super) map_version: Option<u64>,
    /// The callback URLs of the stored connectors begin with it.
    pub(super) public_url: Option<String>,
    pub(super) running: Arc<Connectors>,
    pub(super) stored: BTreeMap<String, StoredConnector>,
}

impl ConnectorRegistry {
    /// `configured` are the connectors of the node's configuration, which take precedence.
    #[must_use]
    pub fn new(configured: Connectors, opener: Box<dyn ConnectorOpener>) -> Self {
        Self {
            configured,
            opener,
            snapshot: Mutex::default(),
        }
    }
}
