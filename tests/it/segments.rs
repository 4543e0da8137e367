//! Segments on a node: counted from the publish on, listed by member, heard by journeys; and global
//! variables.

use std::time::Duration;

use journey_client::{Client, wire};
use journey_types::Value;
use serde_json::json;
use tests::{ClusterProcess, Ctl, start_resize, wait_resized, wait_until};

use crate::cluster_world::{accept_in_time, client_of, ctl_of, wait_healthy};
use crate::restore::Original;
use crate::world::{World, accept, counts, event_with, programs, publish};

const SHOP: &str = "\
segment: vip
when: customer.traits.?plan.orValue('') == 'gold'
---
journey: thanks
entry: [ { event: segment_entered, where: event.properties.segment == 'vip' } ]
exit: [ { event: segment_left, reason: no_vip } ]
steps: { rest: { delay: 30d } }
";

async fn identify(world: &World, customer: &str, id: &str, plan: &str) -> anyhow::Result<()> {
    let plan = [("plan", Value::text(plan))];
    accept(&world.client, event_with(customer, id, "identify", &plan)).await
}

/// How many customers are in `vip`, once every partition has counted.
async fn members(world: &World) -> anyhow::Result<u64> {
    let counted = wait_until("every partition to have counted", async || {
        let shown = world.ctl.json(&["segment", "show", "vip"]).ok()?;
        let is_whole = shown["partitions_behind"].as_u64().unwrap_or(0) == 0;
        is_whole.then(|| shown["members"].as_str().map_or(0, |n| n.parse().unwrap()))
    });
    counted.await
}

#[tokio::test]
async fn a_segment_is_counted_listed_and_heard() -> anyhow::Result<()> {
    let mut world = World::start().await?;
    for n in 0..30 {
        let plan = if n % 3 == 0 { "gold" } else { "blue" };
        identify(&world, &format!("c-{n:02}"), "1", plan).await?;
    }
    let published = publish(&world.client, SHOP).await?;
    assert!(published.notes[0].contains("journeyctl segment show vip"));
    assert_eq!(members(&world).await?, 10);
    // Whoever was in it already is no news.
    assert_eq!(counts(&world.client, "thanks").await?.entered, 0);
    identify(&world, "c-00", "2", "blue").await?;
    identify(&world, "c-01", "2", "gold").await?;
    identify(&world, "c-02", "2", "gold").await?;
    assert_eq!(members(&world).await?, 11);
    world.crash().await?;
    assert_eq!(members(&world).await?, 11);
    let listed = world.ctl.run(&["segment", "members", "vip"])?.stdout;
    let mut listed: Vec<&str> = listed.lines().collect();
    listed.sort_unstable();
    assert_eq!(listed.len(), 11);
    assert_eq!(listed[..3], ["c-01", "c-02", "c-03"]);
    let two = world
        .ctl
        .run(&["segment", "members", "vip", "--limit", "2"])?;
    assert_eq!(two.stdout.lines().count(), 2);
    let exported = world.ctl.run(&["customer", "export", "--segment", "vip"])?;
    assert_eq!(exported.stdout.lines().count(), 11);
    let shown = world.ctl.json(&["customer", "show", "c-01"])?;
    assert_eq!(shown["customer"]["segments"], json!(["vip"]));
    assert_eq!(counts(&world.client, "thanks").await?.active, 2);
    identify(&world, "c-01", "3", "blue").await?;
    assert_eq!(counts(&world.client, "thanks").await?.active, 1);
    let listed = world.ctl.run(&["segment", "list"])?.stdout;
    assert!(listed.contains("vip"), "{listed}");
    let unknown = world.ctl.run(&["segment", "members", "vpi"])?;
    assert!(
        unknown.stderr.contains("there is no segment `vpi`"),
        "{}",
        unknown.stderr
    );
    world.expect_no_warnings();
    Ok(())
}

/// Imports 600 customers with the plan `gold`, and 300 with `blue`.
fn import_list(ctl: &Ctl) -> anyhow::Result<()> {
    let mut list = "customer_id,plan\n".to_owned();
    list.extend((0..900).map(|n| format!("c{n},{}\n", if n % 3 == 0 { "blue" } else { "gold" })));
    let file = tempfile::NamedTempFile::with_suffix(".csv")?;
    std::fs::write(&file, list)?;
    ctl.json(&["customer", "import-list", &file.path().to_string_lossy()])?;
    Ok(())
}

async fn first_complete_size(client: &Client, id: &str) -> anyhow::Result<u64> {
    let size = async || {
        let page = client.list_segments(Default::default()).await.ok()?;
        let segment = page.segments.iter().find(|it| it.id == id)?;
        (segment.partitions_behind == 0).then_some(segment.members)
    };
    wait_until("the size of the segment", size).await
}

fn n_listed(ctl: &Ctl, id: &str) -> anyhow::Result<usize> {
    Ok(ctl.run(&["segment", "members", id])?.stdout.lines().count())
}

