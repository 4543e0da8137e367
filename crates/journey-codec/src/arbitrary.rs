//! Strategies for every stored type, for the tests of this crate.

mod contact;
pub(crate) mod entrance;
pub(crate) mod experiments;
mod held_back;
mod incidents;
mod journal;
pub(crate) mod pausing;
mod places;
pub(crate) mod skip_reasons;
mod standing;
pub(crate) mod state;
mod steering;

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_customer::journeys::{
    ArmedTimer, Departure, Ending, EntryFact, InstanceFact, TimerKind, WaitState,
};
use journey_customer::kernel::{Conversion, FactBody, InstanceRef};
use journey_customer::messaging::{
    EffectFact, FallbackScope, MessageGranted, Outcome, WorkEmitted, WorkKind,
};
use journey_customer::profile::{Feed, HistoryFact, IngestMode, ProfileFact};
use journey_types::{
    AggregateId, BatchNumber, CatalogRevision, Channel, ConnectorId, ContentId, ContentVersion,
    CustomerEvent, CustomerId, CustomerKey, DefinitionVersion, Destination, EventId, EventName,
    Fingerprint, Generation, JourneyId, QueueId, Sequence, SessionId, SourceName, StepId, TimeSpan,
    Timestamp, Value, WorkspaceId,
};
use proptest::collection::{btree_map, vec};
use proptest::option::of;
use proptest::prelude::*;

use self::entrance::{enrollment, entrance};
pub(crate) use self::journal::{entry, turn};
use self::pausing::usage;
pub(crate) use self::places::{effect, instance_number, position};

pub(crate) fn text() -> impl Strategy<Value = String> {
    prop_oneof![Just(String::new()), "[a-zé ]{1,8}", "[a-z]{130,140}"]
}

pub(crate) fn id<T>() -> impl Strategy<Value = T>
where
    T: std::str::FromStr + std::fmt::Debug,
    T::Err: std::fmt::Debug,
{
    prop_oneof![Just("default".to_owned()), "[a-z][a-z0-9_]{0,6}"]
        .prop_map(|text: String| text.parse().unwrap())
}

fn small_or_any() -> impl Strategy<Value = u64> {
    prop_oneof![4 => 0_u64..3, 2 => 100_u64..1_000, 1 => any::<u64>()]
}

macro_rules! number_strategies {
    ($($name:ident: $type:ident),* $(,)?) => {$(
        pub(crate) fn $name() -> impl Strategy<Value = $type> {
            small_or_any().prop_map(|number| $type::new(number.try_into().unwrap_or(u32::MAX.into())))
        }
    )*};
}
number_strategies!(
    session: SessionId,
    batch_number: BatchNumber,
    revision: CatalogRevision,
    sequence: Sequence,
    generation: Generation,
    aggregate_id: AggregateId,
    version: DefinitionVersion,
    content_version: ContentVersion,
);

pub(crate) fn timestamp() -> impl Strategy<Value = Timestamp> {
    prop_oneof![
        Just(Timestamp::EPOCH),
        Just(Timestamp::MAX),
        (0_i64..2_000_000_000_000).prop_map(Timestamp::from_unix_ms),
    ]
}

pub(crate) fn nanos() -> impl Strategy<Value = i128> {
    prop_oneof![
        Just(0),
        any::<i8>().prop_map(i128::from),
        (-300_i128..300),
        any::<i64>().prop_map(i128::from),
        any::<i128>(),
        Just(i128::MIN),
        Just(i128::MAX),
    ]
}

pub(crate) fn customer_key() -> BoxedStrategy<CustomerKey> {
    (id::<WorkspaceId>(), id::<CustomerId>())
        .prop_map(|(workspace, customer)| CustomerKey {
            workspace,
            customer,
        })
        .boxed()
}

pub(crate) fn fingerprint() -> impl Strategy<Value = Fingerprint> {
    any::<[u8; 16]>().prop_map(Fingerprint::from_bytes)
}

pub(crate) fn value() -> BoxedStrategy<Value> {
    let leaf = prop_oneof![
        Just(Value::Null),
        any::<bool>().prop_map(Value::Bool),
        any::<i64>().prop_map(Value::Int),
        any::<i64>().prop_map(|bits| Value::Double(bits as f64 / 8.0)),
        Just(Value::Double(-0.0)),
        text().prop_map(Value::Text),
        timestamp().prop_map(Value::Time),
    ];
    leaf.prop_recursive(4, 16, 4, |inner| {
        prop_oneof![
            vec(inner.clone(), 0..4).prop_map(Value::List),
            btree_map(text(), inner, 0..4).prop_map(Value::Map),
        ]
    })
    .boxed()
}

