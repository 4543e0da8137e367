//! The cluster's active stored format: a feature gate that only increases.

use journey_types::StoredFormat;

use super::{MetadataHandle, MetadataState, SettingKind};
use crate::MetadataError;

/// The gate's name.
pub(super) const FORMAT: &str = "format";

impl MetadataState {
    /// The active stored format. Before finalizing a later one, the caller must ensure that every
    /// node can read it.
    #[must_use]
    pub fn stored_format(&self) -> StoredFormat {
        let finalized = self.setting(SettingKind::FeatureGate, FORMAT);
        let finalized = finalized.and_then(|setting| setting.value.parse().ok());
        finalized.map_or_else(StoredFormat::default, StoredFormat::new)
    }
}

impl MetadataHandle {
    /// Puts a later stored format in effect; one that is in effect already stays.
    ///
    /// # Errors
    /// As [`MetadataHandle::set_setting`].
    ///
    /// # Cancel safety
    /// If the future is dropped, the format may be active.
    pub async fn finalize_format(&self, format: StoredFormat) -> Result<(), MetadataError> {
        let current = self.current();
        if current.stored_format() >= format {
            return Ok(());
        }
        let version = current.setting(SettingKind::FeatureGate, FORMAT);
        let version = version.map_or(0, |setting| setting.version);
        let value = Some(format.to_string());
        self.set_setting(SettingKind::FeatureGate, FORMAT, version, value)
            .await?;
        Ok(())
    }
}
