//! Holds the stored bytes of every kind of record and row to a text file: what one release wrote,
//! every later one reads alike. A change of that file is a change of the durable format and needs a
//! gate.
#![expect(
    clippy::wildcard_enum_match_arm,
    reason = "each kind is looked for in the few facts that hold it"
)]

mod added;
mod address_joins;
mod assignees;
mod care;
mod contact;
mod deleted_journeys;
mod devices;
mod experiments;
mod facts;
mod global_holdout;
mod identity;
mod inbox;
mod learning;
mod merges;
mod message_history;
mod messaging;
mod old_events;
mod orders;
mod packed;
mod parallel_runs;
mod pauses;
mod pending;
mod producers;
mod public_reasons;
mod purchases;
mod renderings;
mod reservations;
mod rows;
mod schedules;
mod shared_addresses;
mod shifts;
mod skip_reasons;
mod steering;
mod summaries;
mod transactional;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;
use std::sync::Arc;

use bytes::Bytes;
use journey_customer::journeys::{Departure, Ending, InstanceFact, TimerKind};
use journey_customer::kernel::{Fact, FactBody, InstanceRef, TurnFact};
use journey_customer::messaging::{EffectFact, Outcome};
use journey_types::{
    BatchNumber, CatalogRevision, CustomerEvent, CustomerKey, DefinitionVersion, InstanceNumber,
    Sequence, SessionId, StoredFormat, Timestamp, Value,
};

use crate::journal::{Batch, CatalogAdopted, JournalEntry, Record, SessionOpened, Turn};
use crate::wire::Writer;
use crate::wire::message::Kinds;
use crate::{decode_entry, encode_entry};

const ENTRIES: &str = include_str!("golden/entries_1.txt");
const ADDED: &str = include_str!("golden/added.txt");
const ROWS: &str = include_str!("golden/rows_1.txt");
/// The rows that are written in another form since.
const CHANGED_ROWS: &str = include_str!("golden/rows_2.txt");
/// What pauses of journeys have added since.
const PAUSES: &str = include_str!("golden/pauses_2.txt");
/// What consent, caps and deferred messages have added since.
const CONTACT: &str = include_str!("golden/contact_2.txt");
/// What experiments and holdouts have added since.
const EXPERIMENTS: &str = include_str!("golden/experiments_2.txt");
/// What is told since of the skip reasons.
const SKIP_REASONS: &str = include_str!("golden/skip_reasons_2.txt");

fn hex(bytes: &[u8]) -> String {
    bytes.iter().fold(String::new(), |mut text, byte| {
        write!(text, "{byte:02x}").unwrap();
        text
    })
}

fn unhex(text: &str) -> Vec<u8> {
    let digits = text.as_bytes().chunks(2);
    digits
        .map(|pair| u8::from_str_radix(std::str::from_utf8(pair).unwrap(), 16).unwrap())
        .collect()
}

/// One line a thing: its name and its bytes.
fn table<'t>(rows: impl IntoIterator<Item = (&'t str, Bytes)>) -> String {
    rows.into_iter()
        .fold(String::new(), |mut text, (name, bytes)| {
            writeln!(text, "{name} {}", hex(&bytes)).unwrap();
            text
        })
}

fn lines(table: &str) -> BTreeMap<&str, Vec<u8>> {
    let lines = table.lines().map(|line| line.split_once(' ').unwrap());
    lines.map(|(name, hex)| (name, unhex(hex))).collect()
}

fn at(unix_ms: i64) -> Timestamp {
    Timestamp::from_unix_ms(unix_ms)
}

fn id<T: std::str::FromStr<Err: std::fmt::Debug>>(text: &str) -> T {
    text.parse().unwrap()
}

fn key() -> CustomerKey {
    CustomerKey {
        workspace: id("shop"),
        customer: id("c-1"),
    }
}

fn every_value() -> BTreeMap<String, Value> {
    let list = vec![Value::Null, Value::Bool(true), Value::Int(-3)];
    let map = BTreeMap::from([("deep".to_owned(), Value::List(Vec::new()))]);
    BTreeMap::from([
        ("at".to_owned(), Value::Time(at(1_700_000_000_000))),
        ("list".to_owned(), Value::List(list)),
        ("map".to_owned(), Value::Map(map)),
        ("price".to_owned(), Value::Double(29.99)),
        ("sku".to_owned(), Value::text("a-7")),
    ])
}

