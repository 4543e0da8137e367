//! The message history together with rows, restarts, snapshots, merges, splits and erasures.

use std::sync::Arc;

use journey_customer::kernel::{RelayBody, RelayMessage, TimelineSegment};
use journey_customer::messaging::Messages;
use journey_customer::profile::IngestMode;
use journey_model::Catalog;
use journey_storage::limits::STATE_VALUE_SIZE_BYTES_MAX;
use journey_storage::{Engine, MemoryEngine, Scan, Table};
use journey_types::report::Metric;
use journey_types::{
    CatalogRevision, ClusterKey, CustomerEvent, MessageStatus, PartitionId, StoredFormat, TimeSpan,
    Value,
};

use super::{catalog, key, options, purchase};
use crate::core::Input;
use crate::solo::{AnsweredEffects, SoloOptions, SoloPartition};
use crate::{Replica, ReplicaOptions, SnapshotReceiver, SnapshotSender, partition_tree};

const SHOP: &str = "
identity: house
verified: [shop]
---
policy: house
purposes: { news: { default: granted } }
---
journey: offer
entry: [ { event: offer_due } ]
policy: { purpose: news }
steps: { send: { message: { content: offer, channels: [email] } } }
---
content: offer
variants: [ { channel: email, subject: 'A gift for {{ customer.id }}', body: Choose one. } ]
---
journey: tip
entry: [ { event: tip_due } ]
policy: { purpose: news }
steps: { send: { message: { content: tip, channels: [email] } } }
---
content: tip
variants: [ { channel: email, subject: 'A tip for {{ now }}', body: Try the reports. } ]
";
const OFFERED: &str = r#"---
segment: offered
when: history.last("journeyd.message_sent", 'event.properties.content == "offer"') != null
"#;
/// Enough later messages to fill several segments.
const N_TIPS: usize = 90;
const VISITOR: &str = "anonymous:7";

struct Shop {
    solo: SoloPartition,
    engine: Arc<MemoryEngine>,
    catalog: Arc<Catalog>,
    n_events: usize,
}

fn catalog_with(more: &str, revision: u64, stored_format: StoredFormat) -> Arc<Catalog> {
    Arc::new(Catalog {
        revision: CatalogRevision::new(revision),
        stored_format,
        ..Catalog::clone(&catalog(&format!("{SHOP}{more}")))
    })
}

fn open(engine: &Arc<MemoryEngine>, catalog: &Arc<Catalog>) -> SoloPartition {
    let options = SoloOptions {
        catalog: Arc::clone(catalog),
        ..options(AnsweredEffects::Messages)
    };
    SoloPartition::open(options, engine.clone()).unwrap()
}

impl Shop {
    /// The customer got the offer, and then many tips. The history is only in rows.
    fn after_tips(customer: &str, stored_format: StoredFormat) -> Self {
        let engine = Arc::new(MemoryEngine::new(STATE_VALUE_SIZE_BYTES_MAX));
        let catalog = catalog_with("", 1, stored_format);
        let mut shop = Self {
            solo: open(&engine, &catalog),
            engine,
            catalog,
            n_events: 0,
        };
        shop.send(customer, "identify", &[("email", "ann@home.example")]);
        shop.send(customer, "offer_due", &[]);
        shop.send_tips(customer);
        shop
    }

    fn send(&mut self, customer: &str, name: &str, properties: &[(&str, &str)]) {
        self.n_events += 1;
        let properties = properties.iter();
        let properties = properties.map(|(name, text)| ((*name).to_owned(), Value::text(*text)));
        let event = CustomerEvent {
            name: name.parse().unwrap(),
            properties: properties.collect(),
            ..purchase(customer, &self.n_events.to_string(), self.solo.now())
        };
        self.solo.ingest(event, IngestMode::Live).unwrap();
        self.wait(TimeSpan::from_hours(1));
    }

    fn send_tips(&mut self, customer: &str) {
        (0..N_TIPS).for_each(|_| self.send(customer, "tip_due", &[]));
        self.restart();
    }

