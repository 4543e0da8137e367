//! This node's copy of the alerts on disk, so that a restart does not report them again.
//!
//! The file is a cache. Without it, the node receives the alerts from other nodes or detects them
//! again. An older release ignores it.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use journey_discovery::Alerts;
use journey_storage::{EncryptionKey, EncryptionKeys, StorageError, remove_secret, replace_secret};

/// The authenticated data of the file, which also names its format.
const FORMAT: &[u8] = b"journeyd anomalies 1";

pub(super) struct AlertFile {
    path: PathBuf,
    key: EncryptionKey,
    /// The alerts that were last written.
    written: Vec<u8>,
}

impl AlertFile {
    pub(super) fn new(data_directory: &Path, keys: &EncryptionKeys) -> Self {
        let mut secret = [0; 32];
        secret[..16].copy_from_slice(&keys.secret_for("anomalies 1"));
        secret[16..].copy_from_slice(&keys.secret_for("anomalies 2"));
        Self {
            path: data_directory.join("anomalies"),
            key: EncryptionKey::new(secret),
            written: Vec::new(),
        }
    }

    /// Returns the alerts by workspace, or `None` if the file is missing or unreadable.
    pub(super) fn read(&self) -> Option<BTreeMap<String, Alerts>> {
        let json = self.key.decrypt(FORMAT, fs::read(&self.path).ok()?)?;
        serde_json::from_slice(&json).ok()
    }

    /// Writes the alerts if they have changed.
    pub(super) fn write(&mut self, alerts: &BTreeMap<String, Alerts>) -> Result<(), StorageError> {
        let json = serde_json::to_vec(alerts).expect("numbers and texts are JSON");
        if json != self.written {
            if alerts.is_empty() {
                remove_secret(&self.path)?
            } else {
                replace_secret(&self.path, &self.key.encrypt(FORMAT, &json))?
            }
            self.written = json;
        }
        Ok(())
    }
}
