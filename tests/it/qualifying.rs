//! Entries without an event of their own, on a node: by coming to qualify, and after another
//! journey.

mod pauses;

use std::time::{Duration, SystemTime};

use journey_types::{Timestamp, Value};
use tests::wait_until;

use crate::world::{World, accept, counts, event, event_with, publish};

const WELCOME: &str = "\
journey: welcome
entry: [ { event: signed_up } ]
steps: { greet: { update: { traits.greeted: true } } }
";

const VIP: &str = "\
journey: vip
entry: [ { qualify: 'customer.traits.?plan.orValue(\"\") == \"gold\"' }, { journey: welcome } ]
reentry: { concurrent: 9 }
steps: { rest: { delay: 30d } }
";

async fn identify(world: &World, customer: &str, id: &str, plan: &str) -> anyhow::Result<()> {
    let plan = [("plan", Value::text(plan))];
    accept(&world.client, event_with(customer, id, "identify", &plan)).await
}

#[tokio::test]
async fn whoever_comes_to_qualify_enters_and_nobody_who_did_before() -> anyhow::Result<()> {
    let mut world = World::with_journeys(WELCOME).await?;
    identify(&world, "ann", "1", "gold").await?;
    identify(&world, "bob", "1", "blue").await?;
    let facts = |customer: &str| {
        let shown = world.ctl.json(&["customer", "show", customer]).ok()?;
        shown["customer"]["sequence"].as_str()?.parse::<u64>().ok()
    };
    let before = facts("ann").unwrap();
    let published = publish(&world.client, VIP).await?;
    assert!(published.notes[0].contains("not customers who already qualify"));
    // Nothing happens to them, and everybody is held against the condition all the same.
    wait_until("ann to be visited", async || {
        facts("ann").filter(|after| *after > before)
    })
    .await?;
    identify(&world, "ann", "2", "gold").await?;
    assert_eq!(counts(&world.client, "vip").await?.entered, 0);
    identify(&world, "bob", "2", "gold").await?;
    assert_eq!(counts(&world.client, "vip").await?.entered, 1);
    accept(&world.client, event("ann", "3", "signed_up")).await?;
    world.crash().await?;
    identify(&world, "bob", "3", "gold").await?;
    let counted = world.ctl.run(&["journey", "counts", "vip"])?.stdout;
    assert_eq!(counts(&world.client, "vip").await?.entered, 2, "{counted}");
    let explained = world.ctl.run(&["customer", "explain", "ann"])?.stdout;
    let told = "after welcome ended as completed.";
    assert!(explained.contains(told), "{explained}");
    world.expect_no_warnings();
    Ok(())
}

#[expect(
    clippy::disallowed_methods,
    reason = "the node's clock is that of the machine"
)]
#[tokio::test]
async fn the_clock_lets_in_everybody_who_is_meant() -> anyhow::Result<()> {
    let mut world = World::start().await?;
    for n in 0..9 {
        let plan = if n < 4 { "gold" } else { "blue" };
        identify(&world, &format!("c-{n}"), "1", plan).await?;
    }
    let soon = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH)? + Duration::from_secs(4);
    let soon = Timestamp::from_unix_ms(i64::try_from(soon.as_secs())? * 1_000).to_string();
    let at = soon.trim_end_matches('Z');
    let journey = format!(
        "journey: news\nentry: [ {{ schedule: {at:?}, where: customer.traits.plan == 'gold' }} ]\nsteps: {{ rest: {{ delay: 30d }} }}"
    );
    publish(&world.client, &journey).await?;
    let all = || async {
        counts(&world.client, "news")
            .await
            .ok()
            .filter(|it| it.entered == 4)
    };
    wait_until("the hour to come", all).await?;
    world.crash().await?;
    identify(&world, "c-8", "2", "gold").await?;
    assert_eq!(counts(&world.client, "news").await?.entered, 4);
    world.expect_no_warnings();
    Ok(())
}
