//! Keeps the sums of the global holdout.

use journey_types::CustomerKey;

use super::JourneyCounts;
use crate::insight::{HoldoutMembership, HoldoutSums};

impl JourneyCounts {
    pub(super) fn add_holdout_sums(&mut self, others: &HoldoutSums) {
        for (group, sums) in others {
            let own = self.global_holdout.entry(group.clone()).or_default();
            own.add(sums);
        }
    }

    pub(super) fn recount_holdout(
        &mut self,
        customer: &CustomerKey,
        before: &[HoldoutMembership],
        after: &[HoldoutMembership],
    ) {
        for (memberships, sign) in [(before, -1), (after, 1)] {
            for membership in memberships {
                membership.count(&mut self.global_holdout, &customer.workspace, sign);
            }
        }
    }
}
