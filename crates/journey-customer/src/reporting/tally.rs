//! Attributes a turn's facts to the customer's arms. Facts name only instances and effects, so the
//! arm must be read from the customer's state.

use std::collections::BTreeMap;

use journey_model::{Canary, Catalog};
use journey_types::{DefinitionVersion, InstanceNumber, JourneyId};

use crate::journeys::{ArmRef, ArmResults, Departure, ExperimentFact, InstanceFact};
use crate::kernel::limits::PERSON_VALUE_MICROS_MAX;
use crate::kernel::{Conversion, CustomerState, FactBody};
use crate::messaging::{EffectFact, MessageRef};

/// A turn's increments to the results of arms.
#[derive(Debug, Default)]
pub(crate) struct Tally {
    results: BTreeMap<(JourneyId, DefinitionVersion), BTreeMap<ArmRef, ArmResults>>,
}

/// An instance's outcome that counts toward its arm.
enum Outcome<'f> {
    Goal(&'f str, Option<Conversion>),
    Message,
    Withdrawal,
    Failure,
}

impl Tally {
    /// Counts the customer as upset, once in each canary with a running instance.
    pub(crate) fn count_upset(&mut self, state: &CustomerState) {
        for (journey, memory) in state.journeys.memories.iter() {
            if let Some(part) = memory
                .participations
                .get(Canary::EXPERIMENT)
                .filter(|it| !it.was_upset)
                && let Some(instance) = state.instances.get(&part.instance)
            {
                let arm = ArmRef {
                    experiment: Canary::EXPERIMENT.to_owned(),
                    phase: part.phase,
                    arm: part.arm.clone(),
                };
                self.results
                    .entry((journey.clone(), instance.version))
                    .or_default()
                    .entry(arm)
                    .or_default()
                    .upset = 1;
            }
        }
    }

    /// Counts a fact. `state` is the state immediately before it.
    pub(crate) fn note(&mut self, state: &CustomerState, fact: &FactBody, catalog: &Catalog) {
        let Some((number, journey, version, outcome)) = outcome_of(state, fact) else {
            return;
        };
        let Some(memory) = state.journeys.memories.get(journey) else {
            return;
        };
        let number = std::iter::successors(Some(number), |it| state.instances.get(it)?.parent)
            .last()
            .unwrap_or(number);
        let parts = memory.participations.iter();
        for (experiment, part) in parts.filter(|(_, part)| part.instance == number) {
            if matches!(outcome, Outcome::Failure)
                && (part.has_failed || experiment != Canary::EXPERIMENT)
            {
                continue;
            }
            let of_version = self.results.entry((journey.clone(), version)).or_default();
            let arm = ArmRef {
                experiment: experiment.clone(),
                phase: part.phase,
                arm: part.arm.clone(),
            };
            let results = of_version.entry(arm).or_default();
            match outcome {
                Outcome::Goal(goal, conversion) => {
                    results.goals.insert(goal.to_owned(), 1);
                    let constant = || Some(catalog.plan(journey, version)?.goal_value_micros(goal));
                    let recorded = conversion.map(|it| it.value_micros);
                    let value = recorded.or_else(constant).unwrap_or(0);
                    let before = i128::from(part.value_micros) + results.value_micros;
                    let bound = i128::from(PERSON_VALUE_MICROS_MAX);
                    let after = (before + i128::from(value)).clamp(-bound, bound);
                    results.value_micros += after - before;
                    results.value_squares += after * after - before * before;
                }
                Outcome::Message => results.messages += 1,
                Outcome::Withdrawal => results.withdrawn += 1,
                Outcome::Failure => results.failed = 1,
            }
        }
    }

    /// Converts the tally to facts.
    pub(crate) fn into_facts(self) -> impl Iterator<Item = ExperimentFact> {
        let results = self.results.into_iter();
        results.map(
            |((journey, version), results)| ExperimentFact::ResultsCounted {
                journey,
                version,
                results,
            },
        )
    }
}

fn outcome_of<'f>(
    state: &'f CustomerState,
    fact: &'f FactBody,
) -> Option<(
    InstanceNumber,
    &'f JourneyId,
    DefinitionVersion,
    Outcome<'f>,
)> {
    match fact {
        FactBody::Instance(InstanceFact::GoalReached {
            instance,
            goal,
            conversion,
            ..
        }) => Some((
            instance.number,
            &instance.journey,
            instance.version,
            Outcome::Goal(goal, *conversion),
        )),
        FactBody::Instance(
            InstanceFact::Parked { instance, .. }
            | InstanceFact::StepMoved {
                instance,
                how: Departure::Failed(_),
                ..
            },
        ) => Some((
            instance.number,
            &instance.journey,
            instance.version,
            Outcome::Failure,
        )),
        FactBody::Effect(EffectFact::MessageGranted(granted)) => Some((
            granted.position.instance,
            &granted.journey,
            granted.version,
            Outcome::Message,
        )),
        FactBody::Effect(EffectFact::Withdrawn {
            effect,
            stays: false,
            message: Some(MessageRef {
                journey, version, ..
            }),
            ..
        }) => {
            let row = state.outbox.get(effect)?;
            let number = row.position.instance;
            Some((number, journey, *version, Outcome::Withdrawal))
        }
        FactBody::Created { .. }
        | FactBody::Profile(_)
        | FactBody::History(_)
        | FactBody::Entry(_)
        | FactBody::Instance(_)
        | FactBody::Effect(_)
        | FactBody::Contact(_)
        | FactBody::Address(_)
        | FactBody::Experiment(_)
        | FactBody::Incident(_)
        | FactBody::Conditions(_)
        | FactBody::Overrides(_)
        | FactBody::Identity(_)
        | FactBody::Care(_)
        | FactBody::Branch(_)
        | FactBody::Learning(_)
        | FactBody::Turn(_) => None,
    }
}
