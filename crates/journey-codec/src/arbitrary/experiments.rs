//! Strategies for what is drawn for customers, and what comes of it.

use std::collections::BTreeMap;

use journey_customer::journeys::{ArmRef, ArmResults, ExperimentFact, InstanceFact, Participation};
use journey_customer::kernel::FactBody;
use proptest::collection::btree_map;
use proptest::prelude::*;

use super::{ending, instance_number, instance_ref, text, timestamp};

fn arm() -> impl Strategy<Value = ArmRef> {
    (text(), any::<u32>(), text()).prop_map(|(experiment, phase, arm)| ArmRef {
        experiment,
        phase,
        arm,
    })
}

pub(crate) fn participation() -> impl Strategy<Value = Participation> {
    let part = (any::<u32>(), text(), instance_number(), any::<i64>());
    part.prop_map(|(phase, arm, instance, value_micros)| Participation {
        phase,
        arm,
        instance,
        value_micros,
        was_upset: phase % 3 == 1,
        has_failed: phase % 2 == 1,
    })
}

/// Results small enough to be added up.
pub(crate) fn results() -> BoxedStrategy<BTreeMap<ArmRef, ArmResults>> {
    let n = || 0_u64..1_000_000;
    let value = || any::<i64>().prop_map(i128::from);
    let results = (
        n(),
        btree_map(text(), n(), 0..3),
        value(),
        value(),
        n(),
        n(),
    )
        .prop_map(
            |(people, goals, value_micros, value_squares, messages, withdrawn)| ArmResults {
                people,
                goals,
                value_micros,
                value_squares,
                messages,
                withdrawn,
                failed: people / 2,
                upset: people / 3,
            },
        );
    btree_map(arm(), results, 0..3).boxed()
}

pub(super) fn fact() -> BoxedStrategy<FactBody> {
    prop_oneof![
        (instance_ref(), arm(), any::<bool>(), timestamp()).prop_map(
            |(instance, arm, is_first, goals_until)| {
                FactBody::Experiment(ExperimentFact::ArmDrawn {
                    instance,
                    arm,
                    is_first,
                    goals_until,
                })
            }
        ),
        (instance_ref(), results()).prop_map(|(of, results)| {
            FactBody::Experiment(ExperimentFact::ResultsCounted {
                journey: of.journey,
                version: of.version,
                results,
            })
        }),
        (instance_ref(), ending(), any::<bool>()).prop_map(|(instance, ending, still_enrolled)| {
            FactBody::Instance(InstanceFact::HoldoutEnded {
                instance,
                ending,
                still_enrolled,
            })
        }),
    ]
    .boxed()
}
