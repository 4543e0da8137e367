//! The stored record of a publish approval.

use journey_model::CanarySize;
use serde::{Deserialize, Serialize};

use super::grant::Grant;
use crate::limits::APPROVAL_HOLDS_MS;

/// An approval, as stored in the value of a setting.
#[derive(Debug, Serialize, Deserialize)]
pub struct Approval {
    /// The approver, as [`Grant::person`] identifies them.
    pub by: String,
    /// The name of the approver's token. Approvals from before stored format 5 have none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    /// The time of the approval, in Unix milliseconds.
    pub at_ms: i64,
    /// Limits the approval to one canary release, whose first stage is at most this large.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub canary: Option<CanarySize>,
}

impl Approval {
    /// Whether the caller gave the approval. Tokens with the same name belong to one person.
    #[must_use]
    pub fn is_by(&self, caller: &Grant) -> bool {
        let name = self.name.as_deref();
        self.by == caller.person() || name.is_some_and(|it| it.eq_ignore_ascii_case(&caller.name))
    }

    /// Whether the approval is still valid.
    #[must_use]
    pub const fn holds(&self, now_ms: i64) -> bool {
        now_ms - self.at_ms < APPROVAL_HOLDS_MS
    }
}