pub(crate) fn values() -> impl Strategy<Value = BTreeMap<String, Value>> {
    btree_map(text(), value(), 0..4)
}

/// Events, mostly of the given customer.
pub(crate) fn customer_event(key: CustomerKey) -> BoxedStrategy<Arc<CustomerEvent>> {
    (
        prop_oneof![9 => Just(key), 1 => customer_key()],
        id::<SourceName>(),
        id::<EventId>(),
        id::<EventName>(),
        timestamp(),
        of(text()),
        of(text()),
        values(),
    )
        .prop_map(
            |(customer, source, id, name, occurred_at, channel, device, properties)| {
                Arc::new(CustomerEvent {
                    customer,
                    source,
                    id,
                    name,
                    occurred_at,
                    channel,
                    device,
                    properties,
                })
            },
        )
        .boxed()
}

pub(crate) fn instance_ref() -> BoxedStrategy<InstanceRef> {
    (instance_number(), id::<JourneyId>(), version())
        .prop_map(|(number, journey, version)| InstanceRef {
            number,
            journey,
            version,
        })
        .boxed()
}

fn feed() -> impl Strategy<Value = Feed> {
    let numbers = (of(any::<u64>()), of(any::<u32>()));
    (aggregate_id(), of(span()), nanos(), numbers).prop_map(
        |(aggregate, window_max, amount_nanos, (since, window_rank))| Feed {
            window_rank,
            since: since.map(Sequence::new),
            aggregate,
            window_max,
            amount_nanos,
        },
    )
}

fn timer_kind() -> impl Strategy<Value = TimerKind> {
    prop_oneof![
        Just(TimerKind::Delay),
        any::<u16>().prop_map(TimerKind::Branch),
        Just(TimerKind::StepTimeout),
        Just(TimerKind::Recheck),
        Just(TimerKind::Sla),
        Just(TimerKind::Deferral),
    ]
}

pub(crate) fn span() -> impl Strategy<Value = TimeSpan> {
    any::<i64>().prop_map(TimeSpan::from_ms)
}

pub(crate) fn timers() -> BoxedStrategy<journey_customer::journeys::ArmedTimers> {
    let timer = (timestamp(), timer_kind());
    vec(
        timer.prop_map(|(due_at, kind)| ArmedTimer { due_at, kind }),
        0..3,
    )
    .prop_map_into()
    .boxed()
}

pub(crate) fn rest() -> BoxedStrategy<WaitState> {
    (
        timers(),
        btree_map(any::<u16>(), any::<bool>(), 0..3),
        of(effect()),
        of(usage().prop_map(Box::new)),
        any::<u8>(),
    )
        .prop_map(
            |(timers, when_values, awaited_effect, usage, depth)| WaitState {
                timers,
                when_values,
                awaited_effect,
                usage,
                depth,
            },
        )
        .boxed()
}

fn departure() -> impl Strategy<Value = Departure> {
    prop_oneof![
        Just(Departure::Done),
        Just(Departure::Skipped),
        Just(Departure::TimedOut),
        any::<u16>().prop_map(Departure::Branch),
        (of(any::<u16>()), timestamp())
            .prop_map(|(branch_idx, due_at)| Departure::AlreadyDue { branch_idx, due_at }),
        text().prop_map(Departure::Failed),
        text().prop_map(Departure::Refused),
    ]
}

pub(crate) fn ending() -> impl Strategy<Value = Ending> {
    prop_oneof![
        Just(Ending::Completed),
        text().prop_map(Ending::Goal),
        text().prop_map(Ending::Exited),
    ]
}

fn outcome() -> impl Strategy<Value = Outcome> {
    prop_oneof![
        Just(Outcome::Sent),
        Just(Outcome::Delivered),
        of(timestamp()).prop_map(|retry_at| Outcome::Returned { retry_at }),
        value().prop_map(|result| Outcome::Completed { result }),
        text().prop_map(|reason| Outcome::FailedForGood { reason }),
        (text(), timestamp())
            .prop_map(|(reason, retry_at)| Outcome::FailedForNow { reason, retry_at }),
    ]
}

pub(crate) fn fallback(key: CustomerKey) -> BoxedStrategy<Arc<FallbackScope>> {
    (of(text()), entrance(key), timestamp(), values())
        .prop_map(|(key, entry, entered_at, vars)| {
            Arc::new(FallbackScope {
                shift: entered_at.since(Timestamp::EPOCH),
                key,
                entry,
                entered_at,
                vars,
                requested_at: None,
                envelope: None,
                pinned: BTreeMap::new(),
            })
        })
        .boxed()
}

