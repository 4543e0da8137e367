//! The stored record of a publish approval.

use journey_model::CanarySize;
use serde::{Deserialize, Serialize};

use crate::limits::APPROVAL_HOLDS_MS;

/// An approval, as stored in the value of a setting.
#[derive(Debug, Serialize, Deserialize)]
pub struct Approval {
    /// The ID of the approver.
    pub by: String,
    /// The time of the approval, in Unix milliseconds.
    pub at_ms: i64,
    /// Limits the approval to one canary release, whose first stage is at most this large.
    /// Requires stored format 4, because earlier nodes ignore the field.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub canary: Option<CanarySize>,
}

impl Approval {
    /// Whether the approval is still valid.
    #[must_use]
    pub const fn holds(&self, now_ms: i64) -> bool {
        now_ms - self.at_ms < APPROVAL_HOLDS_MS
    }
}
