//! The facts about experiments, and how they change the state.

use std::collections::BTreeMap;

use journey_types::{DefinitionVersion, JourneyId, Timestamp};

use super::{ArmRef, ArmResults, Participation};
use crate::insight::{GLOBAL_HOLDOUT_COUNTS, HoldoutMembership};
use crate::kernel::stored_constants::PARTICIPATIONS_MAX;
use crate::kernel::{Count, CustomerState, FactMeta, InstanceRef};

/// A random assignment or one of its results.
#[derive(Debug, Clone, PartialEq)]
pub enum ExperimentFact {
    /// An instance was assigned to an arm.
    ArmDrawn {
        /// The instance.
        instance: InstanceRef,
        /// The arm.
        arm: ArmRef,
        /// Whether this instance is the one that counts for the customer.
        is_first: bool,
        /// The deadline for goals that would otherwise end with the instance. The window is the
        /// same in every arm.
        goals_until: Timestamp,
    },
    /// A turn's increments to the results of arms.
    ResultsCounted {
        /// The journey.
        journey: JourneyId,
        /// The journey version.
        version: DefinitionVersion,
        /// By arm.
        results: BTreeMap<ArmRef, ArmResults>,
    },
    /// The customer joined a group of the global holdout, or converted. This is added to the
    /// membership of its period.
    GlobalHoldoutRecorded(HoldoutMembership),
    /// The customer's part in the sums of the global holdout changed.
    GlobalHoldoutCounted {
        /// The memberships that are subtracted.
        before: Vec<HoldoutMembership>,
        /// The memberships that are added.
        after: Vec<HoldoutMembership>,
    },
}

impl ExperimentFact {
    pub(crate) fn meta(&self) -> FactMeta<'_> {
        match self {
            Self::ArmDrawn {
                instance,
                arm,
                is_first,
                ..
            } => {
                let count = Count::ArmDrawn {
                    arm,
                    is_first: *is_first,
                };
                let traces = FactMeta::new().counting(&instance.journey, instance.version, count);
                // The timeline shows a holdout assignment as part of the entry.
                if arm.is_of_holdout() {
                    traces
                } else {
                    traces.shown_for(instance.number)
                }
            }
            Self::ResultsCounted {
                journey,
                version,
                results,
            } => FactMeta::new().counting(journey, *version, Count::Results(results)),
            Self::GlobalHoldoutRecorded(added) => FactMeta::new().payload(added),
            Self::GlobalHoldoutCounted { before, after } => {
                let count = Count::GlobalHoldout { before, after };
                let traces = FactMeta::new().payload(before).and_payload(after);
                traces.counting(&GLOBAL_HOLDOUT_COUNTS, DefinitionVersion::new(0), count)
            }
        }
    }

    pub(crate) fn apply(&self, state: &mut CustomerState) {
        match self {
            Self::ArmDrawn {
                instance,
                arm,
                is_first,
                goals_until,
            } => {
                if *is_first {
                    add_participation(state, instance, arm);
                }
                let running = state.instances.get_mut(&instance.number);
                let running = running.map(std::sync::Arc::make_mut);
                for until in running
                    .into_iter()
                    .flat_map(|it| it.open_goals.values_mut())
                {
                    until.get_or_insert(*goals_until);
                }
            }
            Self::GlobalHoldoutRecorded(added) => {
                added.record_in(&mut state.learning.global_holdout);
            }
            Self::GlobalHoldoutCounted { .. } => {}
            Self::ResultsCounted {
                journey, results, ..
            } => {
                let Some(memory) = state.journeys.memories.get_mut(journey) else {
                    return;
                };
                for (arm, results) in results {
                    let part = memory.participations.get_mut(&arm.experiment);
                    if let Some(part) = part.filter(|part| part.phase == arm.phase) {
                        let value = i64::try_from(results.value_micros).unwrap_or_default();
                        part.value_micros = part.value_micros.saturating_add(value);
                        part.was_upset |= results.upset > 0;
                        part.has_failed |= results.failed > 0;
                    }
                }
            }
        }
    }
}

/// Records a participation. At the limit, the oldest is evicted.
fn add_participation(state: &mut CustomerState, instance: &InstanceRef, arm: &ArmRef) {
    let memory = state
        .journeys
        .memories
        .get_or_default(instance.journey.clone());
    let participations = &mut memory.participations;
    participations.insert(
        arm.experiment.clone(),
        Participation {
            phase: arm.phase,
            arm: arm.arm.clone(),
            instance: instance.number,
            value_micros: 0,
            has_failed: false,
            was_upset: false,
        },
    );
    if participations.len() > PARTICIPATIONS_MAX {
        let oldest = participations.iter().min_by_key(|(_, part)| part.instance);
        if let Some(oldest) = oldest.map(|(experiment, _)| experiment.clone()) {
            participations.remove(&oldest);
        }
    }
}
