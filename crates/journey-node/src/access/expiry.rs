//! Removes expired API tokens and publish approvals from the metadata.

use journey_consensus::{MetadataError, MetadataHandle, SettingKind};
use journey_types::Timestamp;

use super::approval::Approval;
use super::token::Token;

/// Removes the tokens and approvals that have expired at `now`.
///
/// # Errors
/// When the metadata group cannot be written.
///
/// # Cancel safety
/// Safe. The next call removes the rest.
pub async fn remove_expired(
    metadata: &MetadataHandle,
    now: Timestamp,
) -> Result<(), MetadataError> {
    let current = metadata.current();
    for (kind, name, setting) in current.settings() {
        if !has_expired(kind, name, &setting.value, now) {
            continue;
        }
        let removed = metadata.set_setting(kind, name, setting.version, None);
        match removed.await {
            Ok(_) => tracing::info!(kind = kind.word(), name, "expired setting removed"),
            // The setting was revoked or renewed in the meantime.
            Err(MetadataError::Conflict { .. }) => {}
            Err(error) => return Err(error),
        }
    }
    Ok(())
}

/// A record that cannot be parsed is kept, because a later release may have written it.
fn has_expired(kind: SettingKind, name: &str, value: &str, now: Timestamp) -> bool {
    match kind {
        SettingKind::Token => Token::of_record(name, value).is_some_and(|it| it.has_expired(now)),
        SettingKind::Approval => {
            serde_json::from_str::<Approval>(value).is_ok_and(|it| !it.holds(now.unix_ms()))
        }
        SettingKind::Quota
        | SettingKind::FeatureGate
        | SettingKind::Backfill
        | SettingKind::Connector
        | SettingKind::Draft
        | SettingKind::Image
        | SettingKind::Layout
        | SettingKind::Secret
        | SettingKind::User
        | SettingKind::StreamConsumer
        | SettingKind::WarmUp
        | SettingKind::WriteKey => false,
    }
}

#[cfg(test)]
mod tests;
