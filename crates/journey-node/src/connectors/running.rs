//! Combines the connectors of the node's configuration with those that are stored in the cluster.

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_consensus::{MetadataState, Setting};
use journey_model::Surroundings;
use journey_types::{ChannelKind, ConnectorId};

use super::registry::{Snapshot, StoredConnector};
use super::{ConfiguredConnector, ConnectorSettings, Connectors, DEV_INBOX, stored};
use crate::error::ServerError;
use crate::node::Node;

impl Node {
    /// The connectors that this node runs.
    #[must_use]
    pub fn connectors(&self) -> Arc<Connectors> {
        Arc::clone(&self.connector_snapshot().running)
    }

    /// The connectors of this node's configuration.
    #[must_use]
    pub const fn configured_connectors(&self) -> &Connectors {
        &self.connector_registry().configured
    }

    /// The stored connectors, including those that this node cannot run.
    #[must_use]
    pub fn stored_connectors(&self) -> BTreeMap<String, StoredConnector> {
        self.connector_snapshot().stored.clone()
    }

    /// The connectors that journeys may reference. A publish rejects a `call` to any other.
    #[must_use]
    pub fn surroundings(&self) -> Surroundings {
        let mut surroundings = Surroundings::default();
        let callable = surroundings.connectors.insert([].into());
        for (name, connector) in &*self.connectors() {
            let kind = connector.endpoint.kind;
            if let Some(id) = ConnectorId::new(name).ok().filter(|_| kind.takes_calls) {
                if kind.takes_requests {
                    surroundings.http_connectors.insert(id.clone());
                }
                callable.insert(id);
            }
            let main = kind.channels.first();
            if let Some(main) = main.and_then(|it| ChannelKind::of_main_channel(it)) {
                let kinds = connector.channels.iter().map(|it| (it.clone(), main));
                surroundings.connector_kinds.extend(kinds);
            }
        }
        surroundings
    }

    pub(super) fn open_connector(
        &self,
        name: &str,
        settings: &ConnectorSettings,
    ) -> Result<ConfiguredConnector, ServerError> {
        let opener = &self.connector_registry().opener;
        let opened = opener.open(name, settings, self.public_url().as_deref());
        opened.map_err(|violations| ServerError::Invalid { violations })
    }

    /// The reason why a connector cannot be added, or cannot replace the stored one of its name.
    pub(super) fn connector_conflict(
        &self,
        name: &str,
        connector: &ConfiguredConnector,
    ) -> Option<String> {
        let mut others = Connectors::clone(&self.connectors());
        others.retain(|other, it| other != name || !it.is_stored);
        conflict(&others, name, connector)
    }

    fn connector_snapshot(&self) -> Arc<Snapshot> {
        let registry = self.connector_registry();
        // Reading the metadata under the lock keeps an older state from replacing a newer one.
        let mut snapshot = registry.snapshot.lock();
        let (metadata, public_url) = (self.metadata().current(), self.public_url());
        let map_version = Some(metadata.map_version());
        let has_same_url = snapshot.public_url == public_url;
        if snapshot.map_version == map_version && has_same_url {
            return Arc::clone(&snapshot);
        }
        let (mut running, mut all) = (registry.configured.clone(), BTreeMap::new());
        for (name, record) in stored::records(&metadata) {
            let known = snapshot.stored.get(name);
            let known = known.filter(|it| it.version == record.version && has_same_url);
            let reusable = known.filter(|it| it.opened.is_ok()).cloned();
            let mut next = reusable.unwrap_or_else(|| self.open_record(&metadata, name, record));
            next.opened = next
                .opened
                .and_then(|it| conflict(&running, name, &it).map_or(Ok(it), Err));
            match &next.opened {
                Ok(connector) => drop(running.insert(name.to_owned(), Arc::clone(connector))),
                Err(_) if known.is_some_and(|it| it.opened.is_err()) => {}
                Err(reason) => tracing::warn!(connector = name, reason, "connector not started"),
            }
            all.insert(name.to_owned(), next);
        }
        *snapshot = Arc::new(Snapshot {
            map_version,
            public_url,
            running: Arc::new(running),
            stored: all,
        });
        Arc::clone(&snapshot)
    }

    fn open_record(
        &self,
        metadata: &MetadataState,
        name: &str,
        record: &Setting,
    ) -> StoredConnector {
        let settings = stored::decrypt(metadata, name, record);
        let opened = match &settings {
            Some(it) => self.open_connector(name, it).map_err(|it| it.to_string()),
            None => Err("its settings cannot be decrypted; delete it and add it again".to_owned()),
        };
        StoredConnector {
            version: record.version,
            settings: settings.unwrap_or_default(),
            opened: opened.map(Arc::new),
        }
    }
}

/// The reason why a stored connector cannot run beside `others`.
fn conflict(others: &Connectors, name: &str, connector: &ConfiguredConnector) -> Option<String> {
    if name == DEV_INBOX || others.contains_key(name) {
        return Some(format!(
            "the node's configuration defines the connector `{name}`; change it there, or use \
             another name"
        ));
    }
    let mut rivals = (others.iter()).filter(|(_, it)| it.workspace == connector.workspace);
    let (other, channel) = rivals.find_map(|(other, it)| {
        Some((other, it.channels.intersection(&connector.channels).next()?))
    })?;
    Some(if other == DEV_INBOX {
        "the development inbox catches this node's emails; to send real emails, restart the node \
         without --dev-inbox"
            .to_owned()
    } else {
        format!(
            "the connector `{other}` already delivers the channel `{channel}`; delete that \
             connector, or choose another channel"
        )
    })
}
