//! The additions of stored format 4: addresses, message statuses and the items of digests.

use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::Bytes;
use journey_customer::journeys::EntrySource;
use journey_customer::kernel::{Count, FactBody, RelayBody, RelayMessage};
use journey_customer::messaging::{
    AddressBook, AddressChange, AddressFact, AddressLookup, AddressRecord, AddressRequest,
    AddressStatus, AddressSuppression, Addresses, BatchedMessage, ConsentAnswer, ConsentScope,
    Contact, ContactFact, DigestItems, EffectBody, EffectFact, EffectStatus, FallbackScope, Holder,
    MessageBody, MessageGranted, OutboxRow, Recipient, Restrictions, SuppressionReason,
    TrackedMessage,
};
use journey_customer::reporting::JourneyCounts;
use journey_proto::durable;
use journey_types::{
    AddressId, ContentVersion, Destination, EffectKey, Generation, MessageStatus, Sequence,
    StoredFormat, Value,
};

use super::identity::through;
use super::{at, event, hex, id, instance, key, lines, table, turn_of};
use crate::wire::message::Message;
use crate::{
    decode_counts, decode_entry, decode_relay_message, encode_counts, encode_entry,
    encode_relay_message, stored,
};

const GOLDEN: &str = include_str!("messaging_4.txt");
const ADDRESS: AddressId = AddressId::new([7; 10]);

fn scope() -> ConsentScope {
    ConsentScope {
        purpose: Some("ads".to_owned()),
        channel: Some(id("email")),
        is_implicit: true,
    }
}

fn suppression(reason: SuppressionReason) -> AddressSuppression {
    AddressSuppression {
        channel: Some(id("email")),
        reason,
        since: at(5),
    }
}

fn lookup() -> AddressLookup {
    use SuppressionReason::{Bounced, Complained, Manual};
    AddressLookup {
        version: Sequence::new(3),
        is_untracked: true,
        address: Some("ann@shop.example".to_owned()),
        restrictions: Restrictions {
            suppressions: [Bounced, Manual, Complained].map(suppression).into(),
            opt_outs: BTreeMap::from([(scope(), at(6))]),
            registered_at: None,
        },
        claim: None,
        ..AddressLookup::default()
    }
}

fn addresses() -> Addresses {
    let released_at = Some(at(7));
    Addresses {
        book: AddressBook {
            current: BTreeMap::from([(ADDRESS, lookup())]),
            former: vec![AddressId::new([8; 10])],
            replacements: Vec::new(),
            ..AddressBook::default()
        },
        record: Some(Box::new(AddressRecord {
            workspace: id("shop"),
            address: lookup().address,
            restrictions: lookup().restrictions,
            keywords: Vec::new(),
            claims: Vec::new(),
            chunk: None,
            joins_holders: false,
            erased_at: None,
        })),
        holders: BTreeMap::from([(
            id("ann"),
            Holder {
                released_at,
                delegated_until: None,
            },
        )]),
    }
}

fn granted() -> MessageGranted {
    let scope = Arc::new(FallbackScope {
        shift: journey_types::TimeSpan::ZERO,
        key: None,
        entry: EntrySource::Event(event()),
        entered_at: at(4),
        vars: BTreeMap::new(),
        requested_at: None,
        envelope: None,
        pinned: BTreeMap::new(),
    });
    let item = BatchedMessage {
        instance: instance(),
        step: id("tell"),
        scope: Arc::clone(&scope),
        depth: 1,
        failed_channels: Vec::new(),
    };
    MessageGranted {
        position: instance().number.into(),
        journey: instance().journey,
        version: instance().version,
        step: id("tell"),
        channel: id("email"),
        content: id("weekly"),
        content_version: ContentVersion::new(1),
        locale: None,
        rendered: BTreeMap::new(),
        traits: BTreeMap::new(),
        address: None,
        why: String::new(),
        purpose: "ads".to_owned(),
        send_by: None,
        failed_channels: Vec::new(),
        fallback: None,
        depth: 0,
        launch: None,
        address_id: Some(ADDRESS),
        scope: Some(scope),
        digest: Some(DigestItems {
            cap: id("news"),
            messages: vec![Arc::new(item)],
            is_stale: true,
        }),
    }
}

fn row() -> OutboxRow {
    let granted = granted();
    OutboxRow {
        effect: EffectKey::own(9),
        generation: Generation::new(2),
        emitter: None,
        created_at: at(8),
        position: granted.position,
        journey: granted.journey,
        version: granted.version,
        step: granted.step,
        destination: Destination::Channel(granted.channel),
        purpose: granted.purpose,
        send_by: None,
        body: EffectBody::Message(MessageBody {
            content: granted.content,
            content_version: granted.content_version,
            locale: None,
            rendered: granted.rendered,
            traits: granted.traits,
            address: None,
            why: granted.why,
            failed_channels: Vec::new(),
            fallback: None,
            depth: 0,
            address_id: granted.address_id,
            scope: granted.scope,
            digest: granted.digest,
        }),
        attempt: 1,
        status: EffectStatus::Open,
        attempts: Vec::new(),
        attempts_before_replay: 0,
        attempts_returned: 0,
        returned_in_a_row: 0,
        withdrawn: None,
        launch: None,
    }
}

