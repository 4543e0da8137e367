//! The growth of the email list, and the results by mailbox provider.

use journey_types::report::{Dimension, Metric};

use super::reports::Shop;

const NEWSLETTER: &str = "
identity: house
verified: [shop]
---
policy: house
purposes: { news: { default: denied } }
channels: { email: { suppress_on: [bounced, complained] } }
---
journey: hello
entry: [ { event: visited } ]
policy: { purpose: news }
steps: { mail: { message: { content: hello, channels: [email] } } }
---
content: hello
variants: [ { channel: email, subject: Hello, body: Hello } ]
";

impl Shop {
    fn subscribe(&mut self, customer: &str, email: &str) {
        self.send(customer, "identify", &[("email", email)]);
        let mut consent = self.event(customer, "consent", &[("purpose", "news")]);
        consent
            .properties
            .insert("granted".to_owned(), journey_types::Value::Bool(true));
        self.ingest_twice(consent);
        self.send(customer, "visited", &[]);
    }

    fn list_changes(&self) -> Vec<String> {
        let metrics = [Metric::SubscribersGained, Metric::SubscribersLost];
        self.totals("*", &metrics, &[Dimension::Reason])
    }
}

#[test]
fn each_subscriber_leaves_once_and_for_one_reason() {
    let mut shop = Shop::of(NEWSLETTER);
    shop.send("eve", "identify", &[("email", "eve@gmail.com")]);
    shop.subscribe("ann", "ann@GMail.com");
    shop.subscribe("bob", "bob@hotmail.co.uk");
    shop.subscribe("cy", "cy@outlook.com");
    shop.subscribe("dan", "dan@live.shop.example");
    assert_eq!(shop.list_changes(), ["subscribers_gained 4"]);

    shop.react("ann", "unsubscribed");
    shop.react("ann", "message_complained");
    shop.react("bob", "message_bounced");
    shop.react("cy", "message_complained");
    let expected = [
        "subscribers_gained 4",
        "subscribers_lost bounced 1",
        "subscribers_lost complained 1",
        "subscribers_lost unsubscribed 1",
    ];
    assert_eq!(shop.list_changes(), expected);
    let expected = [
        "sent Gmail 1",
        "sent Microsoft 2",
        "sent Other 1",
        "bounced Microsoft 1",
        "complained Gmail 1",
        "complained Microsoft 1",
    ];
    assert_eq!(
        shop.totals("hello", &Metric::OF_PROVIDERS, &[Dimension::Provider]),
        expected
    );
}

#[test]
fn a_merge_of_two_subscribers_leaves_one() {
    let mut shop = Shop::of(NEWSLETTER);
    shop.subscribe("ann", "ann@home.example");
    shop.subscribe("anonymous:1", "ann@work.example");
    shop.send("ann", "identify", &[("anonymous_id", "1")]);
    assert_eq!(
        shop.list_changes(),
        ["subscribers_gained 2", "subscribers_lost merged 1"]
    );
}

#[test]
fn a_click_counts_as_an_open_and_a_machine_open_does_not() {
    let mut shop = Shop::of(NEWSLETTER);
    shop.subscribe("ann", "ann@home.example");
    shop.subscribe("bob", "bob@home.example");
    shop.react("ann", "message_clicked");
    shop.react("ann", "message_opened");
    shop.react("bob", "message_machine_opened");
    let metrics = [Metric::Opened, Metric::Clicked, Metric::MachineOpened];
    assert_eq!(
        shop.totals("hello", &metrics, &[]),
        ["opened 1", "clicked 1", "machine_opened 1"]
    );
}
