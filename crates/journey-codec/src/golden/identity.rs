//! Merges, splits and erasures, with every kind of relay message.

use std::sync::Arc;

use bytes::Bytes;
use journey_customer::identity::{
    AwaitedMerge, Erasure, Holdings, Identity, IdentityChange, IdentityFact, Link, Member,
    MergePeriod, Merges, MovedEffect, Share, TombstoneData,
};
use journey_customer::kernel::{FactBody, Join, RelayBody, RelayMessage, Transfer};
use journey_customer::messaging::Outcome;
use journey_customer::profile::{Feed, IngestMode, ProfileFact};
use journey_proto::durable;
use journey_types::{AggregateId, CatalogRevision, ConditionId, EffectKey, Fingerprint, Sequence};

use super::facts::enrollment;
use super::rows::{customer, running};
use super::{at, event, id, instance, turn_of};
use crate::wire::message::Message;
use crate::{decode_entry, encode_entry, stored};

const NUMBER: Sequence = Sequence::new(7);
const ID: Fingerprint = Fingerprint::from_bytes([3; 16]);
const FEED: Feed = Feed {
    aggregate: AggregateId::new(4),
    window_max: None,
    amount_nanos: 5,
    since: None,
    window_rank: None,
};

fn stretch() -> MergePeriod {
    MergePeriod {
        since: at(1),
        until: at(2),
        through: NUMBER,
    }
}

fn share() -> Arc<Share> {
    let mut share = Share {
        history: (*customer().history).clone(),
        instances: [instance().number].into(),
        journeys: [id("cart")].into(),
        ..Share::default()
    };
    share.profile.sources.insert("name".to_owned(), id("app"));
    Arc::new(share)
}

fn merges() -> Merges {
    let member = Member {
        via: id("b"),
        link: NUMBER,
        since: at(1),
        has_past: true,
        is_former: true,
        share: Some(share()),
        unproved_address: None,
    };
    let awaited = AwaitedMerge {
        until: at(2),
        events: vec![event()],
    };
    Merges {
        members: [(id("a"), member)].into(),
        own: Some(Arc::default()),
        emitters: [(1, id("a"))].into(),
        awaited: [(id("c"), awaited)].into(),
        split_from: [id("d")].into(),
        split_off: [(id("g"), stretch())].into(),
        ..Merges::default()
    }
}

fn holdings() -> Holdings {
    let mut row = Arc::unwrap_or_clone(customer().outbox.pop_first().unwrap().1);
    row.emitter = Some(id("a"));
    Holdings {
        instances: vec![running().into()],
        outbox: [(row.effect, row.into())].into(),
        dead_letters: [(EffectKey::own(6), "busy".to_owned())].into(),
        ..Holdings::default()
    }
}

fn relay_message(body: RelayBody) -> Arc<RelayMessage> {
    Arc::new(RelayMessage {
        from: id("a"),
        to: id("b"),
        number: NUMBER,
        after: NUMBER,
        revision: CatalogRevision::new(2),
        body,
    })
}

fn transfer(holdings: Holdings) -> Transfer {
    Transfer {
        holdings,
        met: [ConditionId::new(5)].into(),
        operation: 3,
        ids: vec![ID],
        id_segments_end: 2,
    }
}

fn bodies() -> [RelayBody; 17] {
    [
        RelayBody::Join(Join {
            named: id("a"),
            with: id("b"),
            login_at: Some(at(1)),
            is_asked: true,
            size_bytes: 9,
            old_age: None,
            address: None,
        }),
        RelayBody::Declined {
            named: id("a"),
            reason: "no".to_owned(),
        },
        RelayBody::Merge {
            member: id("a"),
            via: id("b"),
            link: NUMBER,
            transfer: Some(Box::new(transfer(holdings()))),
            old_age: None,
            address: None,
        },
        RelayBody::Event {
            depth: 0,
            event: event(),
            mode: IngestMode::History,
        },
        RelayBody::Enroll {
            member: id("a"),
            enrollment: enrollment(),
        },
        RelayBody::Settle {
            emitter: id("a"),
            sequence: NUMBER,
            attempt: 2,
            outcome: Outcome::Sent,
        },
        RelayBody::Unlink {
            member: id("a"),
            link: NUMBER,
        },
        RelayBody::Split,
        RelayBody::Leave(id("a")),
        RelayBody::Return(Box::new(transfer(Holdings::default()))),
        RelayBody::Erase,
        RelayBody::Forget { link: Some(NUMBER) },
        RelayBody::Redact {
            identifiers: vec![id("a")],
        },
        RelayBody::Earlier {
            member: id("a"),
            is_historical: true,
            counted: vec![(at(1), vec![FEED])],
            summarized: Vec::new(),
        },
        RelayBody::Readmit,
        RelayBody::Import {
            origin: "there".to_owned(),
            share: Arc::default(),
        },
        RelayBody::Delivered {
            numbers: vec![NUMBER],
        },
    ]
}

fn remains() -> Arc<TombstoneData> {
    Arc::new(TombstoneData {
        generation: customer().generation,
        next_instance: instance().number,
        next_id_segment: 2,
        operation: 3,
        erasure: identity().erasure,
        received: identity().received,
        moved_versions: identity().moved_versions,
        opt_outs: None,
        addresses: None,
    })
}

