//! Records the time of the last successful backup in the metadata, so that the backup age survives
//! restarts and an unreachable destination.

use journey_backup::is_future_date;
use journey_consensus::SettingKind;
use journey_types::Timestamp;

use super::Backups;

/// The name of the setting. Its value is the start of the backup in Unix milliseconds.
const SETTING: &str = "last-backup";

impl Backups {
    /// Returns when the cluster's last successful backup started. A future date is ignored, because
    /// it would hide the age of all later backups.
    pub fn last_success(&self) -> Option<Timestamp> {
        let local = self.metrics.now().last_success;
        let local = local.filter(|at| !is_future_date(*at, self.clock.now()));
        self.recorded_success().max(local)
    }

    /// Like [`Self::last_success`], but also changes after a backup if this node's clock is behind.
    pub(super) fn last_success_of_any_date(&self) -> Option<Timestamp> {
        self.recorded().max(self.last_success())
    }

    fn recorded_success(&self) -> Option<Timestamp> {
        self.recorded()
            .filter(|at| !is_future_date(*at, self.clock.now()))
    }

    fn recorded(&self) -> Option<Timestamp> {
        let metadata = self.metadata.current();
        let setting = metadata.setting(SettingKind::FeatureGate, SETTING)?;
        setting.value.parse().ok().map(Timestamp::from_unix_ms)
    }

    /// Records a successful backup, unless a later one is known. A failure does not fail the backup.
    pub(super) async fn record_success(&self, began_at: Timestamp) {
        self.metrics.found(began_at, self.clock.now());
        if self.recorded_success() >= Some(began_at) {
            return;
        }
        let metadata = self.metadata.current();
        let setting = metadata.setting(SettingKind::FeatureGate, SETTING);
        let version = setting.map_or(0, |setting| setting.version);
        let value = Some(began_at.unix_ms().to_string());
        let set = self
            .metadata
            .set_setting(SettingKind::FeatureGate, SETTING, version, value);
        if let Err(error) = set.await {
            tracing::info!(%error, "the time of the last backup was not recorded");
        }
    }
}
