//! `holdout`: a control group for which a journey does nothing, to measure the journey's lift.

use journey_types::{CustomerKey, draw};

use super::Plan;

/// The denominator of customer shares: 1 is a hundredth of a percent.
pub const HOLDOUT_WHOLE: u16 = 10_000;

impl Plan {
    /// Whether the customer is held out. A held-out customer stays held out in every version with
    /// the same or a larger share.
    #[must_use]
    pub fn holds_out(&self, customer: &CustomerKey) -> bool {
        let (workspace, id) = (customer.workspace.as_str(), customer.customer.as_str());
        // Most journeys have no holdout, and skip the hash.
        self.policy.holdout > 0
            && draw(["holdout", workspace, self.journey.as_str(), id]) % u64::from(HOLDOUT_WHOLE)
                < u64::from(self.policy.holdout)
    }
}
