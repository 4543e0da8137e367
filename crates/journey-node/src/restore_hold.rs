//! The restore hold, which keeps a restored cluster from acting until an operator releases it.
//!
//! `journeyd restore` writes the hold into the metadata, and the release removes it. A node with a
//! stale copy of the metadata therefore stays held for longer, and never acts too early.

use journey_consensus::{MetadataHandle, MetadataState, SettingKind};
use serde::{Deserialize, Serialize};

use crate::error::ServerError;

/// The name of the setting.
const SETTING: &str = "restore-hold";

/// While the hold lasts, the cluster fires no timers, dispatches no effects, reads no sources, and
/// neither writes nor changes backups.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RestoreHold {
    /// The name of the restored backup.
    pub backup: String,
    /// The timestamp of the last turn in the backup, in Unix milliseconds.
    pub backup_at_ms: i64,
    /// When the restore ran, in Unix milliseconds. Always later than `backup_at_ms`.
    pub restored_at_ms: i64,
    /// Whether the cluster is a drill, which cannot be released.
    pub is_drill: bool,
    /// Whether sources were released ahead of the rest.
    pub reads_sources: bool,
}

impl RestoreHold {
    /// Returns the hold that is in effect. A value that cannot be parsed still holds the cluster.
    #[must_use]
    pub fn of(metadata: &MetadataState) -> Option<Self> {
        let setting = metadata.setting(SettingKind::FeatureGate, SETTING)?;
        Some(serde_json::from_str(&setting.value).unwrap_or_default())
    }

    /// Whether a hold is in effect.
    #[must_use]
    pub fn is_active(metadata: &MetadataState) -> bool {
        let setting = metadata.setting(SettingKind::FeatureGate, SETTING);
        setting.is_some()
    }

    /// Returns the kind, the name and the value of the setting that stores the hold.
    #[must_use]
    pub fn to_setting(&self) -> (SettingKind, String, String) {
        let value = serde_json::json!(self).to_string();
        (SettingKind::FeatureGate, SETTING.to_owned(), value)
    }

    /// Returns the error for an action that the hold prevents, such as `write a backup`.
    #[must_use]
    pub fn rejection(&self, action: &str) -> ServerError {
        let reason = if self.is_drill {
            format!(
                "this cluster is a restore drill and can never {action}; for a real restore, run \
                 `journeyd restore` without --drill"
            )
        } else {
            format!(
                "this cluster is held after a restore and cannot {action}; release it with \
                 `journeyctl restore release`"
            )
        };
        ServerError::Precondition { reason }
    }

    /// Ends the hold, or only its effect on sources. Returns whether the cluster was held.
    ///
    /// # Errors
    /// For a drill, and when the metadata group does not confirm the change.
    pub async fn release(
        metadata: &MetadataHandle,
        is_sources_only: bool,
    ) -> Result<bool, ServerError> {
        let latest = metadata.latest().await?;
        let setting = latest.setting(SettingKind::FeatureGate, SETTING);
        let Some((setting, mut hold)) = setting.zip(Self::of(&latest)) else {
            return Ok(false);
        };
        if hold.is_drill {
            return Err(hold.rejection("be released"));
        }
        hold.reads_sources = true;
        let (kind, name, value) = hold.to_setting();
        let value = is_sources_only.then_some(value);
        metadata
            .set_setting(kind, &name, setting.version, value)
            .await?;
        Ok(true)
    }
}
