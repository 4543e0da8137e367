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

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn waits_move_and_come_back_exactly() -> anyhow::Result<()> {
    let world = World::with_journeys(JOURNEYS).await?;
    send_all(&world).await?;
    let run = |words: &str| world.ctl.run(&words.split(' ').collect::<Vec<_>>());
    let all = run("journey launch affordability --everybody --yes")?;
    assert!(
        all.stdout.starts_with("operation 1 is in effect\n"),
        "{all:?}"
    );
    let before = ends_at(&world, "c0").await?;
    let moved = run("journey reschedule affordability --to +60d --step rest --yes")?;
    let told = format!("rest  rescheduled  {N_CUSTOMERS}");
    assert!(moved.stderr.contains(&told), "{moved:?}");
    assert_ne!(ends_at(&world, "c0").await?, before);
    let back = run("op revert 2 --yes")?;
    assert_eq!(back.code, 0, "{back:?}");
    assert_eq!(ends_at(&world, "c0").await?, before);

    let faster = run("journey accelerate affordability --by 50% --dry-run")?;
    let told = "affordability: wait 50% shorter";
    assert!(faster.stdout.starts_with(told), "{faster:?}");
    let now = run("journey accelerate affordability --to 0s --yes")?;
    assert_eq!(now.code, 0, "{now:?}");
    wait_until("nobody to wait any more", || async {
        let (_, active) = counts(&world).await.ok()?;
        (active == 0).then_some(())
    })
    .await?;

    run("journey launch affordability --everybody --over 1d --now")?;
    let cancelled = run("op cancel 5")?.stdout;
    assert!(cancelled.contains("state      cancelled"), "{cancelled}");
    assert!(run("op describe 2")?.stdout.contains("at step rest"));
    for (words, told) in [
        ("journey launch closed --everybody", "has no entry by `api`"),
        (
            "journey launch affordability --where customer.trait.x",
            "traits",
        ),
        (
            "journey launch affordability --where history.count('paid')>1",
            "which no published document counts",
        ),
        (
            "journey accelerate affordability --to 1h --step nowhere",
            "has a step `nowhere`",
        ),
        ("op revert 99", "there is no operation `99`"),
        ("op revert 2", "reverted already, by operation 3"),
        ("op cancel 3", "cannot be stopped partway"),
        ("op cancel 4", "nothing is left to cancel"),
        ("journey promote closed", "has no canary"),
        ("event export --to /nowhere/a.csv", "JSON Lines or Parquet"),
        ("journey stop closed --step rest", "cannot be used with"),
    ] {
        let refused = run(words)?;
        assert_eq!(refused.code, 1, "{words}: {refused:?}");
        assert!(refused.stderr.contains(told), "{words}: {refused:?}");
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_list_is_launched_at_a_pace_and_a_pause_is_an_operation_too() -> anyhow::Result<()> {
    let world = World::with_journeys(JOURNEYS).await?;
    said(&world, "journey enroll affordability --customer ann")?;
    let list = world.file("list.csv", "customer_id\nann\nbob\ncem\nbob\n")?;
    let launch = format!("journey launch affordability --file {list} --over 1000d");
    let dry = said(&world, &format!("{launch} --dry-run"))?;
    assert!(dry.ends_with("of 2 customers\n"), "{dry}");
    let refused = said(&world, &format!("{launch} --yes")).unwrap_err();
    assert!(
        refused.to_string().contains("ann: reentry_never"),
        "{refused}"
    );
    assert!(said(&world, "op wait 1")?.ends_with("2 entered\n"));
    assert!(said(&world, "customer show bob")?.contains("its turn in the launch"));
    assert!(said(&world, "op revert 1 --yes")?.ends_with("2 exited\n"));

    said(&world, "journey pause affordability --reason storm")?;
    assert!(said(&world, "op describe 3")?.contains("reason     storm"));
    said(
        &world,
        "journey pause affordability --where customer.id=='ann'",
    )?;
    let told = "revert operation 3\n  affordability: pause, with 1 customer in the journey\n";
    assert_eq!(said(&world, "op revert 3 --dry-run")?, told);
    said(&world, "op revert 3 --now")?;
    assert!(said(&world, "journey list")?.contains("running in part"));
    assert!(said(&world, "customer explain ann")?.contains("pause by operation 4"));
    let audit = said(&world, "audit list")?;
    assert!(
        audit.contains("(storm)") && !audit.contains("'ann'"),
        "{audit}"
    );
    world.expect_no_warnings();
    Ok(())
}