fn event() -> Arc<CustomerEvent> {
    Arc::new(CustomerEvent {
        customer: key(),
        source: id("web"),
        id: id("e-1"),
        name: id("cart_added"),
        occurred_at: at(1_700_000_000_000),
        channel: Some("app".to_owned()),
        device: Some("phone".to_owned()),
        properties: every_value(),
    })
}

fn instance() -> InstanceRef {
    InstanceRef {
        number: InstanceNumber::new(4),
        journey: id("cart"),
        version: DefinitionVersion::new(2),
    }
}

fn turn_of(bodies: Vec<FactBody>) -> JournalEntry {
    let stamp = at(1_700_000_000_500);
    let events = (9..).zip(bodies).map(|(sequence, body)| Fact {
        sequence: Sequence::new(sequence),
        stamp,
        body,
    });
    batch_of(Record::Turn(Turn {
        customer: key(),
        events: events.collect(),
    }))
}

fn batch_of(record: Record) -> JournalEntry {
    JournalEntry::Batch(Batch {
        session: SessionId::new(11),
        number: BatchNumber::new(2),
        records: vec![record],
    })
}

fn entries() -> Vec<(&'static str, JournalEntry)> {
    let opened = JournalEntry::SessionOpened(SessionOpened { opener: 7 });
    let adopted = batch_of(Record::CatalogAdopted(CatalogAdopted {
        stamp: at(1_700_000_000_500),
        revision: CatalogRevision::new(3),
        digest: [0xab; 32],
        n_sweeps: 0,
        stored_format: StoredFormat::UNVERSIONED,
        retired: Vec::new(),
        waves: BTreeMap::new(),
        has_backfilled: false,
        report_retention: None,
    }));
    let irregular = batch_of(Record::Turn(Turn {
        customer: key(),
        events: vec![
            Fact {
                sequence: Sequence::new(1),
                stamp: at(5),
                body: FactBody::Turn(TurnFact::Resumed),
            },
            Fact {
                sequence: Sequence::new(3),
                stamp: at(6),
                body: FactBody::Turn(TurnFact::Resumed),
            },
        ],
    }));
    let facts = facts::facts();
    let whole = facts.iter().map(|(_, body)| body.clone()).collect();
    let mut entries = vec![
        ("session_opened", opened),
        ("catalog_adopted", adopted),
        ("irregular_turn", irregular),
        ("every_fact_in_one_turn", turn_of(whole)),
    ];
    entries.extend(
        facts
            .into_iter()
            .map(|(name, body)| (name, turn_of(vec![body]))),
    );
    entries
}

#[test]
fn entries_are_written_as_the_first_release_wrote_them() {
    let entries = entries();
    let written = entries
        .iter()
        .map(|(name, entry)| (*name, encode_entry(entry)));
    let written = table(written);
    assert!(
        written == ENTRIES,
        "the journal's format has changed:\n{written}"
    );
}

#[test]
fn fields_added_since_keep_their_bytes() {
    let written = table(added::added());
    assert!(
        written == ADDED,
        "the bytes of added fields have changed:\n{written}"
    );
}

#[test]
fn entries_of_the_first_release_are_read() {
    let stored = lines(ENTRIES);
    for (name, entry) in entries() {
        assert_eq!(decode_entry(&stored[name]).unwrap(), entry, "{name}");
    }
}

/// The facts of all golden files.
fn golden_facts() -> Vec<FactBody> {
    let facts = facts::facts().into_iter().chain(pauses::facts());
    facts
        .chain(skip_reasons::facts())
        .chain(experiments::facts())
        .map(|(_, body)| body)
        .chain(added::dated_traits())
        .chain([
            added::forgotten(),
            added::earlier_event_counted(),
            added::reviewed(),
            added::interest_told(),
        ])
        .chain(added::operations())
        .chain(pending::facts())
        .chain(steering::facts())
        .chain([deleted_journeys::fact()])
        .chain(care::facts())
        .chain(care::text_facts())
        .chain([schedules::fact()])
        .chain(learning::facts())
        .chain(global_holdout::facts())
        .chain(messaging::facts())
        .chain([public_reasons::fact(), shifts::fact(), assignees::fact()])
        .chain(identity::facts())
        .chain(merges::facts())
        .chain(devices::facts())
        .chain([transactional::fact(), inbox::fact()])
        .chain([purchases::fact(), summaries::fact()])
        .chain(summaries::backfill_facts())
        .chain(reservations::facts())
        .chain(parallel_runs::facts())
        .chain(message_history::facts())
        .chain(orders::facts())
        .chain([renderings::send_claimed()])
        .chain(contact::facts().into_iter().map(|(_, body)| body))
        .collect()
}

