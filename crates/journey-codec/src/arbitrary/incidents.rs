//! Strategies for what is set aside, and for the facts about it.

use std::sync::Arc;

use journey_customer::kernel::FactBody;
use journey_customer::messaging::{
    Closing, EffectFact, IncidentFact, IncidentRef, Parking, QuarantinedCommand,
};
use journey_customer::profile::IngestMode;
use journey_types::CustomerKey;
use journey_types::EffectKey;
use proptest::option::of;
use proptest::prelude::*;

use super::{customer_event, effect, enrollment, sequence, text, timestamp};

pub(super) fn fact(key: CustomerKey) -> BoxedStrategy<FactBody> {
    prop_oneof![
        (effect(), text(), any::<u32>()).prop_map(|(effect, reason, size_bytes)| {
            FactBody::Incident(IncidentFact::DeadLettered {
                effect,
                reason,
                size_bytes,
            })
        }),
        quarantined(key).prop_map(
            |command| FactBody::Incident(IncidentFact::CommandQuarantined(Box::new(command)))
        ),
        text().prop_map(|reason| FactBody::Incident(IncidentFact::CustomerParked { reason })),
        Just(FactBody::Incident(IncidentFact::CustomerReleased)),
        (sequence(), any::<bool>(), 0..4_usize, any::<u32>()).prop_map(
            |(number, is_letter, how, size_bytes)| {
                let what = if is_letter {
                    IncidentRef::DeadLetter(EffectKey::own(number.get() >> 16))
                } else {
                    IncidentRef::Command(number)
                };
                let ends = [
                    Closing::Replayed,
                    Closing::Discarded,
                    Closing::Expired,
                    Closing::Settled,
                ];
                FactBody::Incident(IncidentFact::Closed {
                    what,
                    how: ends[how],
                    size_bytes,
                })
            }
        ),
    ]
    .boxed()
}

pub(crate) fn quarantined(key: CustomerKey) -> BoxedStrategy<QuarantinedCommand> {
    (
        text(),
        of(customer_event(key)),
        of(enrollment()),
        any::<bool>(),
        text(),
        timestamp(),
        any::<u32>(),
    )
        .prop_map(
            |(kind, event, enrollment, is_live, reason, since, size_bytes)| {
                let mode = if is_live {
                    IngestMode::Live
                } else {
                    IngestMode::History
                };
                QuarantinedCommand {
                    kind,
                    event,
                    enrollment,
                    mode,
                    reason,
                    since,
                    size_bytes,
                }
            },
        )
        .boxed()
}

pub(super) fn parking() -> BoxedStrategy<Option<Arc<Parking>>> {
    let parking = (timestamp(), text());
    of(parking.prop_map(|(since, reason)| Arc::new(Parking { since, reason }))).boxed()
}

/// A dispatch, whose attempt is kept with what is set aside.
pub(super) fn claimed() -> BoxedStrategy<FactBody> {
    (effect(), any::<u32>(), timestamp(), text())
        .prop_map(|(effect, attempt, until, worker)| {
            FactBody::Effect(EffectFact::Claimed {
                effect,
                attempt,
                until,
                worker,
                rendering: None,
            })
        })
        .boxed()
}
