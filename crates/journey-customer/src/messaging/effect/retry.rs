//! Retry settings: the attempts and backoff for an effect before it is dead-lettered.

use std::collections::BTreeMap;

use journey_types::{Destination, TimeSpan};

use super::{EffectStatus, OutboxRow};
use crate::kernel::limits::{ATTEMPTS_MAX_DEFAULT, BACKOFF_FIRST_DEFAULT, BACKOFF_MAX_DEFAULT};

/// The retry budgets by destination, and the state of the connectors.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct DeliverySettings {
    /// Destinations with a budget of their own.
    pub by_destination: BTreeMap<Destination, RetryBudget>,
    /// The budget of all others.
    pub default: RetryBudget,
    /// The worker names of the connectors, which end with their node.
    pub connectors: std::collections::BTreeSet<String>,
    /// No connector is still working on a claim from before this time.
    pub connectors_idle_before: journey_types::Timestamp,
    /// Whether the node's configuration has a public URL. The brand can have one too.
    pub has_public_url: bool,
    /// Whether a grant records the text of its message, which a dry run reports.
    pub grants_have_text: bool,
}

impl DeliverySettings {
    /// The time at which a connector claimed the effect, if one has it.
    #[must_use]
    pub fn connector_claim_at(&self, row: &OutboxRow) -> Option<journey_types::Timestamp> {
        let attempt = row
            .attempts
            .last()
            .filter(|it| self.connectors.contains(&it.worker))?;
        matches!(row.status, EffectStatus::Claimed { .. }).then_some(attempt.at)
    }

    /// Whether the effect's connector has died, so that its claim need not run out.
    #[must_use]
    pub fn is_abandoned(&self, row: &OutboxRow) -> bool {
        (self.connector_claim_at(row)).is_some_and(|at| at < self.connectors_idle_before)
    }

    /// The budget of a destination.
    #[must_use]
    pub fn budget(&self, destination: &Destination) -> RetryBudget {
        let own = self.by_destination.get(destination);
        own.copied().unwrap_or(self.default)
    }
}

/// The retry limits of a destination.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RetryBudget {
    /// Maximum attempts that fail transiently or get no answer; at least 1, default 20.
    pub attempts_max: u32,
    /// The backoff after the first failure, which doubles with every attempt; default 1 s.
    pub pause_first: TimeSpan,
    /// The maximum backoff, before jitter; default 30 min.
    pub pause_max: TimeSpan,
}

impl Default for RetryBudget {
    fn default() -> Self {
        Self {
            attempts_max: ATTEMPTS_MAX_DEFAULT,
            pause_first: BACKOFF_FIRST_DEFAULT,
            pause_max: BACKOFF_MAX_DEFAULT,
        }
    }
}

impl RetryBudget {
    /// Whether an effect may be retried after `n_attempts` attempts.
    #[must_use]
    pub fn allows_another(&self, n_attempts: u32) -> bool {
        n_attempts < self.attempts_max.max(1)
    }
}