#[test]
fn every_kind_of_fact_has_its_golden_bytes() {
    fn seen<'k, T: Kinds + 'k>(kinds: impl Iterator<Item = &'k T>) -> BTreeSet<u32> {
        kinds
            .map(|kind| {
                let mut out = Writer::new(None);
                out.shared_events = Some(Default::default());
                kind.write_kind(&mut out);
                let bytes = out.into_bytes();
                let mut rest = bytes.as_slice();
                u32::try_from(journey_types::take_varint(&mut rest).unwrap() >> 3).unwrap()
            })
            .collect()
    }
    fn all<T: Kinds>() -> BTreeSet<u32> {
        T::kinds().into_iter().collect()
    }
    let facts = golden_facts();
    let departures = facts.iter().filter_map(|fact| match fact {
        FactBody::Instance(InstanceFact::StepMoved { how, .. }) => Some(how),
        _ => None,
    });
    let endings = facts.iter().filter_map(|fact| match fact {
        FactBody::Instance(InstanceFact::Ended { ending, .. }) => Some(ending),
        _ => None,
    });
    let outcomes = facts.iter().filter_map(|fact| match fact {
        FactBody::Effect(EffectFact::Settled { outcome, .. }) => Some(outcome),
        _ => None,
    });
    let timers = facts.iter().filter_map(|fact| match fact {
        FactBody::Instance(InstanceFact::TimerFired { timer, .. }) => Some(timer),
        _ => None,
    });
    assert_eq!(seen(facts.iter()), all::<FactBody>());
    assert_eq!(seen(departures), all::<Departure>());
    assert_eq!(seen(endings), all::<Ending>());
    assert_eq!(seen(outcomes), all::<Outcome>());
    assert_eq!(seen(timers), all::<TimerKind>());
}

#[test]
fn what_pauses_add_is_written_and_read_as_it_was() {
    let written = pauses::all();
    let written = written.iter().map(|(name, bytes)| (*name, bytes.clone()));
    let written = table(written);
    assert!(
        written == PAUSES,
        "the durable form of pauses has changed:\n{written}"
    );
    pauses::check(&lines(PAUSES));
}

#[test]
fn skip_reasons_keep_their_stored_form() {
    let written = table(skip_reasons::all());
    assert!(
        written == SKIP_REASONS,
        "the stored form of skip reasons has changed:\n{written}"
    );
    skip_reasons::check(&lines(SKIP_REASONS));
}

#[test]
fn what_contact_adds_is_written_and_read_as_it_was() {
    let written = table(contact::all());
    assert!(
        written == CONTACT,
        "the durable form of consent and caps has changed:\n{written}"
    );
    contact::check(&lines(CONTACT));
}

#[test]
fn what_experiments_add_is_written_and_read_as_it_was() {
    let written = experiments::all();
    let written = written
        .iter()
        .map(|(name, bytes)| (name.as_str(), bytes.clone()));
    let written = table(written);
    assert!(
        written == EXPERIMENTS,
        "the durable form of experiments has changed:\n{written}"
    );
    experiments::check(&lines(EXPERIMENTS));
}

#[test]
fn rows_keep_their_form() {
    let mut expected = lines(ROWS);
    expected.extend(lines(CHANGED_ROWS));
    let rows = rows::rows();
    let written: BTreeMap<&str, Vec<u8>> = rows
        .iter()
        .map(|(name, bytes)| (name.as_str(), bytes.to_vec()))
        .collect();
    let changed = written
        .iter()
        .filter(|(name, bytes)| expected.get(*name) != Some(bytes));
    let changed = changed.map(|(name, bytes)| (*name, Bytes::copy_from_slice(bytes)));
    let changed = table(changed);
    assert!(
        changed.is_empty(),
        "the format of rows has changed:\n{changed}"
    );
}

#[test]
fn changed_rows_are_read() {
    let mut stored = lines(ROWS);
    stored.extend(lines(CHANGED_ROWS));
    rows::check(&stored);
}

#[test]
fn rows_of_the_first_release_are_read() {
    rows::check(&lines(ROWS));
}
