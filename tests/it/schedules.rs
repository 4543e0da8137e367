//! Schedules on a running node: per-customer timers.

use std::time::SystemTime;

use journey_types::{TimeSpan, Timestamp, Value};
use tests::wait_until;

use crate::world::{World, accept, counts, event_with, publish};

fn journey(trigger: &str) -> String {
    format!(
        "journey: news\nentry: [ {{ {trigger} }} ]\nreentry: {{ concurrent: 9 }}\nsteps: {{ rest: {{ delay: 30d }} }}"
    )
}

#[expect(
    clippy::disallowed_methods,
    reason = "the node's clock is that of the machine"
)]
fn now() -> anyhow::Result<Timestamp> {
    let since_epoch = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH)?;
    Ok(Timestamp::from_unix_ms(
        i64::try_from(since_epoch.as_secs())? * 1_000,
    ))
}

async fn set_zone(world: &World, customer: &str, zone: &str) -> anyhow::Result<()> {
    let traits = [("timeZone", Value::text(zone))];
    let id = zone.replace('/', "_");
    accept(
        &world.client,
        event_with(customer, &id, "identify", &traits),
    )
    .await
}

async fn wait_for_entries(world: &World, n_entered: u64) -> anyhow::Result<()> {
    let entered = || async {
        let counts = counts(&world.client, "news").await.ok();
        counts.filter(|it| it.entered >= n_entered)
    };
    assert_eq!(wait_until("the entries", entered).await?.entered, n_entered);
    Ok(())
}

#[tokio::test]
async fn each_customer_enters_once_when_their_own_clock_shows_the_time() -> anyhow::Result<()> {
    let mut world = World::start().await?;
    set_zone(&world, "ann", "Asia/Tokyo").await?;
    set_zone(&world, "bob", "America/Lima").await?;
    let in_tokyo = now()?.plus(TimeSpan::from_secs(9 * 3_600 + 6)).to_string();
    let trigger = format!(
        "schedule: '{}', zone: customer",
        in_tokyo.trim_end_matches('Z')
    );
    let file = world.file("news.yaml", &journey(&trigger))?;
    let checked = world.ctl.run(&["journey", "check", "--online", &file])?;
    assert!(checked.stdout.contains("next run: "), "{checked:?}");
    publish(&world.client, &journey(&trigger)).await?;
    wait_for_entries(&world, 1).await?;

    world.crash().await?;
    set_zone(&world, "ann", "America/Lima").await?;
    set_zone(&world, "ann", "Japan").await?;
    set_zone(&world, "cy", "Asia/Tokyo").await?;
    set_zone(&world, "bob", "Asia/Tokyo").await?;
    wait_for_entries(&world, 2).await?;
    let explained = world.ctl.run(&["customer", "explain", "bob"])?;
    assert!(
        explained.stdout.contains("by the schedule of"),
        "{explained:?}"
    );
    world.expect_no_warnings();
    Ok(())
}