/// With more members than a sweep records in one page, the size comes from the query index.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_large_segment_is_usable_once_counted_and_survives_a_failover() -> anyhow::Result<()> {
    let mut cluster = ClusterProcess::start(&programs(), 3, 1).await?;
    wait_healthy(&cluster).await?;
    let leader = cluster.busiest()?;
    let (client, ctl) = (
        client_of(&cluster, (leader + 1) % 3).await?,
        ctl_of(&cluster),
    );
    import_list(&ctl)?;
    let size = async || first_complete_size(&client, "vip").await;
    let n_listed = || n_listed(&ctl, "vip");

    publish(&client, SHOP).await?;
    assert_eq!(size().await?, 600);
    let request = wire::GetCustomerRequest {
        customer_id: "c899".to_owned(),
        ..Default::default()
    };
    let customer = client.get_customer(request).await?.customer;
    assert_eq!(customer.unwrap_or_default().segments, ["vip"]);
    let exported = ctl.run(&["customer", "export", "c898"])?.stdout;
    assert!(exported.contains("\"vip\""), "{exported}");
    for (customer, plan) in [
        ("c0", "gold"),
        ("c1", "gold"),
        ("c2", "blue"),
        ("c4", "blue"),
    ] {
        let plan = [("plan", Value::text(plan))];
        accept_in_time(&client, event_with(customer, "2", "identify", &plan)).await?;
    }
    assert_eq!(n_listed()?, 599);

    cluster.node(leader).kill()?;
    assert_eq!(size().await?, 599);
    assert_eq!(n_listed()?, 599);
    // Only the customer who was no member at the publish has entered.
    assert_eq!(counts(&client, "thanks").await?.entered, 1);
    Ok(())
}

#[tokio::test]
async fn a_size_is_incomplete_until_the_past_events_are_counted() -> anyhow::Result<()> {
    let world = World::start().await?;
    let now = jiff::Timestamp::now();
    let view = |n: u32| {
        let (id, properties) = (format!("c{}", n % 900), json!({ "price": n % 900 }));
        let event = json!({
            "customer_id": id, "id": n.to_string(), "name": "viewed",
            "occurred_at": now.to_string(), "properties": properties,
        });
        format!("{event}\n")
    };
    let file = tempfile::NamedTempFile::with_suffix(".jsonl")?;
    std::fs::write(&file, (0..1_500).map(view).collect::<String>())?;
    let path = file.path().to_string_lossy();
    world.ctl.json(&["ingest", "--history", &path])?;

    // The first 600 customers have two views.
    let when = "history.count('viewed', '1d', 'event.properties.price >= 100') >= 2";
    let request = wire::CountAudienceRequest {
        condition: when.to_owned(),
        ..Default::default()
    };
    let preview = world.client.estimate_audience(request, Duration::MAX);
    assert_eq!(preview.await?.matching, 500);
    publish(&world.client, &format!("segment: viewers\nwhen: {when}")).await?;
    assert_eq!(first_complete_size(&world.client, "viewers").await?, 500);
    assert_eq!(n_listed(&world.ctl, "viewers")?, 500);
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_segment_that_is_published_during_a_resize_has_all_members() -> anyhow::Result<()> {
    let cluster = ClusterProcess::start(&programs(), 3, 1).await?;
    wait_healthy(&cluster).await?;
    let (client, ctl) = (client_of(&cluster, 0).await?, ctl_of(&cluster));
    import_list(&ctl)?;
    start_resize(&cluster.addresses(), 3).await?;
    publish(&client, SHOP).await?;
    wait_resized(&cluster.addresses(), 3).await?;
    assert_eq!(first_complete_size(&client, "vip").await?, 600);
    assert_eq!(n_listed(&ctl, "vip")?, 600);
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_new_segment_finds_the_customers_of_a_restored_backup() -> anyhow::Result<()> {
    let original = Original::start_as(|programs| programs).await?;
    import_list(&original.ctl)?;
    original.back_up()?;
    let (_node, client, ctl) = original.restored("restored", &["--no-hold"]).await?;
    publish(&client, SHOP).await?;
    assert_eq!(first_complete_size(&client, "vip").await?, 600);
    assert_eq!(n_listed(&ctl, "vip")?, 600);
    Ok(())
}

const HELP: &str = "\
context: { call_centre_wait: { type: text, default: short } }
---
journey: help
entry: [ { event: failed } ]
steps:
  wait: { wait_until: [ { when: context.call_centre_wait == 'short', next: done }, { after: 9d, next: end } ] }
  done: { update: { traits.called: true } }
";

#[tokio::test]
async fn a_global_variable_is_set_and_moves_whoever_waits() -> anyhow::Result<()> {
    let mut world = World::with_journeys(HELP).await?;
    let set = ["context", "set", "call_centre_wait"];
    let said = world
        .ctl
        .run(&[&set[..], &["long", "--for", "4h", "--by", "ops"]].concat())?;
    assert!(said.stdout.contains("\"long\" until "), "{}", said.stdout);
    accept(&world.client, event_with("ann", "1", "failed", &[])).await?;
    assert_eq!(counts(&world.client, "help").await?.active, 1);
    world.crash().await?;
    let listed = world.ctl.run(&["context", "list"])?.stdout;
    assert!(
        listed.contains("ops") && listed.contains("long"),
        "{listed}"
    );
    world.ctl.run(&["context", "clear", "call_centre_wait"])?;
    wait_until("ann to go on", async || {
        let counts = counts(&world.client, "help").await.ok()?;
        (counts.completed == 1).then_some(())
    })
    .await?;
    let wrong = world
        .ctl
        .run(&["context", "set", "call_centre_weight", "1"])?;
    let told = "there is no global variable `call_centre_weight`";
    assert!(wrong.stderr.contains(told), "{}", wrong.stderr);
    world.expect_no_warnings();
    Ok(())
}