pub(super) fn tracked(status: MessageStatus) -> Arc<TrackedMessage> {
    Arc::new(TrackedMessage {
        status,
        since: at(9),
        reason: "busy".to_owned(),
        instance: instance().number,
        journey: instance().journey,
        version: instance().version,
        content: id("weekly"),
        channel: Some(id("email")),
        address: Some(ADDRESS),
        fallback: (status == MessageStatus::Sent).then(|| Arc::new(row())),
        cohort: None,
        has_complaint: false,
        n_soft_bounces: 0,
        clicked_links: Vec::new(),
        created_at: at(0),
        depth: 0,
        step: None,
        arms: Vec::new(),
        metrics: 0,
        log: None,
        send: None,
        tone: None,
        details: None,
    })
}

pub(super) fn facts() -> Vec<FactBody> {
    let (
        effect,
        Addresses {
            book,
            record,
            holders,
        },
    ) = (EffectKey::own(9), addresses());
    let recipient = Recipient {
        address: lookup().address,
        address_id: Some(ADDRESS),
        traits: BTreeMap::from([("email".to_owned(), Value::text("ann@shop.example"))]),
    };
    vec![
        AddressFact::BookSet(book).into(),
        AddressFact::RecordSet(*record.unwrap()).into(),
        AddressFact::HolderSet {
            customer: id("ann"),
            holder: holders.into_values().next(),
        }
        .into(),
        AddressFact::SuppressionChanged {
            channel: Some(id("email")),
            address: lookup().address,
            reason: Some(SuppressionReason::Manual),
        }
        .into(),
        AddressFact::SuppressionMigrated {
            channel: id("email"),
        }
        .into(),
        EffectFact::MessageGranted(Box::new(granted())).into(),
        EffectFact::Readdressed {
            effect,
            recipient,
            has_changed: true,
            clears_text: false,
        }
        .into(),
        ContactFact::ItemsWithdrawn {
            instance: instance().number,
            steps: vec![id("tell")],
            created_since: None,
            reason: "exit".to_owned(),
        }
        .into(),
        ContactFact::StatusChanged {
            provider: String::new(),
            new_metrics: 0,
            keep_days: 0,
            effect,
            from: Some(MessageStatus::Dispatched),
            message: tracked(MessageStatus::Sent),
            is_complaint: false,
        }
        .into(),
        ContactFact::AnswerKeptForSplit {
            scope: scope(),
            answer: ConsentAnswer {
                is_granted: true,
                answered_at: at(3),
            },
        }
        .into(),
        ContactFact::OptOutWidened {
            warning: "unknown".to_owned(),
        }
        .into(),
    ]
}

fn relay_messages() -> Vec<RelayMessage> {
    let changes = [
        AddressChange::Register,
        AddressChange::Release,
        AddressChange::Erase,
        AddressChange::Suppress(suppression(SuppressionReason::Bounced)),
        AddressChange::Lift {
            channel: Some(id("email")),
            reason: Some(SuppressionReason::Bounced),
        },
        AddressChange::OptOut {
            scopes: vec![scope()],
            at: at(6),
            unless_shared: false,
        },
    ];
    let requests = changes.map(|change| {
        RelayBody::ToAddress(Box::new(AddressRequest {
            id: ADDRESS,
            workspace: id("shop"),
            address: lookup().address,
            change,
        }))
    });
    let status = RelayBody::FromAddress(Box::new(AddressStatus {
        id: ADDRESS,
        workspace: id("shop"),
        acknowledges: Sequence::new(4),
        lookup: lookup(),
        same_person: Vec::new(),
        erased_at: None,
        recalls_claims: false,
    }));
    let bodies = requests.into_iter().chain([status]);
    bodies
        .map(|body| RelayMessage::request(&id("ann"), body))
        .collect()
}

fn contact() -> Contact {
    let messages = (1..)
        .map(EffectKey::own)
        .zip(MessageStatus::ALL.map(tracked));
    Contact {
        messages: messages.collect(),
        ..Contact::default()
    }
}

fn counts() -> JourneyCounts {
    let (mut counts, message) = (JourneyCounts::default(), tracked(MessageStatus::Bounced));
    let count = Count::StatusChanged(Some(MessageStatus::Sent), &message);
    counts.record(count, &key(), at(9), StoredFormat::new(4));
    counts
}

fn part(part: &impl Message) -> Bytes {
    stored::encode(Some(&key()), |out| part.write_fields(out))
}

fn read<T: Message>(bytes: &[u8]) -> T {
    T::read_fields(stored::fields(bytes, T::NAME, Some(&key())).unwrap()).unwrap()
}

