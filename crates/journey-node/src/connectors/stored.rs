//! Writes and reads the encrypted records of stored connectors in the cluster's metadata.

use data_encoding::{BASE64, HEXLOWER};
use journey_consensus::limits::{CONNECTOR_SIZE_BYTES_MAX, CONNECTORS_MAX};
use journey_consensus::{MetadataState, Setting, SettingKind};
use journey_storage::EncryptionKey;
use journey_types::{ConnectorId, WorkspaceId};

use super::ConnectorSettings;
use crate::error::{ServerError, internal};
use crate::node::Node;
use crate::settings::check_room;

const KIND: SettingKind = SettingKind::Connector;
/// The setting with the encryption key. The cluster key cannot serve, because clients route by it.
const KEY_NAME: &str = "connectors";

/// A validated change of a connector that is not stored yet.
#[derive(Debug)]
pub struct ConnectorChange {
    name: String,
    version: u64,
    old: ConnectorSettings,
    new: ConnectorSettings,
}

impl ConnectorChange {
    /// Validates a request without contacting the provider.
    ///
    /// # Errors
    /// As the RPC `SaveConnector`.
    pub async fn new(
        node: &Node,
        request: &journey_proto::v1::SaveConnectorRequest,
    ) -> Result<Self, ServerError> {
        let (name, version) = (request.name.clone(), request.version);
        // The name is one segment of the receipt URL.
        if ConnectorId::new(&name).is_err() || name.contains('/') {
            let fix = "use lower-case letters, digits and `_`, and begin with a letter";
            return Err(ServerError::invalid("name", fix));
        }
        let latest = node.metadata().latest().await?;
        let record = latest.setting(KIND, &name);
        match record.map_or(0, |it| it.version) {
            0 if version == 0 => check_count(&latest, &name)?,
            current if current == version => {}
            _ if version == 0 => {
                let fix = "another connector has this name; choose a different one";
                return Err(ServerError::invalid("name", fix));
            }
            _ => {
                let reason = format!("the connector `{name}` was changed or deleted");
                return Err(ServerError::Conflict { reason });
            }
        }
        let old = record.and_then(|it| decrypt(&latest, &name, it));
        let old = old.unwrap_or_default();
        let mut new = old.replaced_by(&request.settings)?;
        new.generate_missing();
        new.check_format(node.metadata().current().stored_format())?;
        let opened = node.open_connector(&name, &new)?;
        if let Some(reason) = node.connector_conflict(&name, &opened) {
            return Err(ServerError::Precondition { reason });
        }
        Ok(Self {
            name,
            version,
            old,
            new,
        })
    }

    /// The subject for the audit log: the connector and the changed keys, without their values.
    #[must_use]
    pub fn subject(&self) -> String {
        let keys = Vec::from_iter(self.old.changed_keys(&self.new)).join(", ");
        let keys = if keys.is_empty() { "no change" } else { &keys };
        format!("{} ({keys})", self.name)
    }

    /// Stores the connector.
    ///
    /// # Errors
    /// If it is too large, after a concurrent change, and if the metadata cannot be written.
    pub async fn store(self, node: &Node) -> Result<(), ServerError> {
        let json = serde_json::to_vec(&self.new).map_err(internal)?;
        let key = ensure_key(node).await?;
        let record = BASE64.encode(&key.encrypt(self.name.as_bytes(), &json));
        if record.len() > CONNECTOR_SIZE_BYTES_MAX {
            let size_bytes = record.len();
            let problem = format!(
                "take {size_bytes} bytes when encrypted, and the maximum is \
                 {CONNECTOR_SIZE_BYTES_MAX}; shorten the longest value"
            );
            return Err(ServerError::invalid("settings", problem));
        }
        let metadata = node.metadata();
        let set = metadata.set_setting(KIND, &self.name, self.version, Some(record));
        set.await?;
        Ok(())
    }
}

fn check_count(metadata: &MetadataState, name: &str) -> Result<(), ServerError> {
    if records(metadata).count() >= CONNECTORS_MAX {
        let reason = format!(
            "a cluster can store {CONNECTORS_MAX} connectors; delete one, or add this one under \
             [connectors] in the configuration of every node"
        );
        return Err(ServerError::Precondition { reason });
    }
    check_room(metadata, KIND, name)
}

/// Deletes a stored connector.
///
/// # Errors
/// If it does not exist, or the metadata cannot be written.
pub async fn delete(node: &Node, name: &str) -> Result<(), ServerError> {
    let metadata = node.metadata();
    let version = (metadata.latest().await?.setting(KIND, name)).map(|it| it.version);
    let version = version.ok_or_else(|| ServerError::NotFound {
        kind: "stored connector",
        name: name.to_owned(),
        hint: "`journeyctl connector list` shows where each connector is defined",
    })?;
    metadata.set_setting(KIND, name, version, None).await?;
    Ok(())
}

/// Deletes the stored connectors of a workspace.
pub(crate) async fn remove_workspace(
    node: &Node,
    workspace: &WorkspaceId,
) -> Result<(), ServerError> {
    let metadata = node.metadata();
    let latest = metadata.latest().await?;
    let all: Vec<_> = records(&latest).collect();
    for (name, record) in all {
        if decrypt(&latest, name, record).is_some_and(|it| it.workspace() == workspace.as_str()) {
            let removed = metadata.set_setting(KIND, name, record.version, None);
            removed.await?;
        }
    }
    Ok(())
}

pub(super) fn records(metadata: &MetadataState) -> impl Iterator<Item = (&str, &Setting)> {
    let settings = metadata.settings();
    settings.filter_map(|(kind, name, record)| (kind == KIND).then_some((name, record)))
}

pub(super) fn decrypt(
    metadata: &MetadataState,
    name: &str,
    record: &Setting,
) -> Option<ConnectorSettings> {
    let encrypted = BASE64.decode(record.value.as_bytes()).ok()?;
    serde_json::from_slice(&find_key(metadata)?.decrypt(name.as_bytes(), encrypted)?).ok()
}

fn find_key(metadata: &MetadataState) -> Option<EncryptionKey> {
    let text = &metadata.setting(SettingKind::Secret, KEY_NAME)?.value;
    let bytes = HEXLOWER.decode(text.as_bytes()).ok()?;
    Some(EncryptionKey::new(bytes.try_into().ok()?))
}

/// Returns the key, and generates it on first use.
async fn ensure_key(node: &Node) -> Result<EncryptionKey, ServerError> {
    let metadata = node.metadata();
    if let Some(key) = find_key(&metadata.current()) {
        return Ok(key);
    }
    let bytes: [u8; 32] = rand::random();
    let text = Some(HEXLOWER.encode(&bytes));
    let set = metadata.set_setting(SettingKind::Secret, KEY_NAME, 0, text);
    match set.await {
        Ok(_) => Ok(EncryptionKey::new(bytes)),
        // A concurrent call may have created the key.
        Err(error) => find_key(&*metadata.latest().await?).ok_or_else(|| error.into()),
    }
}
