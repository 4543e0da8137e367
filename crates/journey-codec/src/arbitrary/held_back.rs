//! Strategies for what pauses of journeys hold back, and for parked instances that are tried again.

use std::sync::Arc;

use journey_customer::journeys::{InstanceFact, PauseHold};
use journey_customer::kernel::FactBody;
use journey_types::{CustomerKey, EventName, TimeSpan};
use proptest::collection::vec_deque;
use proptest::option::of;
use proptest::prelude::*;

use super::{customer_event, id, instance_number, instance_ref, span, timers, timestamp};

/// How far an instance has followed the control of its journey.
pub(super) type Followed = (bool, u32, TimeSpan, TimeSpan, Option<Arc<PauseHold>>);

pub(super) fn followed(key: CustomerKey) -> BoxedStrategy<Followed> {
    let events = vec_deque(customer_event(key), 0..3);
    let held_back = (timestamp(), any::<bool>(), events);
    let held_back = held_back.prop_map(|(recheck_at, runs_step, events)| {
        Arc::new(PauseHold {
            recheck_at,
            runs_step,
            events,
        })
    });
    (any::<bool>(), any::<u32>(), span(), span(), of(held_back)).boxed()
}

pub(super) fn fact(key: CustomerKey) -> BoxedStrategy<FactBody> {
    prop_oneof![
        instance_ref().prop_map(|instance| FactBody::Instance(InstanceFact::Retried { instance })),
        (instance_number(), any::<bool>(), timestamp()).prop_map(
            |(instance, runs_step, recheck_at)| FactBody::Instance(InstanceFact::PauseHold {
                instance,
                runs_step,
                recheck_at
            })
        ),
        (instance_number(), customer_event(key)).prop_map(|(instance, event)| FactBody::Instance(
            InstanceFact::EventBuffered { instance, event }
        )),
        (instance_ref(), id::<EventName>()).prop_map(|(instance, event)| FactBody::Instance(
            InstanceFact::EventDropped { instance, event }
        )),
        (instance_number(), span(), span(), timers()).prop_map(
            |(instance, paused_total, delayed_by, timers)| FactBody::Instance(
                InstanceFact::Resumed {
                    instance,
                    paused_total,
                    delayed_by,
                    timers
                }
            )
        ),
        instance_number()
            .prop_map(|instance| FactBody::Instance(InstanceFact::BufferedEventTaken { instance })),
    ]
    .boxed()
}
