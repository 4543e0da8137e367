//! An order counts once, and belongs to one message, whatever the order in which its events arrive.

use journey_customer::kernel::{RelayBody, RelayMessage};
use journey_types::TimeSpan;
use journey_types::report::{Dimension, Interval, Metric};

use super::key;
use super::reports::Shop;

const JOURNEYS: &str = "
identity: house
verified: [shop]
---
policy: house
purposes: { news: { default: granted } }
---
journey: first
entry: [ { event: visited } ]
policy: { purpose: news }
goals: [ { id: bought, event: bought, value: event.properties.total } ]
steps: { mail: { message: { content: deal, channels: [email] } } }
---
journey: second
entry: [ { event: visited } ]
policy: { purpose: news }
goals: [ { id: bought, event: bought, value: event.properties.total } ]
steps:
  rest: { delay: 2h, next: mail }
  mail: { message: { content: deal, channels: [email] } }
---
journey: cart
entry: [ { event: added } ]
key: event.properties.sku
policy: { purpose: news }
goals: [ { id: bought, event: bought, value: event.properties.total, exit: true } ]
exit: [ { event: emptied } ]
steps:
  rest: { delay: 5h, next: mail }
  mail: { message: { content: deal, channels: [email] } }
---
content: deal
variants: [ { channel: email, subject: Deal, body: Deal } ]
";

impl Shop {
    /// Ann has got the message of `first` at hour 0, and that of `second` at hour 2. It is hour 3.
    fn after_two_messages(policy: &str) -> Self {
        let mut shop = Self::of(&format!("{JOURNEYS}---\npolicy: revenue\n{policy}"));
        shop.send("ann", "identify", &[("email", "ann@home.example")]);
        shop.send("ann", "visited", &[]);
        shop.go_to_hour(3);
        shop
    }

    fn send_late(&mut self, name: &str, properties: &[(&str, &str)], minutes: i64) {
        let mut event = self.event("ann", name, properties);
        event.occurred_at = event.occurred_at.minus(TimeSpan::from_secs(minutes * 60));
        self.ingest_twice(event);
    }

    /// The attributed revenue by journey and rule.
    fn earned(&self) -> Vec<String> {
        let of_journey = |journey: &str| {
            let lines = self.totals(journey, &[Metric::AttributedRevenue], &[Dimension::Reason]);
            Vec::from_iter(
                lines
                    .iter()
                    .map(|line| line.replace("attributed_revenue", journey)),
            )
        };
        ["first", "second", "cart"].map(of_journey).concat()
    }

    fn all_orders(&self) -> Vec<String> {
        self.totals("*", &[Metric::Orders, Metric::TotalRevenue], &[])
    }
}

#[test]
fn an_order_reaches_a_goal_once_however_many_instances_are_open() {
    let mut shop = Shop::after_two_messages("");
    for sku in ["a", "b", "c"] {
        shop.send("ann", "added", &[("sku", sku)]);
    }
    shop.send("ann", "bought", &[("total", "100")]);
    shop.go_to_hour(20);
    shop.send("ann", "bought", &[("total", "7")]);
    let metrics = [
        Metric::Entered,
        Metric::Sent,
        Metric::Goals,
        Metric::Revenue,
    ];
    assert_eq!(
        shop.totals("cart", &metrics, &[]),
        ["entered 3", "goals 1", "revenue 100"]
    );
    assert_eq!(shop.all_orders(), ["orders 2", "total_revenue 107"]);
    assert_eq!(shop.earned(), ["second sent 107"]);
}

#[test]
fn a_click_beats_an_open_and_an_open_beats_a_later_message() {
    let mut shop = Shop::after_two_messages("");
    shop.send("ann", "bought", &[("total", "1")]);
    for (hour, name, position, total) in [
        (4, "message_machine_opened", 0, "2"),
        (6, "message_opened", 0, "10"),
        (8, "message_clicked", 1, "100"),
        (10, "message_opened", 0, "200"),
        (12, "message_clicked", 0, "1000"),
    ] {
        shop.go_to_hour(hour);
        let reaction = shop.reaction("ann", name, position);
        shop.ingest_twice(reaction);
        shop.go_to_hour(hour + 1);
        shop.send("ann", "bought", &[("total", total)]);
    }
    let expected = [
        "first click 1000",
        "first open 10",
        "second click 300",
        "second sent 3",
    ];
    assert_eq!(shop.earned(), expected);
}

