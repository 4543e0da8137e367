//! The record that ties a message status to a transactional request.

use journey_types::{Fingerprint, Timestamp};

use crate::frozen::SENDS_KEPT_FOR;

/// Identifies the request behind a transactional message. It contains none of the request's data.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SendRecord {
    /// The fingerprint of the customer id and the idempotency key.
    pub id: Fingerprint,
    /// The fingerprint of the request, which detects a key that is reused for another request.
    pub request_hash: Fingerprint,
    /// When the request was accepted.
    pub accepted_at: Timestamp,
    /// 0 for the first channel, and one more for each fallback.
    pub attempt: u32,
    /// Whether a `message_log` policy may store the text.
    pub allows_log: bool,
}

impl SendRecord {
    /// Whether the status can still be read, and the idempotency key still applies.
    pub(crate) fn is_kept(&self, now: Timestamp) -> bool {
        now <= self.accepted_at.plus(SENDS_KEPT_FOR)
    }
}
