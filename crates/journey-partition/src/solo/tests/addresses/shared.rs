//! Customers who share an address: one copy of a broadcast, separate consent, and its status.

use std::sync::Arc;

use journey_customer::kernel::RelayBody;
use journey_customer::messaging::{ConsentReader, ConsentSource};
use journey_types::{MessageStatus, StoredFormat, TimeSpan};

use super::{HOME, KEY, NEWS, Shop, record_key};
use crate::solo::tests::{catalog, key, options};
use crate::solo::{AnsweredEffects, SoloOptions, SoloPartition};

const BROADCAST: &str = "
journey: broadcast/spring
entry: [ { event: spring } ]
policy: { purpose: marketing }
steps: { send: { message: { content: news, channels: [email], await: sent } } }
";

/// Ann and Bob have the same address in different spellings.
fn shop_with(journey: &str) -> Shop {
    let mut shop = shop_of_ann(journey, StoredFormat::NEWEST);
    shop.identify("bob", &HOME.to_uppercase());
    shop
}

fn shop_of_ann(journey: &str, stored_format: StoredFormat) -> Shop {
    let mut catalog = catalog(&format!("{NEWS}---{journey}"));
    Arc::get_mut(&mut catalog).unwrap().stored_format = stored_format;
    let options = SoloOptions {
        catalog,
        ..options(AnsweredEffects::Messages)
    };
    let solo = SoloPartition::in_memory(options).unwrap();
    let mut shop = Shop { solo, n_events: 0 };
    shop.identify("ann", HOME);
    shop
}

impl Shop {
    fn wait(&mut self, span: TimeSpan) {
        self.solo.advance_to(self.solo.now().plus(span)).unwrap();
    }

    /// Sends the broadcast to a customer. Returns the reason if the message is skipped.
    fn broadcast(&mut self, id: &str) -> String {
        self.event(key(id), "spring", &[]);
        let state = self.state(&key(id));
        state
            .contact
            .messages
            .values()
            .next_back()
            .unwrap()
            .reason
            .clone()
    }

    fn n_delivered(&self) -> usize {
        let states = ["ann", "bob"].map(|id| self.state(&key(id)));
        let messages = states.iter().flat_map(|it| it.contact.messages.values());
        messages
            .filter(|it| it.status == MessageStatus::Delivered)
            .count()
    }

    /// The status of `marketing`, which must predict the next message.
    fn consent(&mut self, id: &str) -> (bool, ConsentSource) {
        let (catalog, state) = (catalog(NEWS), self.state(&key(id)));
        let statuses = ConsentReader::new(&catalog, &KEY, &state.key.workspace).statuses(&state);
        let status = statuses
            .iter()
            .find(|it| it.purpose == "marketing")
            .unwrap();
        assert_eq!(status.is_granted, self.is_mailed(id), "{status:?}");
        (status.is_granted, status.source)
    }
}

#[test]
fn a_broadcast_reaches_an_address_once_and_other_journeys_reach_each_customer() {
    let mut shop = shop_with(BROADCAST);
    assert_eq!(shop.broadcast("bob"), "");
    assert_eq!(shop.broadcast("ann"), "duplicate_address");
    assert_eq!(shop.n_delivered(), 1);
    assert!(shop.state(&key("ann")).instances.is_empty());
    assert_eq!(["ann", "bob"].map(|id| shop.is_mailed(id)), [true; 2]);

    // The claim outlasts its sender, and applies to a customer who arrives later.
    shop.ask(&key("bob"), RelayBody::Erase);
    shop.identify("cy", HOME);
    assert_eq!(shop.broadcast("cy"), "duplicate_address");
    shop.identify("dee", "dee@home.example");
    assert_eq!(shop.broadcast("dee"), "");
}

#[test]
fn the_only_holder_of_an_address_sends_without_a_turn_of_its_record() {
    for (format, asks_record) in [(StoredFormat::BASE, true), (StoredFormat::NEWEST, false)] {
        let mut shop = shop_of_ann(BROADCAST, format);
        let before = shop.state(&record_key()).last_sequence;
        assert_eq!(shop.broadcast("ann"), "");
        assert_eq!(
            shop.state(&record_key()).last_sequence > before,
            asks_record
        );
        assert_eq!(shop.broadcast("ann"), "");
    }
}

