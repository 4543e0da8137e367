//! Segments on a node: counted from the publish on, listed by member, heard by journeys; and global
//! variables.

use journey_types::Value;
use serde_json::json;
use tests::wait_until;

use crate::world::{World, accept, counts, event_with, publish};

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
