//! Tracks a turn's changes, so that only affected conditions are re-evaluated.

use std::collections::BTreeSet;

use journey_expression::Dependencies;
use journey_model::{ConditionInput, StandingConditions};
use journey_types::{AggregateId, ConditionId, InstanceNumber, JourneyId, trait_key};

use crate::kernel::packed_map::PackedMap;
use crate::kernel::traces::Change;

/// The condition inputs that have changed.
#[derive(Debug, Default)]
pub(crate) struct Changes {
    /// Set in a continued turn, where the individual changes are no longer known.
    everything: bool,
    traits: BTreeSet<String>,
    lifecycle: bool,
    consent: bool,
    segments: bool,
    interests: bool,
    care: bool,
    /// Global variables, which may have changed since the customer's last turn.
    context: bool,
    aggregates: BTreeSet<AggregateId>,
    journeys: PackedMap<JourneyId, ()>,
    /// Instances whose variables or step changed.
    instances: PackedMap<InstanceNumber, ()>,
    /// Affected standing conditions that still await evaluation.
    waiting: BTreeSet<ConditionId>,
}

impl Changes {
    /// As if everything had changed.
    pub(crate) fn everything() -> Self {
        Self {
            everything: true,
            ..Self::default()
        }
    }

    pub(crate) fn is_empty(&self) -> bool {
        !self.everything
            && self.traits.is_empty()
            && !self.lifecycle
            && !self.consent
            && !self.segments
            && !self.interests
            && !self.care
            && !self.context
            && self.aggregates.is_empty()
            && self.journeys.is_empty()
            && self.instances.is_empty()
            && self.waiting.is_empty()
    }

    /// Adds a fact's change.
    pub(crate) fn note(&mut self, change: Change<'_>) {
        match change {
            Change::Aggregates(feeds) => {
                self.aggregates
                    .extend(feeds.iter().map(|feed| feed.aggregate));
            }
            Change::Trait(name) => {
                self.traits.insert(trait_key(name).into_owned());
            }
            Change::Lifecycle => self.lifecycle = true,
            Change::Consent => self.consent = true,
            Change::Segments => self.segments = true,
            Change::Care => self.care = true,
            Change::Interests => self.interests = true,
            Change::Journey(journey) => {
                self.journeys.insert(journey.clone(), ());
            }
            Change::Instance(instance) => {
                self.instances.insert(instance, ());
            }
        }
    }

    /// Marks conditions that read global variables for evaluation.
    pub(crate) const fn mark_context(&mut self) {
        self.context = true;
    }

    /// Defers standing conditions to the next review.
    pub(crate) fn wait(&mut self, conditions: BTreeSet<ConditionId>) {
        self.waiting.extend(conditions);
    }

    /// The standing conditions whose value may have changed.
    pub(crate) fn touched(&self, conditions: &StandingConditions) -> BTreeSet<ConditionId> {
        if self.everything {
            return conditions.iter().map(|(id, _)| id).collect();
        }
        let mut touched = self.waiting.clone();
        if conditions.is_empty() {
            return touched;
        }
        let traits = self.traits.iter().cloned().map(ConditionInput::Trait);
        let aggregates = self.aggregates.iter().copied();
        let journeys = self.journeys.keys().cloned();
        let flags = [
            (!self.traits.is_empty(), ConditionInput::Traits),
            (self.lifecycle, ConditionInput::Lifecycle),
            (self.consent, ConditionInput::Consent),
            (self.segments, ConditionInput::Segments),
            (self.care, ConditionInput::Care),
            (self.interests, ConditionInput::Interests),
            (!self.aggregates.is_empty(), ConditionInput::Purchases),
        ];
        let flags = flags.into_iter().filter(|(is_changed, _)| *is_changed);
        let inputs = traits
            .chain(aggregates.map(ConditionInput::Aggregate))
            .chain(journeys.map(ConditionInput::Journey))
            .chain(flags.map(|(_, input)| input));
        for input in inputs {
            touched.extend(conditions.reading(&input));
        }
        touched
    }

    /// Whether the value of a condition with these dependencies may have changed for this instance.
    pub(crate) fn touch(&self, dependencies: &Dependencies, instance: InstanceNumber) -> bool {
        let reads_instance = dependencies.instance || dependencies.vars;
        let reads_all_traits = dependencies.traits.contains("*");
        self.everything
            || (reads_instance && self.instances.contains_key(&instance))
            || (dependencies.lifecycle && self.lifecycle)
            || (dependencies.consent && self.consent)
            || (dependencies.segments && self.segments)
            || (dependencies.care && self.care)
            || (dependencies.interests && self.interests)
            || (dependencies.purchases.is_some() && !self.aggregates.is_empty())
            || (self.context && !dependencies.context.is_empty())
            || (reads_all_traits && !self.traits.is_empty())
            || !self.traits.is_disjoint(&dependencies.traits)
            || !self.aggregates.is_disjoint(&dependencies.aggregates)
            || (dependencies.journeys.iter()).any(|it| self.journeys.contains_key(it))
    }
}
