//! Reserves part of the cluster's settings for each kind, so that no kind can crowd out another.
//!
//! The metadata group enforces only the total, and every release must apply its log in the same
//! way. The reservations are therefore checked before a proposal. Concurrent requests can exceed a
//! kind's limit by their number.

use journey_consensus::limits::SETTINGS_MAX;
use journey_consensus::{MetadataState, SettingKind};

use crate::error::ServerError;
use crate::limits::reserved_settings;

/// Checks that a setting already exists, or that there is room to add it.
///
/// # Errors
/// [`ServerError::Precondition`] when there is no room for another setting of this kind.
pub fn check_room(
    metadata: &MetadataState,
    kind: SettingKind,
    name: &str,
) -> Result<(), ServerError> {
    let count = |wanted: SettingKind| metadata.settings().filter(|it| it.0 == wanted).count();
    if metadata.setting(kind, name).is_some() || has_room(kind, count) {
        return Ok(());
    }
    let reason = format!(
        "the cluster has no room for another {}: it stores {} tokens, {} write keys, {} quotas, \
         {} approvals and {} backfills; revoke unused ones with `journeyctl token revoke` or \
         `journeyctl write-key revoke`, remove quotas, or wait \
         for approvals to expire and backfills to finish",
        kind.word(),
        count(SettingKind::Token),
        count(SettingKind::WriteKey),
        count(SettingKind::Quota),
        count(SettingKind::Approval),
        count(SettingKind::Backfill),
    );
    Err(ServerError::Precondition { reason })
}

fn has_room(kind: SettingKind, count: impl Fn(SettingKind) -> usize) -> bool {
    let (mut n_stored, mut n_stored_or_reserved) = (0, 0);
    for each in SettingKind::ALL {
        let n_settings = count(each);
        n_stored += n_settings;
        n_stored_or_reserved += n_settings.max(reserved_settings(each));
    }
    if count(kind) < reserved_settings(kind) {
        // Settings from an earlier release may occupy part of the reservation.
        n_stored < SETTINGS_MAX
    } else {
        n_stored_or_reserved < SETTINGS_MAX
    }
}

#[cfg(test)]
mod tests;
