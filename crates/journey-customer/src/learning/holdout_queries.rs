//! Reads a customer's group in the global holdout.

use journey_model::{Catalog, GlobalHoldout};

use crate::experiment::global_holdout::{HoldoutMembership, HoldoutPeriod};
use crate::state::CustomerState;

impl CustomerState {
    /// The customer's membership in the period of these settings, once the customer has joined it.
    #[must_use]
    pub fn holdout_membership(
        &self,
        settings: &GlobalHoldout,
        catalog: &Catalog,
    ) -> Option<&HoldoutMembership> {
        let period = HoldoutPeriod::of(settings, catalog, &self.key.workspace);
        let mut all = self.learning.global_holdout.iter();
        all.find(|it| it.period == period)
    }

    /// Whether the customer is in the global holdout. A membership takes precedence over the draw,
    /// because the person may have joined under another identifier.
    #[must_use]
    pub fn is_held_out(&self, settings: &GlobalHoldout, catalog: &Catalog) -> bool {
        let membership = self.holdout_membership(settings, catalog);
        membership.map_or_else(|| settings.draws(&self.key), |it| it.is_held_out)
    }
}
