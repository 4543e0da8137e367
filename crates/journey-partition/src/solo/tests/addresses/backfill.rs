//! The migration of a partition whose journal has stored format 3, which has no address records.

use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::Bytes;
use journey_codec::{Batch, CatalogAdopted, JournalEntry, Record, SessionOpened, Turn};
use journey_customer::kernel::{Fact, FactBody};
use journey_customer::messaging::{ContactFact, EffectFact};
use journey_storage::MemoryEngine;
use journey_storage::limits::STATE_VALUE_SIZE_BYTES_MAX;
use journey_types::{
    BatchNumber, CustomerKey, Lsn, MessageStatus, Sequence, SessionId, StoredFormat,
};
use parking_lot::Mutex;

use super::{HOME, KEY, NEWS, Shop, record_key};
use crate::replica::Checkpointer;
use crate::solo::tests::{catalog, key, options, start};
use crate::solo::{AnsweredEffects, SoloOptions, SoloPartition, open_replica};

/// The fact as format 3 stores it, if that format has it.
fn in_format_3(mut body: FactBody) -> Option<FactBody> {
    if let FactBody::Effect(EffectFact::MessageGranted(granted)) = &mut body {
        granted.address_id = None;
    }
    let is_later = matches!(
        body,
        FactBody::Address(_) | FactBody::Identity(_) | FactBody::Contact(_)
    );
    (!is_later).then_some(body)
}

/// Ann has complained about the address that she shares with Bob. Bob and Cy have an unsent message.
fn old_facts() -> BTreeMap<CustomerKey, Vec<FactBody>> {
    let facts = Arc::new(Mutex::new(BTreeMap::<CustomerKey, Vec<FactBody>>::new()));
    let observed = Arc::clone(&facts);
    let mut shop = Shop::new(AnsweredEffects::Nothing);
    shop.solo.observe(Box::new(move |customer, fact| {
        if !customer.is_address_record() {
            let mut facts = observed.lock();
            let of_customer = facts.entry(customer.clone()).or_default();
            of_customer.extend(in_format_3(fact.body.clone()));
        }
    }));
    shop.identify("ann", HOME);
    shop.identify("bob", HOME);
    shop.identify("cy", "cy@home.example");
    shop.event(key("bob"), "news", &[]);
    shop.event(key("cy"), "news", &[]);
    let complaint = ContactFact::AddressSuppressed {
        channel: "email".parse().unwrap(),
        address: Some(HOME.to_owned()),
        cause: "complained".to_owned(),
    };
    let mut facts = std::mem::take(&mut *facts.lock());
    facts.get_mut(&key("ann")).unwrap().push(complaint.into());
    facts
}

fn old_journal() -> [JournalEntry; 2] {
    let catalog = catalog(NEWS);
    let mut records = vec![Record::CatalogAdopted(CatalogAdopted {
        stamp: start(),
        revision: catalog.revision,
        digest: catalog.digest,
        n_sweeps: 0,
        stored_format: StoredFormat::new(3),
        retired: Vec::new(),
        waves: BTreeMap::new(),
        has_backfilled: false,
        report_retention: None,
    })];
    for (customer, bodies) in old_facts() {
        let facts = (1..).zip(bodies).map(|(sequence, body)| Fact {
            sequence: Sequence::new(sequence),
            stamp: start(),
            body,
        });
        let events = facts.collect();
        records.push(Record::Turn(Turn { customer, events }));
    }
    let batch = Batch {
        session: SessionId::new(1),
        number: BatchNumber::new(1),
        records,
    };
    [
        JournalEntry::SessionOpened(SessionOpened { opener: 1 }),
        JournalEntry::Batch(batch),
    ]
}

#[test]
fn the_migration_backfills_addresses_suppressions_and_statuses() {
    let engine = Arc::new(MemoryEngine::new(STATE_VALUE_SIZE_BYTES_MAX));
    let old = open_replica(KEY, Arc::<MemoryEngine>::clone(&engine)).unwrap();
    for (lsn, entry) in (1..).zip(old_journal()) {
        let applied = old.lock().apply(Lsn::new(lsn), Some(&entry), &Bytes::new());
        applied.unwrap();
    }
    assert_eq!(old.lock().control().n_customers, 3);
    Checkpointer.run_to_completion(&old).unwrap();
    drop(old);

    let options = SoloOptions {
        catalog: catalog(NEWS),
        ..options(AnsweredEffects::Nothing)
    };
    let solo = SoloPartition::open(options, engine).unwrap();
    let mut shop = Shop { solo, n_events: 10 };
    let control = shop.solo.replica().lock().control().clone();
    assert_eq!(control.stored_format, StoredFormat::BASE);
    assert!(!control.needs_backfill);
    assert_eq!(shop.state(&record_key()).addresses.holders.len(), 2);
    let status = |id| {
        let state = shop.state(&key(id));
        state.contact.messages.values().next().unwrap().status
    };
    assert_eq!(
        ["bob", "cy"].map(status),
        [MessageStatus::Suppressed, MessageStatus::Queued]
    );
    assert!(shop.state(&key("ann")).contact.suppressed.is_empty());
    assert_eq!(shop.news_for(key("ann")), MessageStatus::Suppressed);
}
