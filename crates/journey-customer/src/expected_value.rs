//! What messages of journeys are worth: the value of a goal times how often it has been reached.

use std::collections::BTreeMap;

use journey_model::{Catalog, Plan};
use journey_types::{DefinitionVersion, JourneyId};

use crate::counts::JourneyCounts;

/// What each version of a journey has brought for everyone who entered it.
#[derive(Debug, Clone, Default)]
pub struct ExpectedValues(BTreeMap<(JourneyId, DefinitionVersion), f64>);

impl ExpectedValues {
    /// By what was counted so far.
    #[must_use]
    pub fn of<'c>(
        catalog: &Catalog,
        counts: impl IntoIterator<Item = (&'c (JourneyId, DefinitionVersion), &'c JourneyCounts)>,
    ) -> Self {
        let values = counts.into_iter().filter_map(|(key, counts)| {
            let plan = catalog.plan(&key.0, key.1)?;
            let n_entered = counts.entered.saturating_sub(counts.held_out);
            let expected = value_of(plan, |goal| (counts.goals.get(goal).copied(), n_entered));
            (expected > 0.0).then(|| (key.clone(), expected))
        });
        Self(values.collect())
    }

    /// What one more message of that version is worth.
    pub(crate) fn of_plan(&self, plan: &Plan) -> f64 {
        let known = self.0.get(&(plan.journey.clone(), plan.version));
        known
            .copied()
            .unwrap_or_else(|| value_of(plan, |_| (None, 0)))
    }
}

/// The best of its goals: its value times the share of customers who reached it. Of few customers
/// little is known: one half, with the weight of two.
fn value_of(plan: &Plan, counted: impl Fn(&str) -> (Option<u64>, u64)) -> f64 {
    let values = plan.goals.iter().filter_map(|goal| {
        let (n_reached, n_entered) = counted(&goal.id);
        let n_reached = n_reached.unwrap_or(0);
        #[expect(
            clippy::cast_precision_loss,
            reason = "no count comes near what a double holds exactly"
        )]
        let rate = (n_reached + 1) as f64 / (n_entered.max(n_reached) + 2) as f64;
        Some(goal.numeric_value()? * rate)
    });
    values.fold(0.0, f64::max)
}

#[cfg(test)]
mod tests {
    use journey_model::{DocumentKind, Source, check};
    use journey_types::CatalogRevision;

    use super::*;

    #[test]
    fn a_frequent_goal_outweighs_a_rare_one_of_higher_value() {
        let journey = |id: &str, value: u32| {
            format!(
                "journey: {id}\nentry: [{{ event: e }}]\ngoals: [{{ id: g, event: g, value: {value} }}]\nsteps: {{ s: {{ delay: 1d }} }}\n"
            )
        };
        let yaml = [journey("cheap", 2), journey("dear", 100)].join("---\n");
        let report = check(&[Source::new("a.yaml", yaml)], &Catalog::default());
        let documents = report.documents.into_iter();
        let documents: Vec<_> = documents.map(|document| document.published(1)).collect();
        assert!(documents.iter().all(|it| it.kind == DocumentKind::Journey));
        let catalog = Catalog::build(CatalogRevision::new(1), &documents).unwrap();
        let counted = |n_reached| JourneyCounts {
            entered: 998,
            goals: BTreeMap::from([("g".to_owned(), n_reached)]),
            ..JourneyCounts::default()
        };
        let key = |id: &str| (JourneyId::new(id).unwrap(), DefinitionVersion::new(1));
        let counts = BTreeMap::from([(key("cheap"), counted(499)), (key("dear"), counted(4))]);
        let plan = |id: &str| catalog.newest_plan(&JourneyId::new(id).unwrap()).unwrap();
        let expected = |values: &ExpectedValues, id| values.of_plan(plan(id));
        let unknown = ExpectedValues::default();
        assert_eq!(
            (expected(&unknown, "cheap"), expected(&unknown, "dear")),
            (1.0, 50.0)
        );
        let known = ExpectedValues::of(&catalog, &counts);
        assert_eq!(
            (expected(&known, "cheap"), expected(&known, "dear")),
            (1.0, 0.5)
        );
    }
}
