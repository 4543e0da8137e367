//! Address records: shared suppressions, erasure, the limit on holders, and the backfill.

mod backfill;
mod shared;

use std::sync::Arc;

use journey_customer::kernel::limits::ADDRESS_HOLDERS_MAX;
use journey_customer::kernel::{CustomerState, RelayBody, RelayMessage};
use journey_customer::messaging::{Address, AddressChange, AddressRequest};
use journey_customer::profile::IngestMode;
use journey_types::{ClusterKey, CustomerEvent, CustomerKey, MessageStatus, Value};

use super::{catalog, key, options, purchase};
use crate::core::Answer;
use crate::solo::{AnsweredEffects, SoloOptions, SoloPartition};

const NEWS: &str = "
policy: house
purposes: { marketing: { default: granted } }
channels: { email: { address: customer.traits.email, suppress_on: [bounced, complained] } }
---
journey: news
entry: [ { event: news } ]
policy: { purpose: marketing }
steps: { tell: { message: { content: news, channels: [email] } } }
---
content: news
variants: [ { channel: email, subject: News, body: News } ]
";
const HOME: &str = "family@home.example";
const KEY: ClusterKey = ClusterKey::new([1; 16]);

struct Shop {
    solo: SoloPartition,
    n_events: usize,
}

fn record_key() -> CustomerKey {
    Address::new(HOME)
        .unwrap()
        .id(&KEY, &key("ann").workspace)
        .record_key()
}

impl Shop {
    fn new(answers: AnsweredEffects) -> Self {
        let options = SoloOptions {
            catalog: catalog(NEWS),
            ..options(answers)
        };
        let solo = SoloPartition::in_memory(options).unwrap();
        Self { solo, n_events: 0 }
    }

    fn with_family(ids: &[&str]) -> Self {
        let mut shop = Self::new(AnsweredEffects::Messages);
        ids.iter().for_each(|id| shop.identify(id, HOME));
        shop
    }

    fn event(&mut self, customer: CustomerKey, name: &str, properties: &[(&str, &str)]) -> Answer {
        self.n_events += 1;
        let properties = properties
            .iter()
            .map(|(name, it)| ((*name).to_owned(), Value::text(*it)));
        let event = CustomerEvent {
            customer,
            name: name.parse().unwrap(),
            properties: properties.collect(),
            ..purchase("any", &self.n_events.to_string(), self.solo.now())
        };
        self.solo.ingest(event, IngestMode::Live).unwrap()
    }

    fn identify(&mut self, id: &str, email: &str) {
        self.event(key(id), "identify", &[("email", email)]);
    }

    fn complain(&mut self, id: &str) {
        self.event(key(id), "message_complained", &[("channel", "email")]);
    }

    fn ask(&mut self, customer: &CustomerKey, body: RelayBody) {
        let command = RelayMessage::request(&customer.customer, body).into();
        self.solo.submit(vec![(customer.clone(), command)]).unwrap();
    }

    /// Sends a keyword from the family's address. `message` identifies the inbound message.
    fn keyword(&mut self, is_opt_out: bool, message: u8) {
        let request = AddressRequest {
            id: Address::new(HOME).unwrap().id(&KEY, &key("ann").workspace),
            workspace: key("ann").workspace,
            address: Some(HOME.to_owned()),
            change: AddressChange::Keyword {
                channel: "email".parse().unwrap(),
                is_opt_out,
                message: journey_types::Fingerprint::from_bytes([message; 16]),
            },
        };
        self.ask(&record_key(), RelayBody::ToAddress(Box::new(request)));
    }

    fn state(&self, customer: &CustomerKey) -> Arc<CustomerState> {
        self.solo.customer(customer).unwrap().unwrap()
    }

    /// The status of a new newsletter.
    fn news_for(&mut self, customer: CustomerKey) -> MessageStatus {
        self.event(customer.clone(), "news", &[]);
        self.state(&customer)
            .contact
            .messages
            .values()
            .next_back()
            .unwrap()
            .status
    }

    fn is_mailed(&mut self, id: &str) -> bool {
        self.news_for(key(id)) == MessageStatus::Delivered
    }
}

#[test]
fn a_suppression_covers_present_and_future_holders_until_it_is_lifted() {
    let mut shop = Shop::with_family(&["ann", "bob"]);
    shop.complain("ann");
    shop.identify("cy", "The Family <FAMILY@home.example>");
    shop.identify("ann", "Family@Home.example");
    assert_eq!(
        ["ann", "bob", "cy"].map(|id| shop.is_mailed(id)),
        [false; 3]
    );
    shop.identify("cy", "cy@home.example");
    assert!(shop.is_mailed("cy"));
    let request = AddressRequest {
        id: Address::new(HOME).unwrap().id(&KEY, &key("ann").workspace),
        workspace: key("ann").workspace,
        address: None,
        change: AddressChange::Lift {
            channel: None,
            reason: None,
        },
    };
    shop.ask(&record_key(), RelayBody::ToAddress(Box::new(request)));
    assert_eq!(["ann", "bob"].map(|id| shop.is_mailed(id)), [true; 2]);
    assert_eq!(shop.solo.replica().lock().n_customers(), 3);
}

