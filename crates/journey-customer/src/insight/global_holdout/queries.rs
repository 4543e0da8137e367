//! Reads a customer's group in the global holdout.

use journey_model::{Catalog, GlobalHoldout};
use journey_types::InstanceNumber;

use super::{HoldoutMembership, HoldoutPeriod};
use crate::kernel::{CustomerState, Turn};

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

/// Whether the global holdout covers the purpose and holds the customer out.
pub(crate) fn is_held_out(turn: &Turn<'_>, purpose: &str) -> bool {
    let settings = turn.global_holdout().filter(|it| it.covers(purpose));
    settings.is_some_and(|it| turn.state().is_held_out(it, turn.context.catalog))
}

impl<'a> Turn<'a> {
    /// The global holdout of the customer's workspace.
    pub(crate) fn global_holdout(&self) -> Option<&'a GlobalHoldout> {
        self.context.catalog.policies.global_holdout.as_deref()
    }

    /// Whether the global holdout suppresses the messages of an instance. Such an instance would
    /// dilute experiments and teach models about messages that were never sent.
    pub(crate) fn is_globally_held_out(&self, instance: InstanceNumber) -> bool {
        let instance = self.state.instances.get(&instance);
        self.global_holdout().is_some()
            && instance
                .and_then(|it| self.plan_of(it))
                .is_some_and(|plan| is_held_out(self, &plan.policy.purpose))
    }
}
