//! Limits the warnings about rejected receipts and callbacks, which anyone can cause.

use std::sync::atomic::{AtomicI64, Ordering};

use journey_types::Timestamp;

use crate::limits::RECEIPT_WARNING_INTERVAL;

/// Allows one warning per [`RECEIPT_WARNING_INTERVAL`].
#[derive(Debug, Default)]
pub(crate) struct WarningGate {
    /// The time before which no further warning is logged, in milliseconds since 1970.
    quiet_until_ms: AtomicI64,
}

impl WarningGate {
    /// Whether a warning may be logged now.
    pub(crate) fn opens(&self, now: Timestamp) -> bool {
        let next = now.plus(RECEIPT_WARNING_INTERVAL).unix_ms();
        let if_due = |until| (until <= now.unix_ms()).then_some(next);
        let order = Ordering::Relaxed;
        let updated = self.quiet_until_ms.fetch_update(order, order, if_due);
        updated.is_ok()
    }
}
