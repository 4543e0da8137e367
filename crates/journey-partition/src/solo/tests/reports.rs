//! The series and the funnel of journeys that run in virtual time.

use std::sync::Arc;

use journey_customer::kernel::Fact;
use journey_customer::profile::IngestMode;
use journey_customer::reporting::{SeriesDay, SeriesUpdate};
use journey_model::Catalog;
use journey_types::report::{
    Dimension, Funnel, Interval, Metric, Report, ReportQuery, ReportRange,
};
use journey_types::{CustomerEvent, JourneyId, StoredFormat, TimeSpan, Value, WorkspaceId};
use parking_lot::Mutex;

use super::{catalog, key, options, purchase, start};
use crate::solo::{AnsweredEffects, SoloOptions, SoloPartition};

const SHOP: &str = "
identity: house
verified: [shop]
---
policy: house
purposes: { news: { default: granted } }
---
journey: offer
entry: [ { event: visited } ]
policy: { purpose: news }
goals: [ { id: bought, event: bought, value: event.properties.total, exit: true } ]
exit: [ { event: moved, reason: moved } ]
steps:
  test: { experiment: { arms: { a: { weight: 1, next: mail }, b: { weight: 1, next: mail } } } }
  mail: { message: { content: deal, channels: [email] }, next: rest }
  rest: { delay: 3d }
---
content: deal
variants: [ { channel: email, subject: Deal, body: Deal } ]
";

pub(super) struct Shop {
    pub(super) solo: SoloPartition,
    n_events: usize,
}

impl Shop {
    fn new() -> Self {
        Self::of(SHOP)
    }

    pub(super) fn of(documents: &str) -> Self {
        let options = SoloOptions {
            catalog: Arc::new(Catalog {
                stored_format: StoredFormat::NEWEST,
                ..Catalog::clone(&catalog(documents))
            }),
            ..options(AnsweredEffects::Messages)
        };
        let solo = SoloPartition::in_memory(options).unwrap();
        Self { solo, n_events: 0 }
    }

    pub(super) fn event(
        &mut self,
        customer: &str,
        name: &str,
        properties: &[(&str, &str)],
    ) -> CustomerEvent {
        self.n_events += 1;
        let properties = properties.iter();
        let properties = properties.map(|(name, it)| ((*name).to_owned(), Value::text(*it)));
        CustomerEvent {
            name: name.parse().unwrap(),
            properties: properties.collect(),
            ..purchase(customer, &self.n_events.to_string(), self.solo.now())
        }
    }

    pub(super) fn ingest_twice(&mut self, event: CustomerEvent) {
        self.solo.ingest(event.clone(), IngestMode::Live).unwrap();
        self.solo.ingest(event, IngestMode::Live).unwrap();
    }

    pub(super) fn send(&mut self, customer: &str, name: &str, properties: &[(&str, &str)]) {
        let event = self.event(customer, name, properties);
        self.ingest_twice(event);
    }

    fn enter(&mut self, customer: &str) {
        let email = format!("{}@home.example", self.n_events);
        self.send(customer, "identify", &[("email", &email)]);
        self.send(customer, "visited", &[]);
    }

    /// Sends an event that names the customer's first message.
    pub(super) fn react(&mut self, customer: &str, name: &str) {
        let event = self.reaction(customer, name, 0);
        self.ingest_twice(event);
    }

    /// An event that names the customer's message at this position.
    pub(super) fn reaction(
        &mut self,
        customer: &str,
        name: &str,
        position: usize,
    ) -> CustomerEvent {
        let state = self.solo.customer(&key(customer)).unwrap().unwrap();
        let effect = state.contact.messages.keys().nth(position).unwrap();
        let generation = state.generation;
        let id = format!("e1~0000000000000001~1~default~{customer}~{generation}~{effect}~0");
        let properties = [("effect_id", id.as_str()), ("url", "https://shop.example")];
        self.event(customer, name, &properties)
    }

    pub(super) fn go_to_hour(&mut self, hour: i64) {
        let instant = start().plus(TimeSpan::from_hours(hour));
        self.solo.advance_to(instant).unwrap();
    }

    /// The query for the first four days.
    pub(super) fn query(&self, interval: Interval, zone: &str) -> ReportQuery {
        let range = ReportRange {
            from: "1997-01-01".to_owned(),
            to: "1997-01-04".to_owned(),
            time_zone: zone.to_owned(),
        };
        ReportQuery::new(range.buckets(interval, self.solo.now()).unwrap())
    }

    fn report(&self, query: &ReportQuery) -> Report {
        self.solo.report(&"offer".parse().unwrap(), query).unwrap()
    }