fn identity() -> Identity {
    Identity {
        link: Some(Link {
            to: id("b"),
            number: NUMBER,
            since: at(1),
            login_at: at(2),
            is_leaving: true,
            is_by_address: false,
        }),
        merges: merges(),
        speaker: Some(id("a")),
        outgoing: bodies().map(relay_message).into(),
        resend_at: Some(at(3)),
        received: [(8, (NUMBER, at(4)))].into(),
        moved_effects: [MovedEffect {
            emitter: id("a"),
            sequence: NUMBER,
            to: id("b"),
        }]
        .into(),
        moved_versions: Some((at(5), [(id("cart"), instance().version)].into())),
        erasure: Erasure {
            is_tombstone: true,
            erased_at: Some(at(6)),
            forgets_after: Some(NUMBER),
            forgotten: Some((NUMBER, at(7))),
            is_expiry: false,
        },
        is_pseudonymized: true,
        hosted: [(id("f"), stretch())].into(),
        disowned: [(id("e"), (at(8), Some(stretch())))].into(),
        parted_at: CatalogRevision::new(2),
        handed_on: [(AggregateId::new(4), (CatalogRevision::new(3), NUMBER))].into(),
        summarized_down_to: None,
    }
}

pub(super) fn facts() -> Vec<FactBody> {
    let facts = [
        IdentityFact::Sent(relay_message(RelayBody::Split)),
        IdentityFact::ResendArmed { at: at(1) },
        IdentityFact::Delivered {
            numbers: vec![NUMBER],
        },
        IdentityFact::Received {
            sender: 8,
            number: NUMBER,
        },
        IdentityFact::LinkSet {
            link: identity().link,
        },
        IdentityFact::HoldingsSet {
            holdings: holdings().into(),
            next_instance: instance().number,
        },
        IdentityFact::InstanceTransferred {
            instance: instance(),
            incoming: true,
            step: Some(id("wait")),
            is_parked: true,
            is_secondary: true,
            is_branch: false,
        },
        IdentityFact::IdsRemembered { ids: vec![ID] },
        IdentityFact::Attributed { to: Some(id("a")) },
        IdentityFact::Awaited {
            identifier: id("a"),
            until: Some(at(2)),
        },
        IdentityFact::EventMissed { event: event() },
        IdentityFact::ErasureSet(identity().erasure),
        IdentityFact::Forgotten,
        IdentityFact::Pseudonymized(remains()),
        IdentityFact::TombstoneSet(remains()),
        IdentityFact::Redacted {
            identifiers: vec![id("a")],
            named: [(id("b"), id("a"))].into(),
        },
        IdentityFact::EventsForwarded {
            down_to: identity().handed_on,
        },
        IdentityFact::Changed {
            change: IdentityChange::Merged,
            detail: "a".to_owned(),
        },
    ];
    let told = ProfileFact::TraitsSourceSet {
        names: vec!["name".to_owned()],
        source: id("app"),
    };
    facts
        .map(FactBody::Identity)
        .into_iter()
        .chain([told.into()])
        .collect()
}

pub(super) fn part() -> Bytes {
    stored::encode(None, |out| identity().write_fields(out))
}

/// Read and written again by the code that is generated from the schema.
pub(super) fn through<M: prost::Message + Default>(bytes: &[u8]) -> Vec<u8> {
    [
        &bytes[..1],
        &M::decode(&bytes[1..]).unwrap().encode_to_vec(),
    ]
    .concat()
}

#[test]
fn the_schema_says_the_same() {
    let entry = turn_of(facts());
    assert_eq!(
        decode_entry(&through::<durable::JournalEntry>(&encode_entry(&entry))).unwrap(),
        entry
    );
    let again = through::<durable::Identity>(&part());
    assert_eq!(
        Identity::read_fields(stored::fields(&again, "Identity", None).unwrap()).unwrap(),
        identity()
    );
}

#[test]
fn the_schema_has_the_fields_of_an_expiry() {
    let mut opt_outs = Box::<journey_customer::messaging::Contact>::default();
    let suppression = journey_customer::messaging::Suppression {
        since: at(1),
        address: None,
        cause: "bounced".to_owned(),
    };
    opt_outs.suppressed.insert(id("push"), suppression);
    let (link, opt_outs) = (NUMBER, Some(opt_outs));
    let mut remains = Arc::unwrap_or_clone(remains());
    (remains.erasure.is_expiry, remains.opt_outs) = (true, opt_outs.clone());
    remains.addresses = Some(journey_customer::messaging::AddressBook::default());
    let entry = turn_of(vec![IdentityFact::Pseudonymized(remains.into()).into()]);
    let again = through::<durable::JournalEntry>(&encode_entry(&entry));
    assert_eq!(decode_entry(&again).unwrap(), entry);

    let message = relay_message(RelayBody::Expire { link, opt_outs });
    let again = through::<durable::RelayMessage>(&crate::encode_relay_message(&message));
    assert_eq!(crate::decode_relay_message(&again).unwrap(), *message);
}