#[test]
fn format_4_keeps_its_bytes() {
    let relay_messages = relay_messages();
    let relay_messages: Vec<_> = (0..)
        .map(|n| format!("parcel_{n}"))
        .zip(&relay_messages)
        .collect();
    let rows = [
        ("facts", encode_entry(&turn_of(facts()))),
        ("addresses", part(&addresses())),
        ("contact", part(&contact())),
        ("counts", encode_counts(&counts())),
    ];
    let relay_messages = relay_messages
        .iter()
        .map(|(name, it)| (name.as_str(), encode_relay_message(it)));
    let written = table(rows.into_iter().chain(relay_messages));
    assert!(written == GOLDEN, "stored format 4 has changed:\n{written}");
}

#[test]
fn format_4_is_read_through_the_generated_code() {
    let stored = lines(GOLDEN);
    let entry = through::<durable::JournalEntry>(&stored["facts"]);
    assert_eq!(decode_entry(&entry).unwrap(), turn_of(facts()));
    let part = through::<durable::Addresses>(&stored["addresses"]);
    assert_eq!(read::<Addresses>(&part), addresses());
    assert_eq!(
        read::<Contact>(&through::<durable::Contact>(&stored["contact"])),
        contact()
    );
    let row = through::<durable::JourneyCounts>(&stored["counts"]);
    assert_eq!(decode_counts(&row).unwrap(), counts());
    for (n, relay_message) in relay_messages().into_iter().enumerate() {
        let bytes = through::<durable::RelayMessage>(&stored[&*format!("parcel_{n}")]);
        assert_eq!(decode_relay_message(&bytes).unwrap(), relay_message);
    }
}

#[test]
fn safety_brake_and_log_fields_are_read_through_the_generated_code() {
    let message = Arc::new(TrackedMessage {
        cohort: Some(at(8)),
        has_complaint: true,
        n_soft_bounces: 3,
        clicked_links: vec!["https://shop.example/sale".to_owned()],
        created_at: at(7),
        depth: 2,
        tone: Some("warm".to_owned()),
        log: Some(Arc::new(journey_customer::messaging::LogEntry {
            until: at(99),
            revision: journey_types::CatalogRevision::new(3),
            address: Some("ann@example.org".to_owned()),
            is_service: true,
            rendered: [("subject".to_owned(), "Hello".to_owned())].into(),
        })),
        ..TrackedMessage::clone(&tracked(MessageStatus::Bounced))
    });
    let mut counts = JourneyCounts::default();
    for count in [
        Count::StatusChanged(None, &message),
        Count::Complained(&message),
    ] {
        counts.record(count, &key(), at(9), StoredFormat::new(4));
    }
    assert_eq!(counts.cohorts[&at(8)].n_complained, 1);
    let row = through::<durable::JourneyCounts>(&encode_counts(&counts));
    assert_eq!(decode_counts(&row).unwrap(), counts);

    let effect = EffectKey::own(9);
    let contact = Contact {
        messages: [(effect, Arc::clone(&message))].into(),
        ..Contact::default()
    };
    let stored = through::<durable::Contact>(&part(&contact));
    assert_eq!(read::<Contact>(&stored), contact);

    let fact = ContactFact::StatusChanged {
        provider: String::new(),
        new_metrics: 0,
        keep_days: 0,
        effect,
        from: Some(MessageStatus::Bounced),
        message,
        is_complaint: true,
    };
    let turn = turn_of(vec![fact.into()]);
    let entry = through::<durable::JournalEntry>(&encode_entry(&turn));
    assert_eq!(decode_entry(&entry).unwrap(), turn);
}

#[test]
fn the_times_of_digest_items_are_read_through_the_generated_code() {
    let mut item = BatchedMessage::clone(&super::contact::gathered());
    Arc::make_mut(&mut item.scope).requested_at = Some(at(7));
    item.failed_channels = vec![id("email")];
    super::devices::expect_same_through::<durable::GatheredMessage, _>(&item);
    let fact = ContactFact::ItemsWithdrawn {
        instance: instance().number,
        steps: vec![item.step],
        created_since: item.scope.requested_at,
        reason: "revert".to_owned(),
    };
    let turn = turn_of(vec![fact.into()]);
    let entry = through::<durable::JournalEntry>(&encode_entry(&turn));
    assert_eq!(decode_entry(&entry).unwrap(), turn);
}

#[test]
fn keywords_keep_their_bytes_and_are_read_through_the_generated_code() {
    let message = journey_types::Fingerprint::from_bytes([9; 16]);
    let mut record = *addresses().record.unwrap();
    record.keywords.push(message);
    record.restrictions.suppressions = vec![suppression(SuppressionReason::OptedOut)];
    let turn = turn_of(vec![AddressFact::RecordSet(record).into()]);
    let bytes = encode_entry(&turn);
    assert!(hex(&bytes).contains(&format!("a21010{}", "09".repeat(16))));
    let stored = through::<durable::JournalEntry>(&bytes);
    assert_eq!(decode_entry(&stored).unwrap(), turn);
    let keyword = AddressChange::Keyword {
        channel: id("sms"),
        is_opt_out: true,
        message,
    };
    super::devices::expect_same_through::<durable::AddressChange, _>(&keyword);
}