#[test]
fn the_claim_of_an_only_holder_applies_to_a_customer_who_arrives_later() {
    let departures: [fn(&mut Shop); 3] = [
        |_| {},
        |shop| shop.identify("ann", "ann@work.example"),
        |shop| shop.ask(&key("ann"), RelayBody::Erase),
    ];
    for (idx, depart) in departures.into_iter().enumerate() {
        let mut shop = shop_of_ann(BROADCAST, StoredFormat::NEWEST);
        assert_eq!(shop.broadcast("ann"), "");
        depart(&mut shop);
        shop.identify("bob", HOME);
        assert_eq!(shop.broadcast("bob"), "duplicate_address", "{idx}");
    }
}

#[test]
fn a_customer_without_consent_leaves_the_copy_to_another() {
    let mut shop = shop_with(BROADCAST);
    shop.event(key("ann"), "unsubscribed", &[]);
    shop.wait(TimeSpan::from_secs(1));
    shop.event(
        key("bob"),
        "consent",
        &[("purpose", "marketing"), ("granted", "yes")],
    );
    assert_eq!(
        ["ann", "bob"].map(|id| shop.broadcast(id)),
        ["no_consent", ""]
    );
    assert_eq!(shop.n_delivered(), 1);
}

#[test]
fn each_scheduled_run_reaches_an_address_once_unless_it_is_a_service_message() {
    for (zone, purpose, expected) in [
        ("UTC", "marketing", 2),
        ("customer", "marketing", 2),
        ("UTC", "service", 4),
    ] {
        let journey = format!(
            "
journey: daily
entry: [ {{ schedule: '0 12 * * *', zone: {zone} }} ]
policy: {{ purpose: {purpose} }}
steps: {{ send: {{ message: {{ content: news, channels: [email] }} }} }}"
        );
        let mut shop = shop_with(&journey);
        shop.event(key("bob"), "identify", &[("timezone", "Asia/Tokyo")]);
        shop.wait(TimeSpan::from_days(2));
        assert_eq!(shop.n_delivered(), expected, "{zone} {purpose}");
    }
}

#[test]
fn an_opt_out_from_a_message_covers_only_the_address_of_that_message() {
    let mut shop = Shop::with_family(&["ann", "bob"]);
    let home = *shop
        .state(&key("ann"))
        .addresses
        .book
        .current
        .keys()
        .next()
        .unwrap();
    shop.identify("ann", "cy@work.example");
    shop.event(
        key("ann"),
        "unsubscribed",
        &[("address_id", &home.to_string())],
    );
    shop.identify("cy", "cy@work.example");
    assert_eq!(
        ["ann", "bob", "cy"].map(|id| shop.is_mailed(id)),
        [false, false, true]
    );
}

#[test]
fn a_change_to_the_address_of_another_customer_does_not_pass_an_opt_out_on() {
    let mut shop = Shop::with_family(&["ann"]);
    shop.identify("dan", "dan@work.example");
    shop.identify("dan", HOME);
    shop.event(key("dan"), "unsubscribed", &[]);
    assert_eq!(["ann", "dan"].map(|id| shop.is_mailed(id)), [true, false]);

    // The opt-out stays with Dan, and covers a corrected address that nobody else has.
    shop.identify("dan", "dan@home.example");
    assert!(!shop.is_mailed("dan"));
    shop.event(key("dan"), "unsubscribed", &[]);
    shop.identify("imported", "dan@home.example");
    assert!(!shop.is_mailed("imported"));

    // The application can vouch for the address.
    shop.identify("dan", HOME);
    shop.event(key("dan"), "unsubscribed", &[("address", HOME)]);
    assert!(!shop.is_mailed("ann"));
}

#[test]
fn the_consent_status_is_that_of_a_send_and_names_its_source() {
    let mut shop = Shop::with_family(&["ann", "bob"]);
    assert_eq!(shop.consent("bob"), (true, ConsentSource::Default));
    shop.event(key("ann"), "unsubscribed", &[("channel", "email")]);
    assert_eq!(shop.consent("ann"), (false, ConsentSource::Explicit));
    assert_eq!(shop.consent("bob"), (false, ConsentSource::Address));
    shop.wait(TimeSpan::from_secs(1));
    shop.event(
        key("bob"),
        "consent",
        &[("purpose", "marketing"), ("granted", "yes")],
    );
    assert_eq!(shop.consent("bob"), (true, ConsentSource::Explicit));
    shop.complain("ann");
    assert_eq!(shop.consent("bob"), (false, ConsentSource::Suppression));
}
