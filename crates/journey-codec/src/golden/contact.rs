//! What facts and rows have added for consent, caps and messages that wait.

use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::Bytes;
use journey_customer::journeys::{EntrySource, InstanceFact, TimerKind};
use journey_customer::kernel::FactBody;
use journey_customer::messaging::{
    BatchedMessage, ConsentAnswer, ConsentScope, Contact, ContactFact, CountedMessage, Digest,
    EffectFact, EffectStatus, FallbackScope, Suppression,
};
use journey_types::{EffectKey, TimeSpan};

use super::{at, id, instance, turn_of};
use crate::wire::Writer;
use crate::wire::message::Message;
use crate::{decode_entry, encode_entry};

fn scope() -> ConsentScope {
    ConsentScope {
        purpose: Some("marketing".to_owned()),
        channel: Some(id("email")),
        is_implicit: false,
    }
}

fn answer() -> ConsentAnswer {
    ConsentAnswer {
        is_granted: true,
        answered_at: at(1_700_000_000_400),
    }
}

/// A message that waits for others.
pub(super) fn gathered() -> Arc<BatchedMessage> {
    let scope = FallbackScope {
        shift: TimeSpan::ZERO,
        key: None,
        entry: EntrySource::Qualified,
        entered_at: at(1_700_000_000_400),
        vars: BTreeMap::new(),
        requested_at: None,
        envelope: None,
        pinned: BTreeMap::new(),
    };
    Arc::new(BatchedMessage {
        instance: instance(),
        step: id("remind"),
        scope: Arc::new(scope),
        depth: 1,
        failed_channels: Vec::new(),
    })
}

/// One fact of every kind that was added, by name.
pub(super) fn facts() -> Vec<(&'static str, FactBody)> {
    let of = |fact| FactBody::Contact(fact);
    vec![
        (
            "message_deferred",
            FactBody::Effect(EffectFact::MessageDeferred {
                instance: instance(),
                step: id("remind"),
                content: id("cart/reminder"),
                until: at(1_700_000_900_000),
                reason: "quiet_hours".to_owned(),
            }),
        ),
        (
            "effect_held",
            FactBody::Effect(EffectFact::Held {
                effect: EffectKey::own(6),
                until: at(1_700_000_900_000),
                reason: "quiet_hours".to_owned(),
            }),
        ),
        (
            "deferral_over",
            FactBody::Instance(InstanceFact::TimerFired {
                instance: instance(),
                timer: TimerKind::Deferral,
                due_at: at(1_700_000_000_400),
            }),
        ),
        (
            "consent_answered",
            of(ContactFact::ConsentAnswered {
                scope: scope(),
                answer: answer(),
            }),
        ),
        (
            "address_suppressed",
            of(ContactFact::AddressSuppressed {
                channel: id("email"),
                address: Some("ann@shop.example".to_owned()),
                cause: "bounced".to_owned(),
            }),
        ),
        (
            "suppression_lifted",
            of(ContactFact::SuppressionLifted {
                channel: id("email"),
            }),
        ),
        (
            "message_counted",
            of(ContactFact::MessageCounted {
                effect: EffectKey::own(6),
                until: at(1_700_000_900_000),
                journey: id("cart"),
                purpose: "marketing".to_owned(),
                channel: id("email"),
            }),
        ),
    ]
    .into_iter()
    .chain(of_digests())
    .collect()
}

fn of_digests() -> Vec<(&'static str, FactBody)> {
    let of = |fact| FactBody::Contact(fact);
    vec![
        (
            "message_gathered",
            of(ContactFact::MessageBatched {
                cap: id("news"),
                due_at: at(1_700_000_900_000),
                reason: "cap_reached: news".to_owned(),
                message: gathered(),
            }),
        ),
        ("digest_due", of(ContactFact::DigestDue { cap: id("news") })),
        (
            "gathered_withdrawn",
            of(ContactFact::BatchedWithdrawn {
                instance: instance().number,
            }),
        ),
    ]
}

fn contact() -> Contact {
    let suppression = Suppression {
        since: at(1_700_000_000_500),
        address: None,
        cause: "complained".to_owned(),
    };
    let counted = CountedMessage {
        at: at(1_700_000_000_500),
        until: at(1_700_000_900_000),
        journey: id("cart"),
        purpose: "marketing".to_owned(),
        channel: id("email"),
    };
    let digest = Digest {
        due_at: at(1_700_000_900_000),
        messages: vec![gathered()],
    };
    Contact {
        consents: BTreeMap::from([(scope(), answer())]),
        suppressed: BTreeMap::from([(id("sms"), suppression)]),
        counted: BTreeMap::from([(EffectKey::own(6), counted)]),
        digests: BTreeMap::from([(id("news"), digest)]),
        messages: BTreeMap::new(),
        reservations: Vec::new(),
        history: None,
        run_records: Vec::new(),
        orders: Vec::new(),
        inbox: BTreeMap::new(),
        devices: BTreeMap::new(),
    }
}

/// Everything by name.
pub(super) fn all() -> Vec<(&'static str, Bytes)> {
    let facts = facts().into_iter();
    let mut all: Vec<_> = facts
        .map(|(name, fact)| (name, encode_entry(&turn_of(vec![fact]))))
        .collect();
    let mut row = Writer::new(None);
    contact().write_fields(&mut row);
    all.push(("contact", row.into_bytes().into()));
    let mut status = Writer::new(None);
    let held = EffectStatus::Held {
        until: at(1_700_000_900_000),
        reason: "quiet_hours".to_owned(),
    };
    held.write_fields(&mut status);
    all.push(("held", status.into_bytes().into()));
    all
}

/// That stored bytes give what they were made of.
pub(super) fn check(stored: &BTreeMap<&str, Vec<u8>>) {
    for (name, fact) in facts() {
        let entry = turn_of(vec![fact]);
        assert_eq!(decode_entry(&stored[name]).unwrap(), entry, "{name}");
    }
}