    fn wait(&mut self, span: TimeSpan) {
        self.solo.advance_to(self.solo.now().plus(span)).unwrap();
    }

    fn restart(&mut self) {
        let now = self.solo.now();
        self.solo.checkpoint().unwrap();
        self.solo = open(&self.engine, &self.catalog);
        self.solo.advance_to(now).unwrap();
    }

    fn publish(&mut self, more: &str) {
        self.catalog = catalog_with(more, self.catalog.revision.get() + 1, StoredFormat::NEWEST);
        let offered = Input::CatalogOffered(Arc::clone(&self.catalog));
        self.solo.input(offered).unwrap();
        self.send("ann", "seen", &[]);
    }

    fn ask(&mut self, customer: &str, body: RelayBody) {
        let request = RelayMessage::request(&key(customer).customer, body);
        let commands = vec![(key(customer), request.into())];
        self.solo.submit(commands).unwrap();
        self.wait(TimeSpan::from_hours(1));
        self.restart();
    }

    fn messages(&self, customer: &str) -> Messages {
        let now = self.solo.now();
        let found = self.solo.replica().lock().remembered(&key(customer), now);
        let state = found.unwrap().unwrap().state;
        state.all_messages(&self.catalog, now)
    }

    /// The ID of the offer, which is the customer's first message.
    fn offer_id(&self, customer: &str) -> String {
        let generation = self
            .solo
            .customer(&key(customer))
            .unwrap()
            .unwrap()
            .generation;
        let (effect, _) = self.messages(customer).pop_first().unwrap();
        let customer = customer.replace(':', "%3A");
        format!("e1~0000000000000001~1~default~{customer}~{generation}~{effect}~0")
    }

    fn n_conditions_met(&self, customer: &str) -> usize {
        let state = self.solo.customer(&key(customer)).unwrap().unwrap();
        state.conditions.met.len()
    }

    fn n_message_rows(&self) -> usize {
        let tree = self.engine.tree("solo").unwrap();
        let rows = Scan::prefix(tree.as_ref(), &Table::Timeline.key().finish());
        let numbers = rows.map(|row| u64::from_be_bytes(*row.unwrap().0.last_chunk().unwrap()));
        numbers
            .filter(|number| TimelineSegment::is_of_messages(*number))
            .count()
    }
}

#[test]
fn an_old_message_has_its_details_and_counts_a_late_click_and_complaint_once() {
    let mut shop = Shop::after_tips("ann", StoredFormat::NEWEST);
    assert!(shop.n_message_rows() >= 2);
    let id = shop.offer_id("ann");
    let clicked_at = shop.solo.now();
    for _ in 0..2 {
        shop.send("ann", "message_clicked", &[("effect_id", &id)]);
        shop.send_tips("ann");
    }
    shop.send("ann", "message_complained", &[("effect_id", &id)]);
    let mut messages = shop.messages("ann");
    assert_eq!(messages.len(), 1 + 3 * N_TIPS);
    let (_, offer) = messages.pop_first().unwrap();
    let details = offer.details();
    assert_eq!(offer.subject(), "A gift for ann");
    assert_eq!(details.address, "ann@home.example");
    assert_eq!(details.content_version.get(), 1);
    assert_eq!(details.clicked_at, Some(clicked_at));
    assert_ne!(offer.metrics & Metric::Complained.bit(), 0);
}

#[test]
fn new_conditions_and_longer_windows_count_every_earlier_message() {
    let mut shop = Shop::after_tips("ann", StoredFormat::NEWEST);
    shop.publish(OFFERED);
    assert_eq!(shop.n_conditions_met("ann"), 1);
    let frequent = |window| {
        let count = format!("history.count('journeyd.message_sent', '{window}')");
        let n_sent = N_TIPS + 1;
        format!("---\nsegment: frequent_{window}\nwhen: {count} == {n_sent}\n")
    };
    let documents = format!("{OFFERED}{}", frequent("1d"));
    shop.publish(&documents);
    assert_eq!(shop.n_conditions_met("ann"), 1);
    shop.restart();
    shop.publish(&format!("{documents}{}", frequent("30d")));
    assert_eq!(shop.n_conditions_met("ann"), 2);
}