#[test]
fn a_policy_changes_the_windows() {
    for (policy, expected) in [
        ("", &["first click 5"][..]),
        ("attribution: { click: 1h }", &["second sent 5"]),
        ("attribution: { click: 0s, sent: 2h }", &[]),
        ("attribution: { except: [news] }", &[]),
    ] {
        let mut shop = Shop::after_two_messages(policy);
        shop.react("ann", "message_clicked");
        shop.go_to_hour(5);
        shop.send("ann", "bought", &[("total", "5")]);
        assert_eq!(shop.earned(), expected, "{policy}");
        assert_eq!(shop.all_orders(), ["orders 1", "total_revenue 5"]);
    }
}

#[test]
fn a_click_that_arrives_late_takes_the_order_and_its_refund() {
    let mut shop = Shop::after_two_messages("");
    let click = shop.reaction("ann", "message_clicked", 0);
    shop.go_to_hour(4);
    shop.send("ann", "bought", &[("total", "50")]);
    shop.go_to_hour(5);
    shop.send("ann", "bought", &[("total", "-20")]);
    assert_eq!(shop.earned(), ["second sent 30"]);
    // A click after the order has not caused it.
    shop.react("ann", "message_clicked");
    assert_eq!(shop.earned(), ["second sent 30"]);
    shop.ingest_twice(click);
    assert_eq!(shop.earned(), ["first click 30"]);
    assert_eq!(
        shop.totals("second", &[Metric::AttributedOrders], &[]),
        [""; 0]
    );
}

#[test]
fn a_refund_subtracts_from_its_order_and_currencies_stay_apart() {
    let policy = "currency: EUR\npurchases: { event: bought, value: total, refund: returned }";
    let mut shop = Shop::after_two_messages(policy);
    let in_dollars = [("order_id", "1"), ("total", "40"), ("currency", "usd")];
    shop.send("ann", "bought", &in_dollars);
    // A second system reports the same order.
    shop.send("ann", "bought", &in_dollars);
    shop.go_to_hour(60);
    shop.send("ann", "bought", &[("order_id", "2"), ("total", "25")]);
    shop.send("ann", "returned", &[("order_id", "1"), ("total", "15")]);
    let expected = ["orders 2", "total_revenue EUR 25", "total_revenue USD 25"];
    assert_eq!(shop.all_orders(), expected);
    assert_eq!(shop.earned(), ["second sent USD 25"]);
}

#[test]
fn refunds_take_at_most_their_order_and_have_its_currency() {
    let mut shop = Shop::after_two_messages("currency: EUR");
    shop.send(
        "ann",
        "bought",
        &[("order_id", "1"), ("total", "40"), ("currency", "USD")],
    );
    shop.send("ann", "added", &[("sku", "a")]);
    for _ in 0..3 {
        shop.send("ann", "bought", &[("order_id", "1"), ("total", "-25")]);
    }
    assert_eq!(shop.all_orders(), ["orders 1"]);
    assert_eq!(
        shop.totals("cart", &[Metric::Revenue], &[]),
        ["revenue USD -25"]
    );
}

#[test]
fn a_merge_attributes_a_guest_order_and_a_split_does_not_count_it_again() {
    let mut shop = Shop::after_two_messages("");
    shop.send("anonymous:1", "bought", &[("total", "9")]);
    assert_eq!(shop.earned(), [""; 0]);
    shop.send("ann", "identify", &[("anonymous_id", "1")]);
    assert_eq!(shop.earned(), ["second sent 9"]);

    let guest = key("anonymous:1");
    let split = RelayMessage::request(&guest.customer, RelayBody::Split);
    shop.solo
        .submit(vec![(guest.clone(), split.into())])
        .unwrap();
    let state = shop.solo.customer(&guest).unwrap().unwrap();
    assert_eq!(state.contact.orders.len(), 1);
    assert_eq!(shop.all_orders(), ["orders 1", "total_revenue 9"]);
    assert_eq!(shop.earned(), ["second sent 9"]);
}