#[test]
fn a_suppression_stays_within_its_workspace() {
    let mut shop = Shop::with_family(&["ann"]);
    shop.complain("ann");
    let elsewhere = CustomerKey {
        workspace: "other".parse().unwrap(),
        ..key("ann")
    };
    shop.event(elsewhere.clone(), "identify", &[("email", HOME)]);
    assert_eq!(shop.news_for(elsewhere), MessageStatus::Delivered);
}

#[test]
fn an_opt_out_covers_the_address_until_a_holder_agrees_again() {
    let mut shop = Shop::with_family(&["ann", "bob"]);
    shop.event(key("email:Family@Home.example"), "unsubscribed", &[]);
    assert_eq!(["ann", "bob"].map(|id| shop.is_mailed(id)), [false; 2]);
    shop.solo
        .advance_to(shop.solo.now().plus(journey_types::TimeSpan::from_secs(1)))
        .unwrap();
    shop.event(
        key("bob"),
        "consent",
        &[("purpose", "marketing"), ("granted", "yes")],
    );
    assert_eq!(["ann", "bob"].map(|id| shop.is_mailed(id)), [false, true]);
}

#[test]
fn an_erasure_leaves_the_suppression_as_a_hash() {
    let mut shop = Shop::with_family(&["annabel"]);
    shop.complain("annabel");
    shop.identify("annabel", "annabel@work.example");
    let mut backup = CustomerState::clone(&shop.state(&record_key()));
    shop.ask(&key("annabel"), RelayBody::Erase);
    assert!(shop.state(&key("annabel")).identity.is_pseudonymized);
    let record = shop.state(&record_key());
    let erased = record
        .identity
        .disowned
        .keys()
        .map(|it| (it.clone(), Default::default()));
    backup.redact_copy(&KEY, &erased.collect());
    for copy in [format!("{record:?}"), format!("{backup:?}")] {
        assert!(!copy.contains("annabel") && !copy.contains(HOME), "{copy}");
    }
    shop.identify("bob", HOME);
    assert!(!shop.is_mailed("bob"));
}

#[test]
fn customers_beyond_the_limit_of_holders_look_the_address_up_for_each_message() {
    let ids: Vec<String> = (0..=ADDRESS_HOLDERS_MAX).map(|n| format!("c{n}")).collect();
    let mut shop = Shop::with_family(&ids.iter().map(String::as_str).collect::<Vec<_>>());
    let last = ids.last().unwrap();
    assert_eq!(
        shop.state(&record_key()).addresses.holders.len(),
        ADDRESS_HOLDERS_MAX
    );
    assert!(shop.is_mailed(last));
    shop.complain("c0");
    assert_eq!(
        [last, "c1", "c499"].map(|id| shop.is_mailed(id)),
        [false; 3]
    );
}

#[test]
fn the_workspace_of_address_records_takes_no_events() {
    let answer = Shop::with_family(&["ann"]).event(record_key(), "news", &[]);
    assert!(matches!(answer, Answer::Rejected(it) if it.to_string().contains("is reserved")));
}

#[test]
fn stop_outlasts_everything_except_a_new_start() {
    let mut shop = Shop::with_family(&[]);
    shop.keyword(false, 1);
    shop.keyword(true, 2);
    shop.identify("ann", HOME);
    shop.keyword(false, 1);
    shop.event(key("ann"), "suppression_lifted", &[("channel", "email")]);
    let consent = [("purpose", "marketing"), ("granted", "yes")];
    shop.event(key("ann"), "consent", &consent);
    assert!(!shop.is_mailed("ann"));
    shop.ask(&key("ann"), RelayBody::Erase);
    assert!(!format!("{:?}", shop.state(&record_key())).contains(HOME));
    shop.identify("bob", HOME);
    assert!(!shop.is_mailed("bob"));
    shop.keyword(false, 3);
    shop.keyword(true, 2);
    assert!(shop.is_mailed("bob"));
}

#[test]
fn start_lifts_no_other_suppression() {
    let mut shop = Shop::with_family(&["ann"]);
    shop.keyword(true, 1);
    shop.complain("ann");
    assert_eq!(shop.state(&key("ann")).suppressions().len(), 2);
    shop.keyword(false, 2);
    assert!(!shop.is_mailed("ann"));
    shop.event(key("ann"), "suppression_lifted", &[("channel", "email")]);
    assert!(shop.is_mailed("ann"));
}