fn message_granted(key: CustomerKey) -> BoxedStrategy<FactBody> {
    (
        (instance_ref(), id::<StepId>(), id::<Channel>()),
        (id::<ContentId>(), content_version(), of(text())),
        (btree_map(text(), text(), 0..3), values()),
        (text(), text(), of(text())),
        of(timestamp()),
        vec(id::<Channel>(), 0..3),
        (of(fallback(key)), any::<u8>()),
    )
        .prop_map(
            |(
                asked,
                said,
                (rendered, traits),
                (why, purpose, address),
                send_by,
                failed_channels,
                (fallback, depth),
            )| {
                let (of, step, channel) = asked;
                let (content, content_version, locale) = said;
                FactBody::Effect(EffectFact::MessageGranted(Box::new(MessageGranted {
                    position: of.number.into(),
                    journey: of.journey,
                    version: of.version,
                    step,
                    channel,
                    content,
                    content_version,
                    locale,
                    rendered,
                    traits,
                    address,
                    why,
                    purpose,
                    send_by,
                    failed_channels,
                    fallback,
                    depth,
                    launch: (depth % 2 == 1).then_some(u32::from(depth)),
                    address_id: None,
                    scope: None,
                    digest: None,
                })))
            },
        )
        .boxed()
}

pub(crate) fn destination() -> impl Strategy<Value = Destination> {
    prop_oneof![
        id::<Channel>().prop_map(Destination::Channel),
        id::<QueueId>().prop_map(Destination::Queue),
        id::<ConnectorId>().prop_map(Destination::Connector),
    ]
}

pub(crate) fn work_kind() -> impl Strategy<Value = WorkKind> {
    prop_oneof![Just(WorkKind::Call), Just(WorkKind::Task)]
}

fn work_emitted() -> BoxedStrategy<FactBody> {
    (
        (instance_ref(), id::<StepId>()),
        work_kind(),
        destination(),
        values(),
        text(),
        of(timestamp()),
        of(timestamp()),
    )
        .prop_map(
            |((of, step), kind, destination, input, purpose, due_at, send_by)| {
                FactBody::Effect(EffectFact::WorkEmitted(Box::new(WorkEmitted {
                    position: of.number.into(),
                    journey: of.journey,
                    version: of.version,
                    step,
                    kind,
                    destination,
                    input,
                    purpose,
                    due_at,
                    send_by,
                })))
            },
        )
        .boxed()
}

fn task_overdue() -> impl Strategy<Value = FactBody> {
    (instance_ref(), effect(), timestamp(), of(destination())).prop_map(
        |(instance, effect, due_at, escalated_to)| {
            FactBody::Effect(EffectFact::TaskOverdue {
                instance,
                effect,
                due_at,
                escalated_to,
            })
        },
    )
}

fn profile_fact(key: CustomerKey) -> BoxedStrategy<FactBody> {
    prop_oneof![
        generation().prop_map(|generation| FactBody::Created { generation }),
        (
            of(fingerprint()),
            customer_event(key),
            of(instance_ref()),
            prop_oneof![Just(IngestMode::Live), Just(IngestMode::History)],
            vec(feed(), 0..3),
            any::<bool>(),
        )
            .prop_map(
                |(fingerprint, event, raised_by, mode, feeds, is_summarized)| {
                    FactBody::History(HistoryFact::EventAccepted {
                        fingerprint,
                        event,
                        raised_by,
                        mode,
                        feeds,
                        is_summarized,
                    })
                }
            ),
        (text(), of(value()), of(timestamp())).prop_map(|(name, value, set_at)| {
            FactBody::Profile(ProfileFact::TraitChanged {
                name,
                value,
                set_at,
            })
        }),
        (vec(text(), 0..3), timestamp()).prop_map(|(names, set_at)| {
            FactBody::Profile(ProfileFact::TraitsSetAgain { names, set_at })
        }),
        of(text()).prop_map(|stage| FactBody::Profile(ProfileFact::LifecycleChanged { stage })),
        (text(), of(0.0..9.0)).prop_map(|(name, weight)| {
            FactBody::Profile(ProfileFact::InterestUpdated { name, weight })
        }),
    ]
    .boxed()
}

