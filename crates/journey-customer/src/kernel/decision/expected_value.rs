//! The expected value of a journey's messages: goal value times conversion rate.

use std::collections::BTreeMap;

use journey_model::{Catalog, Plan};
use journey_types::{Amount, DefinitionVersion, JourneyId};

use crate::reporting::JourneyCounts;

/// The goal value per entrant of each journey version.
#[derive(Debug, Clone, Default)]
pub struct ExpectedValues(BTreeMap<(JourneyId, DefinitionVersion), f64>);

impl ExpectedValues {
    /// Computes the values from the current counts.
    #[must_use]
    pub fn of<'c>(
        catalog: &Catalog,
        counts: impl IntoIterator<Item = (&'c (JourneyId, DefinitionVersion), &'c JourneyCounts)>,
    ) -> Self {
        let values = counts.into_iter().filter_map(|(key, counts)| {
            let plan = catalog.plan(&key.0, key.1)?;
            // An instance that has moved here converts here, but its entry is counted elsewhere.
            let n_arrived = counts.n_moved_in.saturating_sub(counts.n_moved_out);
            let n_entered = (counts.entered + n_arrived).saturating_sub(counts.held_out);
            let expected = value_of(plan, counts, n_entered);
            (expected > 0.0).then(|| (key.clone(), expected))
        });
        Self(values.collect())
    }

    /// The expected value of another message from this version.
    pub(crate) fn of_plan(&self, plan: &Plan) -> f64 {
        let known = self.0.get(&(plan.journey.clone(), plan.version));
        known
            .copied()
            .unwrap_or_else(|| value_of(plan, &JourneyCounts::default(), 0))
    }
}

/// The highest product of a goal's value and its conversion rate. The prior of the rate is one
/// half, with the weight of two customers. The value of an expression is its average so far.
#[expect(
    clippy::cast_precision_loss,
    reason = "no count exceeds the exact range of a double"
)]
fn value_of(plan: &Plan, counts: &JourneyCounts, n_entered: u64) -> f64 {
    let values = plan.goals.iter().filter_map(|goal| {
        let n_reached = counts.goals.get(&goal.id).copied().unwrap_or(0);
        let average = || {
            let total = Amount::from_micros(*counts.goal_value_micros.get(&goal.id)?);
            Some(total.to_f64() / n_reached.max(1) as f64)
        };
        let rate = (n_reached + 1) as f64 / (n_entered.max(n_reached) + 2) as f64;
        Some(goal.constant_value().or_else(average)? * rate)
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
        let moved = JourneyCounts {
            entered: 0,
            n_moved_in: 998,
            ..counted(4)
        };
        let in_target = ExpectedValues::of(&catalog, [(&key("dear"), &moved)]);
        assert_eq!(in_target.0.get(&key("dear")), Some(&0.5));
    }

    #[test]
    fn a_computed_value_counts_with_its_average() {
        let yaml = "journey: j\nentry: [{ event: e }]\ngoals: [{ id: g, event: g, value: event.properties.total }]\nsteps: { s: { delay: 1d } }\n";
        let report = check(&[Source::new("a.yaml", yaml)], &Catalog::default());
        let documents = report.documents.into_iter();
        let documents: Vec<_> = documents.map(|document| document.published(1)).collect();
        let catalog = Catalog::build(CatalogRevision::new(1), &documents).unwrap();
        let plan = catalog.newest_plan(&JourneyId::new("j").unwrap()).unwrap();
        let counts = JourneyCounts {
            goals: BTreeMap::from([("g".to_owned(), 4)]),
            goal_value_micros: BTreeMap::from([("g".to_owned(), 80_000_000)]),
            ..JourneyCounts::default()
        };
        let unknown = ExpectedValues::default().of_plan(plan);
        assert_eq!((unknown, value_of(plan, &counts, 18)), (0.0, 5.0));
    }
}