    /// The totals of a journey that are not 0, one line each. `*` stands for the workspace's totals.
    pub(super) fn totals(
        &self,
        journey: &str,
        metrics: &[Metric],
        by: &[Dimension],
    ) -> Vec<String> {
        let mut query = self.query(Interval::Total, "");
        query.metrics.extend(metrics);
        query.group_by.extend(by);
        let id = match journey {
            "*" => JourneyId::of_workspace_totals(&WorkspaceId::default_workspace(), None),
            id => id.parse().unwrap(),
        };
        let series = self.solo.report(&id, &query).unwrap().series.into_iter();
        let lines = series
            .filter(|(_, values)| values[0] != 0)
            .map(|(key, values)| {
                let unit = if key.metric.is_amount() { 1_000_000 } else { 1 };
                let words = [key.metric.to_string()]
                    .into_iter()
                    .chain(key.labels.into_values());
                let words = words.chain([(values[0] / unit).to_string()]);
                Vec::from_iter(words).join(" ")
            });
        lines.collect()
    }

    /// One line for each daily series.
    fn lines(&self, metrics: &[Metric], group_by: &[Dimension], zone: &str) -> Vec<String> {
        let mut query = self.query(Interval::Day, zone);
        query.metrics.extend(metrics);
        query.group_by.extend(group_by);
        let series = self.report(&query).series.into_iter();
        let lines = series.map(|(key, values)| {
            let labels: Vec<_> = key.labels.into_values().collect();
            format!("{} {} {values:?}", key.metric, labels.join("/"))
        });
        lines.collect()
    }
}

/// Ann buys on the second day, Bob exits on the second day, and Cy completes on the fourth. Cy's
/// timer fires 1 ms after it is due.
fn busy_shop() -> Shop {
    let mut shop = Shop::new();
    for customer in ["ann", "bob", "cy"] {
        shop.enter(customer);
    }
    shop.go_to_hour(47);
    for name in ["message_opened", "message_opened", "message_clicked"] {
        shop.react("ann", name);
    }
    shop.react("bob", "message_machine_opened");
    shop.react("bob", "unsubscribed");
    shop.react("cy", "message_bounced");
    shop.send("bob", "moved", &[]);
    let order = shop.event("ann", "bought", &[("total", "19.99")]);
    shop.go_to_hour(50);
    shop.ingest_twice(order);
    shop.go_to_hour(24 * 500);
    shop
}

#[test]
fn each_metric_counts_once_on_its_day() {
    let shop = busy_shop();
    let by_labels = [Dimension::Message, Dimension::Channel, Dimension::Reason];
    let expected = [
        "entered  [3, 0, 0, 0]",
        "completed  [0, 0, 1, 1]",
        "exited moved [0, 1, 0, 0]",
        "step_entered  [9, 0, 0, 0]",
        "step_completed  [6, 0, 0, 1]",
        "step_time_ms  [0, 0, 0, 259200001]",
        "queued deal/email [3, 0, 0, 0]",
        "dispatched deal/email [3, 0, 0, 0]",
        "sent deal/email [3, 0, 0, 0]",
        "delivered deal/email [3, 0, 0, 0]",
        "bounced deal/email [0, 1, 0, 0]",
        "opened deal/email [0, 1, 0, 0]",
        "clicked deal/email [0, 1, 0, 0]",
        "unsubscribed deal/email [0, 1, 0, 0]",
        "goals  [0, 1, 0, 0]",
        "revenue  [0, 19990000, 0, 0]",
        "link_clicked deal/email [0, 1, 0, 0]",
        "machine_opened deal/email [0, 1, 0, 0]",
        "attributed_orders deal/email/click [0, 1, 0, 0]",
        "attributed_revenue deal/email/click [0, 19990000, 0, 0]",
    ];
    assert_eq!(shop.lines(&[], &by_labels, ""), expected);
    shop.solo.checkpoint().unwrap();
    assert_eq!(shop.lines(&[], &by_labels, ""), expected);
    assert_eq!(
        shop.lines(&[Metric::Opened], &[Dimension::Step], "Europe/Berlin"),
        ["opened mail [0, 0, 1, 0]"]
    );
}