#[test]
fn the_history_moves_in_a_merge_returns_in_a_split_and_ends_with_an_erasure() {
    let mut shop = Shop::after_tips(VISITOR, StoredFormat::NEWEST);
    let id = shop.offer_id(VISITOR);
    shop.send("ann", "identify", &[("email", "ann@work.example")]);
    shop.send_tips("ann");
    let merge = RelayBody::merge(&key("ann").customer, &key(VISITOR).customer);
    shop.ask("ann", merge);
    let sizes = |shop: &Shop| ["ann", VISITOR].map(|id| shop.messages(id).len());
    assert_eq!(sizes(&shop), [1 + 2 * N_TIPS, 0]);
    shop.publish(OFFERED);
    assert_eq!(shop.n_conditions_met("ann"), 1);
    shop.send(VISITOR, "message_opened", &[("effect_id", &id)]);
    shop.send_tips("ann");

    shop.ask(VISITOR, RelayBody::Split);
    assert_eq!(sizes(&shop), [2 * N_TIPS, 1 + N_TIPS]);
    let (_, offer) = shop.messages(VISITOR).pop_first().unwrap();
    assert!(offer.details().opened_at.is_some());

    shop.ask(VISITOR, RelayBody::Erase);
    assert_eq!(sizes(&shop), [2 * N_TIPS, 0]);
    let messages = shop.messages("ann");
    assert!(
        messages
            .values()
            .all(|sent| sent.details().address.is_empty())
    );
    shop.ask("ann", RelayBody::Erase);
    assert_eq!(sizes(&shop), [0, 0]);
}

#[test]
fn messages_and_their_rows_expire_with_reports() {
    let mut shop = Shop::after_tips("ann", StoredFormat::NEWEST);
    let n_rows = shop.n_message_rows();
    shop.wait(TimeSpan::from_days(401));
    shop.send_tips("ann");
    assert_eq!(shop.messages("ann").len(), N_TIPS);
    assert!(shop.n_message_rows() <= n_rows + 1);
}

#[test]
fn stored_format_5_has_no_history_and_no_details() {
    let shop = Shop::after_tips("ann", StoredFormat::BASE);
    let state = shop.solo.customer(&key("ann")).unwrap().unwrap();
    assert_eq!((&state.contact.history, shop.n_message_rows()), (&None, 0));
    assert!(
        state
            .contact
            .messages
            .values()
            .all(|sent| sent.details.is_none())
    );
}

#[test]
fn a_snapshot_has_the_history_and_a_recount_keeps_its_statuses() {
    let shop = Shop::after_tips("ann", StoredFormat::NEWEST);
    let (before, now) = (shop.messages("ann"), shop.solo.now());
    let engine = Arc::new(MemoryEngine::new(STATE_VALUE_SIZE_BYTES_MAX));
    let options = || ReplicaOptions {
        partition: PartitionId::new(0),
        cluster_key: ClusterKey::new([1; 16]),
        engine: engine.clone(),
        tree: partition_tree(engine.as_ref(), PartitionId::new(0)).unwrap(),
        row_size_bytes_max: STATE_VALUE_SIZE_BYTES_MAX,
        customers_size_bytes_max: 1 << 20,
    };
    let mut receiver = SnapshotReceiver::open(options()).unwrap();
    receiver.recount_messages();
    let mut sender = SnapshotSender::open(shop.solo.replica()).unwrap();
    while let Some(chunk) = sender.next_chunk().unwrap() {
        receiver.take(&chunk).unwrap();
    }
    receiver.install().unwrap();
    let mut replica = Replica::open(options()).unwrap();
    let ann = replica.remembered(&key("ann"), now).unwrap().unwrap();
    assert_eq!(ann.state.all_messages(&shop.catalog, now), before);
    let mut statuses = replica
        .counts()
        .values()
        .flat_map(|counts| counts.statuses.keys());
    assert!(statuses.all(|key| key.status != MessageStatus::Withdrawn));
}
