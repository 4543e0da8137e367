//! Finds the decision points and predictions of all published documents.

use super::Catalog;
use crate::learning::DecisionPoint;

impl Catalog {
    /// All decision points: first of policies, then of journeys, newer versions first.
    pub fn decision_points(&self) -> impl Iterator<Item = &DecisionPoint> {
        let plans = self
            .journeys
            .values()
            .flat_map(|it| it.versions.values().rev());
        self.policies
            .learning
            .placements
            .values()
            .map(|it| &it.point)
            .chain(plans.flat_map(|plan| plan.decision_points()))
    }

    /// Whether anything decides or predicts, in any workspace.
    #[must_use]
    pub fn learns(&self) -> bool {
        let mut plans = self.journeys.values().flat_map(|it| it.versions.values());
        self.policy_documents.values().any(|it| {
            it.rules.learning.purchases.is_some() || !it.rules.learning.placements.is_empty()
        }) || (self.policy_documents.values()).any(|it| !it.rules.care.bad_outcomes.is_empty())
            || plans.any(|it| it.prediction.is_some() || it.decision_points().next().is_some())
    }
}