#[test]
fn the_arms_of_an_experiment_add_up_to_the_journey() {
    let shop = busy_shop();
    let mut query = shop.query(Interval::Total, "");
    let whole = shop.report(&query);
    let arms = ["a", "b"].map(|arm| {
        query.filter.insert(Dimension::Arm, arm.to_owned());
        shop.report(&query)
    });
    let of_steps = [
        Metric::StepEntered,
        Metric::StepCompleted,
        Metric::StepTimeMs,
    ];
    for metric in Metric::ALL.iter().filter(|it| !of_steps.contains(it)) {
        let sum: i128 = arms.iter().map(|it| it.total(*metric)).sum();
        assert_eq!(sum, whole.total(*metric), "{metric}");
    }
    let mut keys = arms.iter().flat_map(|it| it.series.keys());
    assert!(keys.all(|it| it.label(Dimension::Experiment) == "test"));
}

#[test]
fn the_funnel_shows_how_instances_left_each_step() {
    let shop = busy_shop();
    let query = Funnel::query(shop.query(Interval::Total, "").buckets);
    let funnel = Funnel::of(&shop.report(&query), ["test", "mail", "rest"], &|_| false);
    let steps = funnel.steps.iter();
    let steps = steps.map(|it| [it.entered, it.completed, it.converted, it.exited]);
    assert_eq!(
        Vec::from_iter(steps),
        [[3, 3, 0, 0], [3, 3, 0, 0], [3, 1, 1, 1]]
    );
    assert_eq!(
        funnel.steps[2].mean_time,
        Some(TimeSpan::from_ms(259_200_001))
    );
}

#[test]
fn a_goal_dated_in_the_future_counts_at_its_arrival() {
    let mut shop = Shop::new();
    shop.enter("ann");
    shop.go_to_hour(23);
    let mut refund = shop.event("ann", "bought", &[("total", "-0.10")]);
    refund.occurred_at = start().plus(TimeSpan::from_hours(25));
    shop.ingest_twice(refund);
    assert_eq!(
        shop.lines(&[Metric::Revenue], &[Dimension::Goal], ""),
        ["revenue bought [-100000, 0, 0, 0]"]
    );
}

#[test]
fn complaints_links_and_early_goals_are_counted() {
    let expected = [
        "complained  [1, 0, 0, 0]",
        "link_clicked (other) [1, 0, 0, 0]",
        "revenue_before_message  [5000000, 0, 0, 0]",
    ];
    let mut shop = Shop::new();
    shop.enter("ann");
    shop.react("ann", "message_complained");
    shop.react("ann", "message_clicked");
    shop.send("ann", "bought", &[("total", "20")]);
    // Bob has not consented, so his message is skipped.
    shop.send("bob", "unsubscribed", &[]);
    shop.enter("bob");
    shop.send("bob", "bought", &[("total", "5")]);
    let metrics = [
        Metric::Complained,
        Metric::LinkClicked,
        Metric::RevenueBeforeMessage,
    ];
    assert_eq!(shop.lines(&metrics, &[Dimension::Link], ""), expected);
}

#[test]
fn a_merge_is_neither_an_entry_nor_an_exit() {
    let mut shop = Shop::new();
    shop.enter("ann");
    shop.enter("anonymous:1");
    shop.go_to_hour(30);
    shop.send("ann", "identify", &[("anonymous_id", "1")]);
    let replica = shop.solo.replica().lock();
    let n_merged = replica
        .counts()
        .values()
        .filter_map(|it| it.exited.get("merged"));
    assert_eq!(n_merged.sum::<u64>(), 1);
    drop(replica);
    let metrics = [Metric::Entered, Metric::Exited, Metric::StepEntered];
    let expected = ["entered  [2, 0, 0, 0]", "step_entered  [6, 0, 0, 0]"];
    assert_eq!(shop.lines(&metrics, &[], ""), expected);
}

fn facts() -> Vec<Fact> {
    let mut shop = Shop::new();
    let facts = Arc::new(Mutex::new(Vec::new()));
    let log = Arc::clone(&facts);
    shop.solo
        .observe(Box::new(move |_, fact| log.lock().push(fact.clone())));
    shop.enter("ann");
    shop.enter("bob");
    shop.send("bob", "bought", &[("total", "5")]);
    shop.go_to_hour(100);
    std::mem::take(&mut *facts.lock())
}

#[test]
fn facts_have_the_fields_for_reports() {
    let printed = format!("{:?}", facts());
    for field in ["arms: [ArmRef", "stayed: TimeSpan(259200001)"] {
        assert!(printed.contains(field), "{field}");
    }
}

#[test]
fn counting_in_an_existing_series_allocates_nothing() {
    let facts = facts();
    let mut day = SeriesDay::default();
    let mut count = || {
        for update in facts.iter().filter_map(SeriesUpdate::of) {
            update.add_to(&mut day);
        }
    };
    assert!(allocation_counter::measure(&mut count).count_total > 0);
    assert_eq!(allocation_counter::measure(&mut count).count_total, 0);
}
