//! The restore hold, which keeps a restored cluster from acting until an operator releases it.
//!
//! A restore or a recovery writes the hold into the metadata, and the release removes it. A node with a
//! stale copy of the metadata therefore stays held for longer, and never acts too early.

use journey_consensus::{MetadataError, MetadataHandle, MetadataState, SettingKind};
use journey_customer::kernel::RestoreState;
use journey_types::{NodeId, Timestamp};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use crate::error::ServerError;

/// The name of the setting.
const SETTING: &str = "restore-hold";
/// The setting with the time span whose messages are skipped. It outlasts the hold.
const SKIPPED_SETTING: &str = "restore-skipped";
/// The setting with the nodes that recoveries have declared lost.
const LOST_SETTING: &str = "lost-nodes";

/// While the hold lasts, the cluster fires no timers, dispatches no effects, reads no sources, and
/// neither writes nor changes backups.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RestoreHold {
    /// The name of the restored backup. Empty after a recovery.
    pub backup: String,
    /// The timestamp of the last turn in the backup, in Unix milliseconds.
    pub backup_at_ms: i64,
    /// When the restore ran, in Unix milliseconds. Always later than `backup_at_ms`.
    pub restored_at_ms: i64,
    /// Whether the cluster is a drill, which cannot be released.
    pub is_drill: bool,
    /// Whether sources were released ahead of the rest.
    pub reads_sources: bool,
    /// After a recovery, the partitions that have not yet applied the restore log.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unapplied: Vec<u32>,
    /// Whether the hold ends once the restore log is applied.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub ends_itself: bool,
}

impl RestoreHold {
    /// Stands for the metadata group in `unapplied`.
    pub const METADATA: u32 = u32::MAX;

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

    /// The hold and the skipped time span, as turns need them.
    #[must_use]
    pub fn state(metadata: &MetadataState) -> RestoreState {
        let skipped: Option<(i64, i64)> = read(metadata, SKIPPED_SETTING);
        let hold = Self::of(metadata);
        let backup_at_ms = hold.as_ref().map(|it| it.backup_at_ms);
        let backup_at_ms = backup_at_ms.or(skipped.map(|it| it.0));
        RestoreState {
            is_held: hold.is_some(),
            backup_at: Timestamp::from_unix_ms(backup_at_ms.unwrap_or(0)),
            skips_before: skipped.map(|it| Timestamp::from_unix_ms(it.1)),
        }
    }

    /// Records that messages due before `stopped_at` are also skipped after the release.
    ///
    /// # Errors
    /// When the metadata group does not confirm the change.
    pub async fn skip_before(
        &self,
        metadata: &MetadataHandle,
        stopped_at: Timestamp,
    ) -> Result<(), MetadataError> {
        // Producers often send whole seconds, so a new event can seem to precede the restore.
        let span = (self.backup_at_ms, stopped_at.unix_ms() / 1_000 * 1_000);
        update(metadata, SKIPPED_SETTING, |_| span).await
    }

    /// Holds a cluster that has recovered from the loss of these nodes.
    ///
    /// # Errors
    /// When the metadata group does not confirm the change.
    pub async fn begin(
        mut self,
        metadata: &MetadataHandle,
        lost: &[NodeId],
    ) -> Result<(), MetadataError> {
        let add_lost = |known: Option<Vec<u64>>| {
            let new = lost.iter().map(|it| it.get());
            known.into_iter().flatten().chain(new).collect()
        };
        update(metadata, LOST_SETTING, add_lost).await?;
        // Each survivor reports its own recovery.
        let merge = |known: Option<Self>| {
            if let Some(known) = known {
                self.backup_at_ms = self.backup_at_ms.min(known.backup_at_ms);
                self.unapplied.extend(known.unapplied);
            }
            self
        };
        update(metadata, SETTING, merge).await
    }

    /// The nodes that recoveries have declared lost.
    #[must_use]
    pub fn lost_nodes(metadata: &MetadataState) -> Vec<u64> {
        read(metadata, LOST_SETTING).unwrap_or_default()
    }

    /// Records that partitions have applied the restore log.
    ///
    /// # Errors
    /// When the hold has changed since `known`, or the metadata group does not confirm the change.
    pub async fn note_applied(
        mut self,
        metadata: &MetadataHandle,
        known: &MetadataState,
        applied: &[u32],
    ) -> Result<(), MetadataError> {
        self.unapplied.retain(|it| !applied.contains(it));
        let (kind, name, value) = self.to_setting();
        let version = known.setting(kind, &name).map_or(0, |it| it.version);
        let value = (!self.ends_itself || !self.unapplied.is_empty()).then_some(value);
        metadata
            .set_setting(kind, &name, version, value)
            .await
            .map(drop)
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

fn read<T: DeserializeOwned>(metadata: &MetadataState, name: &str) -> Option<T> {
    serde_json::from_str(&metadata.setting(SettingKind::FeatureGate, name)?.value).ok()
}

/// Changes a setting.
async fn update<T: Serialize + DeserializeOwned>(
    metadata: &MetadataHandle,
    name: &str,
    change: impl FnOnce(Option<T>) -> T,
) -> Result<(), MetadataError> {
    let (kind, latest) = (SettingKind::FeatureGate, metadata.latest().await?);
    let setting = latest.setting(kind, name);
    let value = serde_json::json!(change(read(&latest, name))).to_string();
    if setting.is_none_or(|it| it.value != value) {
        let version = setting.map_or(0, |it| it.version);
        metadata
            .set_setting(kind, name, version, Some(value))
            .await?;
    }
    Ok(())
}
