//! Keeps one customer's broken subscriptions from opening the circuit breaker for all customers.
//!
//! A success does not reset a customer. Otherwise, an endpoint that fails every first attempt and
//! accepts the retry would produce half of all results, which is enough to open the breaker.

use std::collections::VecDeque;
use std::hash::{DefaultHasher, Hash as _, Hasher as _};

use journey_types::Timestamp;

use crate::limits::{FAILED_CUSTOMER_SPAN, FAILED_CUSTOMERS_MAX};

/// The customers whose failure has recently counted toward the breaker, oldest first. An entry has
/// the time at which it expires, and a hash instead of the customer's id.
#[derive(Debug, Default)]
pub(super) struct FailedCustomers(VecDeque<(Timestamp, u64)>);

impl FailedCustomers {
    /// Records a failure, and returns whether it counts toward the breaker.
    pub(super) fn record(&mut self, customer_id: &str, now: Timestamp) -> bool {
        let mut hasher = DefaultHasher::new();
        customer_id.hash(&mut hasher);
        let hash = hasher.finish();
        self.0.retain(|(expires_at, _)| *expires_at > now);
        if self.0.iter().any(|(_, known)| *known == hash) {
            return false;
        }
        if self.0.len() >= FAILED_CUSTOMERS_MAX {
            self.0.pop_front();
        }
        self.0.push_back((now.plus(FAILED_CUSTOMER_SPAN), hash));
        true
    }
}

#[cfg(test)]
mod tests;
