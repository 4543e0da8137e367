//! What operators ask of many customers at once: launched, moved, brought back, with the node killed
//! in between.

mod activation;
mod durability;
mod edits;
mod progress;
mod removal;

use journey_client::wire;
use journey_client::wire::directive::Verb;
use journey_types::Value;
use tests::wait_until;

use crate::world::{World, event_with};

const N_CUSTOMERS: usize = 400;
const JOURNEYS: &str = "
journey: affordability
entry: [ { api: enroll } ]
reentry: { again: never }
steps:
  rest: { delay: 30d, next: thank }
  thank: { update: { traits.thanked: true } }
---
journey: closed
entry: [ { event: never } ]
steps: { rest: { delay: 1d } }
";

/// Half of them live in the north.
async fn send_all(world: &World) -> anyhow::Result<()> {
    let events = (0..N_CUSTOMERS).map(|n| {
        let region = if n % 2 == 0 { "north" } else { "south" };
        let region = [("region", Value::text(region))];
        event_with(&format!("c{n}"), "1", "identify", &region)
    });
    let request = wire::IngestRequest {
        events: events.collect(),
        mode: wire::IngestMode::Live.into(),
    };
    world.client.ingest(request).await?;
    Ok(())
}

async fn counts(world: &World) -> anyhow::Result<(u64, u64)> {
    let request = wire::GetJourneyCountsRequest {
        id: "affordability".to_owned(),
        version: 0,
        allow_partial: false,
    };
    let counts = world.client.get_journey_counts(request).await?.counts;
    let counts = counts.unwrap_or_default();
    Ok((counts.entered, counts.active))
}

/// What a command prints that succeeds.
fn said(world: &World, words: &str) -> anyhow::Result<String> {
    let ran = world
        .ctl
        .run(&words.split_whitespace().collect::<Vec<_>>())?;
    anyhow::ensure!(ran.code == 0, "{words}: {ran:?}");
    Ok(ran.stdout)
}

/// When the customer's wait ends.
async fn ends_at(world: &World, customer: &str) -> anyhow::Result<String> {
    let request = wire::ListInstancesRequest {
        customer_id: customer.to_owned(),
        ..Default::default()
    };
    let instances = world.client.list_instances(request).await?.instances;
    Ok(format!("{:?}", instances[0].next_timer_at))
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_launch_lets_each_in_once_though_the_node_is_killed() -> anyhow::Result<()> {
    let mut world = World::with_journeys(JOURNEYS).await?;
    send_all(&world).await?;
    let launch = ["journey", "launch", "affordability"];
    let north = ["--where", "customer.traits.region == 'north'"];
    let dry = world
        .ctl
        .run(&[&launch[..], &north, &["--dry-run"]].concat())?;
    let half = N_CUSTOMERS / 2;
    let told = format!("entered  {half}\nwould change instances of {half} customers\n");
    assert!(dry.stdout.ends_with(&told), "{dry:?}");
    assert_eq!(counts(&world).await?, (0, 0));
    let unasked = world.ctl.run(&[&launch[..], &north].concat())?;
    assert!(
        unasked.stderr.contains("add --yes to confirm"),
        "{unasked:?}"
    );

    let plan = wire::Directive {
        journey: "affordability".to_owned(),
        r#where: north[1].to_owned(),
        verb: Some(Verb::Launch(Default::default())),
        ..Default::default()
    };
    let request = wire::StartOperationRequest {
        directives: vec![plan],
        reason: String::new(),
        by: "ops".to_owned(),
        id: "once".to_owned(),
    };
    for _ in 0..2 {
        let started = world.client.start_operation(request.clone()).await?;
        assert_eq!(started.number, 1, "asked again it is the same");
    }
    world.crash().await?;
    let waited = wait_until("the launch to end", || async {
        let waited = world.ctl.run(&["op", "wait", "1"]).ok()?;
        (waited.code == 0).then_some(waited)
    })
    .await?;
    assert!(
        waited
            .stdout
            .ends_with(&format!("all customers: {half} entered\n")),
        "{waited:?}"
    );
    assert_eq!(counts(&world).await?, (half as u64, half as u64));
    // Who comes later was not meant.
    let north = [("region", Value::text("north"))];
    let late = event_with("late", "1", "identify", &north);
    crate::world::send(&world.client, late).await?;
    assert_eq!(counts(&world).await?.0, half as u64);
    let listed = world.ctl.run(&["op", "list"])?.stdout;
    assert!(
        listed.contains("launch") && listed.contains("done"),
        "{listed}"
    );
    Ok(())
}
