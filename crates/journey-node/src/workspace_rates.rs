//! Limits the events per second that each workspace sends to this node.

use std::collections::BTreeMap;

use journey_types::WorkspaceId;
use tokio::time::{Duration, Instant};

use crate::limits::WORKSPACE_BUCKETS_MAX;
use crate::rate_limit::{RateLimiter, TokenBucket, WhenFull};

/// Events per second that workspaces may send to this node.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct WorkspaceRates {
    /// Of a workspace that is not named; `None` for no limit.
    pub default: Option<u64>,
    /// Of those that are named.
    pub by_workspace: BTreeMap<WorkspaceId, u64>,
}

impl WorkspaceRates {
    fn of(&self, workspace: &WorkspaceId) -> Option<u64> {
        let named = self.by_workspace.get(workspace).copied();
        named.or(self.default)
    }

    fn are_unlimited(&self) -> bool {
        self.default.is_none() && self.by_workspace.is_empty()
    }
}

/// Enforces the [`WorkspaceRates`] and the quotas.
#[derive(Debug)]
pub(crate) struct WorkspaceLimiter {
    rates: WorkspaceRates,
    limiter: RateLimiter<TokenBucket>,
}

/// A workspace has exceeded its rate.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) struct OverRate {
    pub(crate) per_second: u64,
    pub(crate) retry_after: Duration,
}

impl WorkspaceLimiter {
    pub(crate) fn new(rates: WorkspaceRates) -> Self {
        Self {
            rates,
            limiter: RateLimiter::new(WORKSPACE_BUCKETS_MAX, WhenFull::Reject),
        }
    }

    pub(crate) fn is_off(&self) -> bool {
        self.rates.are_unlimited()
    }

    /// Admits all events of a batch, or none. The workspace's quota overrides the configured rate.
    pub(crate) fn admit(
        &self,
        workspace: &WorkspaceId,
        quota: Option<u64>,
        n_events: usize,
        now: Instant,
    ) -> Result<(), OverRate> {
        let Some(per_second) = quota.or_else(|| self.rates.of(workspace)) else {
            return Ok(());
        };
        self.limiter
            .admit(workspace, per_second, n_events, now)
            .map_err(|retry_after| OverRate {
                per_second,
                retry_after,
            })
    }
}

#[cfg(test)]
mod tests;
