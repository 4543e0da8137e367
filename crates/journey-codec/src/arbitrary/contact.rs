//! Strategies for what may be said to a customer.

use std::sync::Arc;

use journey_customer::journeys::EntrySource;
use journey_customer::kernel::FactBody;
use journey_customer::messaging::{
    BatchedMessage, ConsentAnswer, ConsentScope, Contact, ContactFact, CountedMessage, Digest,
    EffectFact, FallbackScope, Suppression,
};
use journey_types::{CapId, Channel, ContentId, JourneyId, StepId, TimeSpan};
use proptest::collection::{btree_map, vec};
use proptest::option::of;
use proptest::prelude::*;

use super::{effect, id, instance_number, instance_ref, text, timestamp};

fn scope() -> impl Strategy<Value = ConsentScope> {
    (of(text()), of(id::<Channel>())).prop_map(|(purpose, channel)| ConsentScope {
        purpose,
        channel,
        is_implicit: false,
    })
}

fn answer() -> impl Strategy<Value = ConsentAnswer> {
    (any::<bool>(), timestamp()).prop_map(|(is_granted, answered_at)| ConsentAnswer {
        is_granted,
        answered_at,
    })
}

fn gathered() -> BoxedStrategy<Arc<BatchedMessage>> {
    let scope = (of(text()), super::values(), timestamp());
    (instance_ref(), id::<StepId>(), scope, any::<u8>())
        .prop_map(|(instance, step, (key, vars, entered_at), depth)| {
            let entry = EntrySource::Qualified;
            let scope = Arc::new(FallbackScope {
                shift: TimeSpan::ZERO,
                key,
                entry,
                entered_at,
                vars,
                requested_at: None,
                envelope: None,
                pinned: [].into(),
            });
            Arc::new(BatchedMessage {
                instance,
                step,
                scope,
                depth,
                failed_channels: Vec::new(),
            })
        })
        .boxed()
}

fn digest() -> BoxedStrategy<Digest> {
    (timestamp(), vec(gathered(), 0..3))
        .prop_map(|(due_at, messages)| Digest { due_at, messages })
        .boxed()
}

/// What is known of it.
pub(crate) fn contact() -> BoxedStrategy<Contact> {
    let suppression =
        (timestamp(), of(text()), text()).prop_map(|(since, address, cause)| Suppression {
            since,
            address,
            cause,
        });
    let counted = (
        (timestamp(), timestamp()),
        id::<JourneyId>(),
        text(),
        id::<Channel>(),
    )
        .prop_map(|((at, until), journey, purpose, channel)| CountedMessage {
            at,
            until,
            journey,
            purpose,
            channel,
        });
    (
        btree_map(scope(), answer(), 0..3),
        btree_map(id::<Channel>(), suppression, 0..3),
        btree_map(effect(), counted, 0..3),
        btree_map(id::<CapId>(), digest(), 0..2),
    )
        .prop_map(|(consents, suppressed, counted, digests)| Contact {
            consents,
            suppressed,
            counted,
            digests,
            messages: Default::default(),
            reservations: Vec::new(),
            history: None,
            run_records: Vec::new(),
            orders: Vec::new(),
            inbox: Default::default(),
            devices: Default::default(),
        })
        .boxed()
}

/// Facts of it, and of messages that wait.
pub(crate) fn fact() -> BoxedStrategy<FactBody> {
    prop_oneof![
        (scope(), answer()).prop_map(|(scope, answer)| {
            FactBody::Contact(ContactFact::ConsentAnswered { scope, answer })
        }),
        (id::<Channel>(), of(text()), text()).prop_map(|(channel, address, cause)| {
            FactBody::Contact(ContactFact::AddressSuppressed {
                channel,
                address,
                cause,
            })
        }),
        id::<Channel>()
            .prop_map(|channel| FactBody::Contact(ContactFact::SuppressionLifted { channel })),
        (
            effect(),
            timestamp(),
            id::<JourneyId>(),
            text(),
            id::<Channel>()
        )
            .prop_map(|(effect, until, journey, purpose, channel)| {
                FactBody::Contact(ContactFact::MessageCounted {
                    effect,
                    until,
                    journey,
                    purpose,
                    channel,
                })
            }),
        (
            instance_ref(),
            id::<StepId>(),
            id::<ContentId>(),
            timestamp(),
            text()
        )
            .prop_map(|(instance, step, content, until, reason)| {
                FactBody::Effect(EffectFact::MessageDeferred {
                    instance,
                    step,
                    content,
                    until,
                    reason,
                })
            }),
        (id::<CapId>(), timestamp(), text(), gathered()).prop_map(
            |(cap, due_at, reason, message)| {
                FactBody::Contact(ContactFact::MessageBatched {
                    cap,
                    due_at,
                    reason,
                    message,
                })
            }
        ),
        id::<CapId>().prop_map(|cap| FactBody::Contact(ContactFact::DigestDue { cap })),
        instance_number()
            .prop_map(|instance| { FactBody::Contact(ContactFact::BatchedWithdrawn { instance }) }),
        (effect(), timestamp(), text()).prop_map(|(effect, until, reason)| {
            FactBody::Effect(EffectFact::Held {
                effect,
                until,
                reason,
            })
        }),
    ]
    .boxed()
}
