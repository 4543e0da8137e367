//! What is told of backups in metrics.

use journey_backup::{Manifest, is_future_date};
use journey_types::Timestamp;
use parking_lot::Mutex;

/// Metrics of the backups that this node took since it started.
#[derive(Debug, Default)]
pub struct BackupMetrics(Mutex<Metrics>);

/// A snapshot of [`BackupMetrics`].
#[derive(Debug, Clone, Copy, Default)]
pub struct Metrics {
    /// The start of the newest backup that this node took or found at the destination.
    pub(super) last_success: Option<Timestamp>,
    /// How long it took.
    pub last_duration_ms: u64,
    /// How much it wrote.
    pub last_size_bytes: u64,
    /// The number of failed backups.
    pub n_failures: u64,
}

impl BackupMetrics {
    pub(super) fn succeeded(&self, began_at: Timestamp, ended_at: Timestamp, manifest: &Manifest) {
        let mut metrics = self.0.lock();
        metrics.last_duration_ms = ended_at.since(began_at).ms().unsigned_abs();
        metrics.last_size_bytes = manifest.size_bytes();
    }

    pub(super) fn found(&self, began_at: Timestamp, now: Timestamp) {
        let mut metrics = self.0.lock();
        let known = metrics.last_success.filter(|at| !is_future_date(*at, now));
        metrics.last_success = known.max(Some(began_at));
    }

    pub(super) fn failed(&self) {
        self.0.lock().n_failures += 1;
    }

    /// Returns the current values.
    pub fn now(&self) -> Metrics {
        *self.0.lock()
    }
}
