//! Selects the customers who need a turn in a sweep for new segments or launches.
//!
//! Most customers match neither. The filter evaluates both on a [`Projection`] of each customer,
//! which costs a small fraction of a turn.

use std::collections::{BTreeMap, BTreeSet};

use journey_expression::Expression;
use journey_model::{Catalog, Directive, StandingCondition};
use journey_types::{ConditionId, JourneyId, Verb};

use super::decision::DecideContext;
use super::projection::{Projection, is_usable_unrecorded};
use super::state::CustomerState;
use super::turn::{EvaluationSubject, Turn};
use crate::journeys::preview_conditions;

/// The state of the catalog that has reached every customer of a partition.
#[derive(Debug, Clone)]
pub struct SweepBaseline {
    n_general_sweeps: u64,
    conditions: BTreeSet<ConditionId>,
}

impl SweepBaseline {
    /// The baseline of a partition that has completed all sweeps of this catalog.
    #[must_use]
    pub fn of(catalog: &Catalog) -> Self {
        Self {
            n_general_sweeps: catalog.n_general_sweeps(),
            conditions: conditions_of(catalog).into_keys().collect(),
        }
    }

    /// Drops the conditions that a newer catalog lacks, because turns remove their values.
    pub fn adopt(&mut self, catalog: &Catalog) {
        let published = conditions_of(catalog);
        self.conditions.retain(|id| published.contains_key(id));
    }

    /// The conditions whose values are recorded in every customer.
    #[must_use]
    pub const fn conditions(&self) -> &BTreeSet<ConditionId> {
        &self.conditions
    }
}

/// The changes that a sweep applies, if each of them affects only the customers who match.
#[derive(Debug, Clone)]
pub struct SweepFilter {
    new_conditions: Vec<ConditionId>,
    empty_counts: SweepCounts,
    /// The journey and the filter of each launch.
    launches: Vec<(JourneyId, Expression)>,
    projection: Projection,
}

/// The results of a filter for the customers so far.
#[derive(Debug, Clone, Default)]
pub struct SweepCounts {
    /// The results of each new condition.
    pub conditions: BTreeMap<ConditionId, ConditionCount>,
    /// The customers who need a turn.
    pub n_selected: u64,
}

/// The results of one condition.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct ConditionCount {
    /// The customers who match.
    pub n_matching: u64,
    /// Whether the condition is usable before it is recorded. Otherwise, it needs timers or the
    /// values of other conditions.
    pub is_usable: bool,
}

impl SweepFilter {
    /// The filter for the changes since the baseline. Sweeps up to `n_sweeps` are complete. Returns
    /// `None` if any customer may need a turn, or if a condition reads data that is not indexed.
    #[must_use]
    pub fn new(baseline: &SweepBaseline, catalog: &Catalog, n_sweeps: u64) -> Option<Self> {
        if catalog.n_general_sweeps() != baseline.n_general_sweeps {
            return None;
        }
        let mut projection = Projection::of_conditions();
        let mut empty_counts = SweepCounts::default();
        for (id, standing) in conditions_of(catalog) {
            if !baseline.conditions.contains(&id) {
                projection = projection.with_inputs_of(&standing.condition)?;
                let count = ConditionCount {
                    n_matching: 0,
                    is_usable: is_usable_unrecorded(&standing.condition),
                };
                empty_counts.conditions.insert(id, count);
            }
        }
        let operations = catalog.operations.values();
        let outstanding = operations.filter(|operation| operation.sweep > n_sweeps);
        let directives = outstanding.flat_map(|operation| &operation.directives);
        let mut launches = Vec::new();
        for directive in directives.filter(|directive| directive.visits()) {
            let filter = launch_filter(directive, catalog)?;
            projection = projection.with_inputs_of(filter)?;
            launches.push((directive.journey.clone(), filter.clone()));
        }
        Some(Self {
            new_conditions: empty_counts.conditions.keys().copied().collect(),
            empty_counts,
            launches,
            projection,
        })
    }

    /// The data that [`Self::selects`] reads.
    #[must_use]
    pub const fn projection(&self) -> &Projection {
        &self.projection
    }

    /// Whether the sweep records new conditions.
    #[must_use]
    pub const fn has_new_conditions(&self) -> bool {
        !self.new_conditions.is_empty()
    }

    /// The counts before the first customer.
    #[must_use]
    pub fn empty_counts(&self) -> SweepCounts {
        self.empty_counts.clone()
    }

    /// Whether the customer needs a turn. Adds the customer to `counts`.
    pub fn selects(
        &self,
        state: &CustomerState,
        context: &DecideContext<'_>,
        counts: &mut SweepCounts,
    ) -> bool {
        let turn = Turn::open(state, context);
        let count = |id| counts.conditions.entry(id).or_default().n_matching += 1;
        // If no condition changes, the recorded segments are valid for the filters.
        let is_selected = preview_conditions(&turn, &self.new_conditions, count)
            || self.launches.iter().any(|(journey, filter)| {
                let plan = context.catalog.newest_plan(journey);
                let subject = plan.map(|plan| EvaluationSubject::outside(plan));
                // A turn reports a filter that fails.
                let (holds, _) = turn.read(subject.unwrap_or_default(), |it| filter.holds(it));
                holds != Ok(false)
            });
        counts.n_selected += u64::from(is_selected);
        is_selected
    }
}

/// The filter of a launch that changes nothing for the customers who do not match.
fn launch_filter<'d>(directive: &'d Directive, catalog: &Catalog) -> Option<&'d Expression> {
    let filter = directive.condition.as_ref()?;
    // Every customer records an operation whose filter could have another result later.
    let reads = filter.dependencies();
    let may_change_alone = reads.ages || reads.time;
    // A launch also ends the waiting instances of a cancelled one.
    let follows_cancellation = catalog.operations.values().any(|operation| {
        operation.cancelled.is_some() && operation.verbs_of(&directive.journey).next().is_some()
    });
    let is_launch = matches!(directive.verb, Verb::Launch { .. });
    (is_launch && !may_change_alone && !follows_cancellation).then_some(filter)
}

/// The standing conditions of all workspaces.
fn conditions_of(catalog: &Catalog) -> BTreeMap<ConditionId, &StandingCondition> {
    let of_workspaces = catalog.by_workspace.values().map(|own| &**own);
    let catalogs = of_workspaces.chain([catalog]);
    catalogs.flat_map(|own| own.conditions.iter()).collect()
}
