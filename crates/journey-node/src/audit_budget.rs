//! The counters that keep failed calls and sign-ins from displacing the audit log.

use std::sync::Arc;

use tokio::sync::Semaphore;

use crate::limits::{AUDIT_BUDGET_KEYS_MAX, DEFERRED_AUDITS_MAX};
use crate::rate_limit::{RateLimiter, SlidingWindow, WhenFull};

/// Limits this node's entries that record no change, so that they cannot displace the others.
#[derive(Debug)]
pub struct AuditBudget {
    /// Counts the entries by kind and caller.
    pub entries: RateLimiter<SlidingWindow>,
    /// Has a permit for each call whose entry is written after the call.
    pub deferred_calls: Arc<Semaphore>,
}

impl Default for AuditBudget {
    fn default() -> Self {
        Self {
            entries: RateLimiter::new(AUDIT_BUDGET_KEYS_MAX, WhenFull::Reject),
            deferred_calls: Arc::new(Semaphore::new(DEFERRED_AUDITS_MAX)),
        }
    }
}
