//! Reports against a ledger of orders: on a node, in a simulation, after a failover and after a
//! restore.

use std::collections::BTreeMap;
use std::fmt::Write as _;

use jiff::{SignedDuration, Timestamp};
use journey_client::wire::event_result::Status;
use journey_client::{Client, WorkerMessage, timestamp_to_wire, wire};
use journey_types::report::Metric;
use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};
use serde_json::json;
use tests::{ClusterProcess, Ctl, NodeProcess, http_get, test_seed, wait_until};

use crate::backup::{restore, with_key};
use crate::cluster_world::client_of;
use crate::world::{World, event, publish};

/// Each order converts the waiting instance and starts the next one.
const ORDERS: &str = "\
journey: orders
entry: [ { event: signed_up }, { event: ordered } ]
goals: [ { id: order, event: ordered, value: event.properties.total, exit: true } ]
steps:
  wait: { delay: 100d }
";
const N_CUSTOMERS: u64 = 60;
const N_DAYS: i64 = 20;
const ZONE: &str = "America/New_York";
const DAILY: [&str; 6] = ["--by", "goal", "--time-zone", ZONE, "--csv", "--from=30d"];

struct Order {
    customer: u64,
    at: Timestamp,
    /// Negative for a refund.
    cents: i64,
}

fn money(cents: i64) -> String {
    let sign = if cents < 0 { "-" } else { "" };
    format!("{sign}{}.{:02}", cents.abs() / 100, cents.abs() % 100)
}

fn random_orders(n_orders: usize) -> Vec<Order> {
    let (mut chance, now) = (StdRng::seed_from_u64(test_seed()), Timestamp::now());
    let order = |_| Order {
        customer: chance.random_range(0..N_CUSTOMERS),
        at: now - SignedDuration::from_mins(chance.random_range(60..N_DAYS * 24 * 60)),
        cents: chance.random_range(-2_000..20_000),
    };
    (0..n_orders).map(order).collect()
}

/// The expected CSV, calculated in whole cents.
fn ledger(orders: &[Order]) -> String {
    let mut days: BTreeMap<_, (u64, i64)> = BTreeMap::new();
    for order in orders {
        let day = days.entry(order.at.in_tz(ZONE).unwrap().date());
        let (n_orders, cents) = day.or_default();
        *n_orders += 1;
        *cents += order.cents;
    }
    let mut csv = "time,goal,goals,revenue\n".to_owned();
    for (day, (n_orders, cents)) in days {
        writeln!(csv, "{day},order,{n_orders},{}", money(cents)).unwrap();
    }
    csv
}

fn dated(event: wire::CustomerEvent, at: Timestamp) -> wire::CustomerEvent {
    let at = journey_types::Timestamp::from_unix_ms(at.as_millisecond());
    wire::CustomerEvent {
        occurred_at: Some(timestamp_to_wire(at)),
        ..event
    }
}

fn sign_ups() -> Vec<wire::CustomerEvent> {
    let at = Timestamp::now() - SignedDuration::from_hours((N_DAYS + 1) * 24);
    let sign_up = |n| dated(event(&format!("c{n}"), "first", "signed_up"), at);
    (0..N_CUSTOMERS).map(sign_up).collect()
}