fn entry_fact(key: CustomerKey) -> BoxedStrategy<FactBody> {
    prop_oneof![
        entrance::instance_entered(key.clone()),
        skip_reasons::entry_refused(),
        (id::<JourneyId>(), of(text()), entrance(key), any::<u32>(),).prop_map(
            |(journey, key, entry, n_dropped)| FactBody::Entry(EntryFact::Queued {
                journey,
                key,
                entry,
                n_dropped,
            })
        ),
        (fingerprint(), id::<JourneyId>()).prop_map(|(fingerprint, journey)| {
            FactBody::History(HistoryFact::EnrollmentAccepted {
                fingerprint,
                journey,
            })
        }),
        (id::<JourneyId>(), of(text()), 0..10_u32).prop_map(|(journey, key, index)| {
            FactBody::Entry(EntryFact::Dequeued {
                journey,
                key,
                index,
            })
        }),
        (timestamp(), vec(feed(), 0..3)).prop_map(|(occurred_at, feeds)| {
            FactBody::History(HistoryFact::EarlierEventCounted { occurred_at, feeds })
        }),
        vec(aggregate_id(), 0..3).prop_map(|aggregates| {
            FactBody::History(HistoryFact::AggregatesForgotten { aggregates })
        }),
    ]
    .boxed()
}

fn moving_fact() -> BoxedStrategy<FactBody> {
    prop_oneof![
        (
            instance_ref(),
            id::<StepId>(),
            departure(),
            of(id::<StepId>()),
        )
            .prop_map(|(instance, from, how, to)| FactBody::Instance(
                InstanceFact::StepMoved {
                    stayed: TimeSpan::ZERO,
                    instance,
                    from,
                    how,
                    to,
                }
            )),
        (position(), rest()).prop_map(|(position, wait)| FactBody::Instance(
            InstanceFact::Waiting { position, wait }
        )),
        (instance_ref(), timer_kind(), timestamp()).prop_map(|(instance, timer, due_at)| {
            FactBody::Instance(InstanceFact::TimerFired {
                instance,
                timer,
                due_at,
            })
        }),
        (
            instance_number(),
            id::<StepId>(),
            any::<(u16, bool)>(),
            of(value())
        )
            .prop_map(|(instance, step, (branch_idx, is_of_deferral), event)| {
                FactBody::Instance(InstanceFact::MatchedEarly {
                    instance,
                    step,
                    branch_idx,
                    event,
                    is_of_deferral,
                })
            }),
        (instance_number(), text(), of(value())).prop_map(|(instance, name, value)| {
            FactBody::Instance(InstanceFact::VarChanged {
                instance,
                name,
                value,
            })
        }),
    ]
    .boxed()
}

fn ending_fact() -> BoxedStrategy<FactBody> {
    prop_oneof![
        (instance_ref(), text(), of((timestamp(), any::<i64>()))).prop_map(
            |(instance, goal, conversion)| {
                FactBody::Instance(InstanceFact::GoalReached {
                    arms: Vec::new(),
                    instance,
                    goal,
                    conversion: conversion.map(|(occurred_at, value_micros)| Conversion {
                        occurred_at,
                        value_micros,
                        is_before_message: value_micros % 2 == 0,
                        ..Default::default()
                    }),
                })
            }
        ),
        skip_reasons::parked(),
        (
            instance_ref(),
            timestamp(),
            of(id::<StepId>()),
            any::<(bool, bool)>(),
            ending(),
        )
            .prop_map(|(instance, entered_at, left, flags, ending)| {
                let (was_parked, still_enrolled) = flags;
                FactBody::Instance(InstanceFact::Ended {
                    arms: Vec::new(),
                    instance,
                    entered_at,
                    left,
                    was_parked,
                    ending,
                    still_enrolled,
                })
            }),
    ]
    .boxed()
}

fn effect_fact(key: CustomerKey) -> BoxedStrategy<FactBody> {
    prop_oneof![
        message_granted(key),
        work_emitted(),
        task_overdue(),
        (instance_ref(), id::<ContentId>(), text()).prop_map(|(instance, content, reason)| {
            FactBody::Effect(EffectFact::MessageRefused {
                instance,
                content,
                reason,
            })
        }),
        incidents::claimed(),
        skip_reasons::withdrawn(),
        (effect(), any::<u32>(), outcome()).prop_map(|(effect, attempt, outcome)| {
            FactBody::Effect(EffectFact::Settled {
                effect,
                attempt,
                outcome,
            })
        }),
    ]
    .boxed()
}

/// Any fact of a customer.
pub(crate) fn body(key: &CustomerKey) -> BoxedStrategy<FactBody> {
    prop_oneof![
        profile_fact(key.clone()),
        entry_fact(key.clone()),
        moving_fact(),
        ending_fact(),
        effect_fact(key.clone()),
        incidents::fact(key.clone()),
        held_back::fact(key.clone()),
        pausing::fact(key.clone()),
        skip_reasons::conditions_unmet(),
        contact::fact(),
        standing::reviewed(),
        standing::operations(),
        standing::pending_fact(key.clone()),
        steering::fact(),
        experiments::fact(),
    ]
    .boxed()
}
