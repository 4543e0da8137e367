//! Strategies for what operations do to single instances.

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_customer::journeys::{
    Instance, InstanceChange, InstancePause, OperationCounts, OverrideFact, Overrides, Placement,
    Restoration, Savepoint,
};
use journey_customer::kernel::FactBody;
use journey_types::{JourneyId, StepId};
use proptest::collection::{btree_map, btree_set, vec};
use proptest::option::of;
use proptest::prelude::*;

use super::state::early_match;
use super::{id, instance_number, instance_ref, rest, span, text, timestamp};

fn pause() -> impl Strategy<Value = InstancePause> {
    (
        id::<JourneyId>(),
        btree_set(any::<u32>(), 0..3),
        of(timestamp()),
    )
        .prop_map(|(journey, operations, held_since)| InstancePause {
            journey,
            operations,
            held_since,
        })
}

pub(super) fn steering(instance: BoxedStrategy<Arc<Instance>>) -> BoxedStrategy<Overrides> {
    let key = || (instance_number(), any::<u32>());
    let savepoint =
        (instance, timestamp(), of(text())).prop_map(|(instance, until, exited)| Savepoint {
            exited: exited.map(|reason| (instance.version, reason)),
            instance,
            until,
        });
    (
        btree_map(instance_number(), pause(), 0..2),
        btree_map(instance_number(), timestamp(), 0..2),
        btree_map(key(), any::<u32>(), 0..2),
        btree_map(key(), savepoint, 0..2),
    )
        .prop_map(|(pauses, starts, priorities, savepoints)| Overrides {
            pauses,
            starts,
            priorities,
            savepoints,
        })
        .boxed()
}

pub(super) fn operation_counts(people: u64) -> BTreeMap<u32, OperationCounts> {
    let instances = BTreeMap::from([(
        (StepId::new("wait").unwrap(), InstanceChange::Migrated),
        people,
    )]);
    BTreeMap::from([(12, OperationCounts { people, instances })])
}

#[expect(clippy::too_many_lines, reason = "one arm for each kind")]
pub(super) fn fact() -> BoxedStrategy<FactBody> {
    let about = (
        instance_ref(),
        any::<u32>(),
        id::<StepId>(),
        any::<bool>(),
        timestamp(),
        of(text()),
    );
    let bodies = (
        of(pause()),
        span(),
        rest(),
        btree_map(text(), of(timestamp()), 0..3),
        vec(early_match(), 0..2),
    );
    let facts = (0..12, about, bodies).prop_map(|(kind, about, bodies)| {
        let (of, operation, step, flag, until, exited) = about;
        let (pause, held_for, wait, open_goals, early_matches) = bodies;
        let (instance, change) = (of.number, InstanceChange::Restarted);
        match kind {
            0 => OverrideFact::Touched {
                instance: of,
                operation,
                step,
                change,
                is_first: flag,
            },
            10 => OverrideFact::Shifted {
                instance,
                operation,
                by: held_for,
            },
            1 => OverrideFact::PauseSet {
                instance,
                pause,
                held_for,
            },
            2 => OverrideFact::StartDeferred { instance, until },
            3 => OverrideFact::PrioritySet {
                instance,
                operation,
                priority: flag.then_some(operation % 3),
            },
            4 => OverrideFact::Saved {
                instance,
                operation,
                until,
                exited,
            },
            5 => OverrideFact::SavepointDropped {
                instance,
                operation,
            },
            6 => OverrideFact::Left {
                instance: of,
                step,
                was_parked: flag,
            },
            7 => OverrideFact::Placed(Box::new(Placement {
                instance: of,
                step,
                is_restart: flag,
                wait,
                open_goals,
                early_matches,
            })),
            11 => OverrideFact::JourneyForgotten {
                journey: of.journey,
            },
            8 => OverrideFact::ExitUndone {
                instance: of,
                reason: exited.unwrap_or_default(),
            },
            _ => OverrideFact::Restored(Box::new(Restoration {
                instance: of,
                operation,
                step,
                is_parked: flag,
                is_revived: exited.is_some(),
                is_secondary: !flag,
                n_endings: operation / 2,
                reached: open_goals.into_keys().collect(),
            })),
        }
    });
    facts.prop_map(FactBody::Overrides).boxed()
}