/// Every second total is a text instead of a number.
fn events_of(orders: &[Order]) -> Vec<wire::CustomerEvent> {
    let events = orders.iter().enumerate().map(|(idx, order)| {
        let quote = if idx % 2 == 0 { "\"" } else { "" };
        let ordered = wire::CustomerEvent {
            properties_json: format!(r#"{{"total":{quote}{}{quote}}}"#, money(order.cents)),
            ..event(&format!("c{}", order.customer), &idx.to_string(), "ordered")
        };
        dated(ordered, order.at)
    });
    events.collect()
}

/// Sends the events until all of them are stored.
async fn send_all(client: &Client, events: &[wire::CustomerEvent]) -> anyhow::Result<()> {
    wait_until("all events to be stored", || async {
        let request = wire::IngestRequest {
            events: events.to_vec(),
            mode: 0,
        };
        let results = client.ingest(request).await.ok()?.results;
        let mut statuses = results.iter().map(wire::EventResult::status);
        let is_stored = statuses.all(|it| [Status::Accepted, Status::Duplicate].contains(&it));
        is_stored.then_some(())
    })
    .await
}

/// Waits until a report is available, and compares that first answer with the ledger.
async fn expect_ledger(ctl: &Ctl, orders: &[Order]) -> anyhow::Result<()> {
    let arguments = [&["report", "orders"], &DAILY[..]].concat();
    let printed = wait_until("a report", || async {
        ctl.run(&arguments).ok().filter(|it| it.code == 0)
    });
    assert_eq!(
        printed.await?.stdout,
        ledger(orders),
        "seed {}",
        test_seed()
    );
    let funnel = ctl.json(&["report", "orders", "--funnel"])?;
    let n_orders = orders.len() as u64;
    assert_eq!(funnel["entered"], N_CUSTOMERS + n_orders);
    assert_eq!(funnel["steps"][0]["converted"], n_orders);
    Ok(())
}

#[tokio::test]
async fn daily_revenue_equals_the_ledger_when_every_event_is_sent_twice() -> anyhow::Result<()> {
    let world = World::with_journeys(ORDERS).await?;
    let orders = random_orders(400);
    let events = [sign_ups(), events_of(&orders)].concat();
    for _ in 0..2 {
        send_all(&world.client, &events).await?;
        expect_ledger(&world.ctl, &orders).await?;
    }
    let revenue = money(orders.iter().map(|it| it.cents).sum());
    let json = world.ctl.json(&["report", "orders", "--by=goal"])?;
    let total = json!([{ "goal": "order", "goals": 400, "revenue": revenue }]);
    assert_eq!(json["totals"], total);
    let table = world.ctl.run(&["report", "orders", "--interval=hour"])?;
    assert!(
        table.stdout.ends_with(&format!(" {revenue}\n")),
        "{table:?}"
    );
    for (flag, error) in [
        ("--from=last week", "--from has the invalid value"),
        ("--time-zone=Mars", "--time-zone has the unknown value"),
        ("--filter=color=red", "use one of step, message"),
    ] {
        let rejected = world.ctl.run(&["report", "orders", flag])?;
        assert!(rejected.stderr.contains(error), "{rejected:?}");
    }

    let page = |rest: &str| {
        http_get(
            world.node.http(),
            &format!("/console/journeys/orders/{rest}"),
        )
    };
    let download = page(&format!("report.csv?by=goal&time_zone={ZONE}"))?;
    assert_eq!(download.body, ledger(&orders));
    let shown = page("report?by=goal")?.body;
    for part in ["Revenue over time", "Funnel", "goal=order"] {
        assert!(shown.contains(part), "{part} is missing in {shown}");
    }
    let invalid = page("report?time_zone=%3Cb%3E")?.body;
    assert!(invalid.contains("unknown value `&lt;b&gt;`"), "{invalid}");
    world.expect_no_warnings();

    expect_simulation(&world, &events, &orders)
}

fn expect_simulation(
    world: &World,
    events: &[wire::CustomerEvent],
    orders: &[Order],
) -> anyhow::Result<()> {
    let mut lines = String::new();
    for event in events.iter().chain(events) {
        let at = journey_client::wire_to_timestamp(event.occurred_at.as_ref().unwrap());
        let properties = serde_json::from_str(&event.properties_json).unwrap_or_else(|_| json!({}));
        let line = json!({
            "customer_id": event.customer_id,
            "id": event.id,
            "name": event.name,
            "occurred_at": at.to_string(),
            "properties": properties,
        });
        writeln!(lines, "{line}")?;
    }
    let journeys = world.file("orders.yaml", ORDERS)?;
    let events = world.file("events.jsonl", &lines)?;
    let simulate = ["simulate", "--journeys", &journeys, "--events", &events];
    let arguments = [&simulate[..], &["--report", "orders"], &DAILY[..5]].concat();
    let simulated = world.ctl.run(&arguments)?;
    assert_eq!(simulated.stdout, ledger(orders), "{simulated:?}");
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn series_equal_the_ledger_after_a_failover_and_a_restore() -> anyhow::Result<()> {
    let directory = tempfile::tempdir()?;
    let (programs, key) = with_key(directory.path())?;
    let place = directory.path().join("backups").display().to_string();
    let programs = programs.with_environment("JOURNEY__BACKUP__TO", &place);
    let mut cluster = ClusterProcess::start(&programs, 3, 4).await?;
    let victim = cluster.busiest()?;
    let survivor = (victim + 1) % 3;
    let client = client_of(&cluster, survivor).await?;
    let ctl = Ctl::new(&programs, cluster.nodes()[survivor].address());
    publish(&client, ORDERS).await?;
    let orders = random_orders(300);
    let events = events_of(&orders);
    send_all(&client, &sign_ups()).await?;
    send_all(&client, &events[..100]).await?;
    expect_ledger(&ctl, &orders[..100]).await?;

    // The node is killed while the next orders are in flight. Afterwards, all are sent again.
    let (sender, in_flight) = (client.clone(), events[100..200].to_vec());
    let sending = tokio::spawn(async move { send_all(&sender, &in_flight).await });
    cluster.node(victim).kill()?;
    sending.await??;
    send_all(&client, &events[..200]).await?;
    expect_ledger(&ctl, &orders[..200]).await?;

    // The partitions can finish their elections first, and a backup needs the metadata group.
    wait_until("the metadata group to have a leader", || async {
        client.list_audit(Default::default()).await.ok()
    })
    .await?;
    ctl.json(&["backup", "create"])?;
    drop(cluster);
    let data = directory.path().join("restored");
    let restored = restore(&place, &key, &data)?;
    assert_eq!(restored.code, 0, "{restored:?}");
    let node = NodeProcess::start(&programs, &data, &[])?;
    let ctl = Ctl::new(&programs, node.address());
    expect_ledger(&ctl, &orders[..200]).await?;
    send_all(&Client::connect(node.address()).await?, &events).await?;
    expect_ledger(&ctl, &orders).await
}

const OFFER: &str = "\
journey: offer
entry: [ { event: visited } ]
policy: { purpose: service }
steps: { send: { message: { content: deal, channels: [push] }, next: rest }, rest: { delay: 9d } }
---
content: deal
variants: [ { channel: push, body: Deal } ]
---
policy: shop
purchases: { event: paid, value: total, refund: refunded }
";

/// Sends an order or a refund twice, and checks the attributed and the total revenue.
async fn pay(client: &Client, name: &str, id: u32, total: u32, sum: i128) -> anyhow::Result<()> {
    let payment = wire::CustomerEvent {
        properties_json: json!({ "order_id": id, "total": total }).to_string(),
        ..event("ann", &format!("{name} {id}"), name)
    };
    send_all(client, &[payment.clone(), payment]).await?;
    let report = wait_until("a report", || async {
        let request = wire::GetReportRequest {
            journey: "*".to_owned(),
            ..Default::default()
        };
        client.report(request).await.ok()
    });
    let report = report.await?;
    for metric in [Metric::AttributedRevenue, Metric::TotalRevenue] {
        assert_eq!(report.total(metric), sum * 1_000_000, "{metric} {id}");
    }
    Ok(())
}

async fn deliver_offer(client: &Client) -> anyhow::Result<()> {
    let mut session = client.work(wire::Subscribe::default()).await?;
    send_all(client, &[event("ann", "visit", "visited")]).await?;
    let effect = loop {
        if let WorkerMessage::Effect(effect) = session.next().await? {
            break effect;
        }
    };
    let outcome = wire::Outcome {
        effect_id: effect.effect_id.clone(),
        attempt: effect.attempt,
        result: wire::outcome::Result::Delivered.into(),
        ..Default::default()
    };
    session.settle(vec![outcome]).await?;
    wait_until("the message to count as sent", || async {
        let request = wire::GetReportRequest {
            journey: "offer".to_owned(),
            ..Default::default()
        };
        (client.report(request).await.ok()?.total(Metric::Sent) == 1).then_some(())
    })
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_message_earns_through_a_pause_an_edit_a_failover_and_a_restore() -> anyhow::Result<()> {
    let directory = tempfile::tempdir()?;
    let (programs, key) = with_key(directory.path())?;
    let place = directory.path().join("backups").display().to_string();
    let programs = programs.with_environment("JOURNEY__BACKUP__TO", &place);
    // With one partition, the busiest node leads the customer.
    let mut cluster = ClusterProcess::start(&programs, 3, 1).await?;
    let victim = cluster.busiest()?;
    let survivor = (victim + 1) % 3;
    let client = client_of(&cluster, survivor).await?;
    let ctl = Ctl::new(&programs, cluster.nodes()[survivor].address());
    publish(&client, OFFER).await?;
    deliver_offer(&client).await?;

    ctl.json(&["journey", "pause", "offer"])?;
    pay(&client, "paid", 1, 1, 1).await?;
    publish(&client, &OFFER.replace("9d", "8d")).await?;
    pay(&client, "paid", 2, 10, 11).await?;
    let of_one_journey = ctl.run(&["report", "offer", "--metrics", "orders"])?;
    assert!(of_one_journey.stderr.contains("report on '*' instead"));

    cluster.node(victim).kill()?;
    pay(&client, "paid", 3, 100, 111).await?;
    wait_until("the metadata group to have a leader", || async {
        client.list_audit(Default::default()).await.ok()
    })
    .await?;
    ctl.json(&["backup", "create"])?;
    drop(cluster);

    let data = directory.path().join("restored");
    let restored = restore(&place, &key, &data)?;
    assert_eq!(restored.code, 0, "{restored:?}");
    let node = NodeProcess::start(&programs, &data, &[])?;
    let client = Client::connect(node.address()).await?;
    pay(&client, "refunded", 2, 10, 101).await?;
    pay(&client, "paid", 4, 1_000, 1_101).await
}