#[test]
fn events_count_in_the_order_in_which_they_occurred() {
    let metrics = [Metric::Exited, Metric::Sent, Metric::Goals];
    for (name, outcome) in [("bought", "goals 1"), ("emptied", "exited 1")] {
        let mut shop = Shop::after_two_messages("");
        shop.send("ann", name, &[("total", "100")]);
        shop.send_late("added", &[("sku", "a")], 1);
        shop.go_to_hour(20);
        assert_eq!(
            shop.totals("cart", &metrics, &[]),
            [outcome],
            "{name} arrives first"
        );

        let mut shop = Shop::after_two_messages("");
        shop.send("ann", "added", &[("sku", "a")]);
        shop.send_late(name, &[("total", "100")], 1);
        shop.go_to_hour(20);
        assert_eq!(
            shop.totals("cart", &metrics, &[]),
            ["sent 1"],
            "{name} occurs first"
        );
    }
}

#[test]
fn late_triggers_do_not_count_an_order_again() {
    let mut shop = Shop::after_two_messages("");
    shop.send_late("added", &[("sku", "a")], 3);
    shop.send("ann", "bought", &[("total", "100")]);
    shop.send_late("added", &[("sku", "b")], 2);
    shop.go_to_hour(20);
    let metrics = [
        Metric::Entered,
        Metric::Sent,
        Metric::Goals,
        Metric::Revenue,
    ];
    assert_eq!(
        shop.totals("cart", &metrics, &[]),
        ["entered 2", "goals 1", "revenue 100"]
    );
}

#[test]
fn a_window_since_the_message_excludes_earlier_and_later_orders() {
    let documents = JOURNEYS.replace("total, exit: true }", "total, within: 2h, since: message }");
    for (hour, expected) in [(1, &[][..]), (6, &["goals 1"]), (8, &[])] {
        let mut shop = Shop::of(&documents);
        shop.send("ann", "identify", &[("email", "ann@home.example")]);
        shop.send("ann", "added", &[("sku", "a")]);
        shop.go_to_hour(hour);
        shop.send("ann", "bought", &[("total", "3")]);
        assert_eq!(
            shop.totals("cart", &[Metric::Goals], &[]),
            expected,
            "hour {hour}"
        );
    }
}

#[test]
fn a_repeated_order_reaches_no_goal_of_a_later_instance() {
    let mut shop = Shop::after_two_messages("");
    let order = [("order_id", "1"), ("total", "40")];
    shop.send("ann", "bought", &order);
    shop.go_to_hour(4);
    shop.send("ann", "added", &[("sku", "a")]);
    shop.send("ann", "bought", &order);
    shop.go_to_hour(10);
    let metrics = [Metric::Sent, Metric::Goals];
    assert_eq!(shop.totals("cart", &metrics, &[]), ["sent 1"]);
    shop.send("ann", "added", &[("sku", "b")]);
    shop.send("ann", "bought", &[("order_id", "2"), ("total", "40")]);
    assert_eq!(shop.totals("cart", &metrics, &[]), ["sent 1", "goals 1"]);
}

#[test]
fn orders_with_an_invalid_amount_or_currency_stay_apart() {
    let policy = "currency: EUR\npurchases: { event: bought, value: total }";
    let mut shop = Shop::after_two_messages(policy);
    for (total, currency) in [("12,50", "EUR"), ("3", "$"), ("5", " "), ("7", "USD")] {
        shop.send("ann", "bought", &[("total", total), ("currency", currency)]);
    }
    let metrics = [Metric::Orders, Metric::TotalRevenue];
    let expected = [
        "orders 3",
        "orders no_amount 1",
        "total_revenue EUR 5",
        "total_revenue USD 7",
        "total_revenue XXX 3",
    ];
    assert_eq!(shop.totals("*", &metrics, &[Dimension::Reason]), expected);

    let mut query = shop.query(Interval::Total, "");
    query.filter.insert(Dimension::Currency, "USD".to_owned());
    let report = shop.solo.report(&"second".parse().unwrap(), &query);
    assert_eq!(report.unwrap().total(Metric::AttributedOrders), 1);
}

#[test]
fn an_erasure_keeps_the_totals_and_leaves_no_message_for_a_later_order() {
    let mut shop = Shop::after_two_messages("");
    shop.send("ann", "bought", &[("total", "9")]);
    let ann = key("ann");
    let erase = RelayMessage::request(&ann.customer, RelayBody::Erase);
    shop.solo.submit(vec![(ann.clone(), erase.into())]).unwrap();
    let state = shop.solo.customer(&ann).unwrap();
    assert!(state.is_none_or(|state| state.contact.orders.is_empty()));
    shop.go_to_hour(4);
    shop.send("ann", "bought", &[("total", "5")]);
    assert_eq!(shop.earned(), ["second sent 9"]);
}
