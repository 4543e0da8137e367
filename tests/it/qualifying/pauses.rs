//! Pending entries on a node: across a crash, in the preview of a resume, and skipped.

use std::time::Duration;

use journey_client::wire;
use journey_types::{TimeSpan, Timestamp, Value};
use tests::wait_until;

use crate::world::{World, accept, counts, event, event_with, publish};

const TRIAL: &str = "
journey: trial
entry: [ { qualify: 'has(customer.traits.ends) && customer.traits.ends - now < span(\"3d\")' } ]
steps: { rest: { delay: 30d } }
---
journey: receipt
entry: [ { event: ordered } ]
steps: { note: { update: { traits.thanked: true } } }
";

async fn set_end(world: &World, customer: &str, at: Timestamp) -> anyhow::Result<()> {
    let (text, id) = (at.to_string(), at.unix_ms().to_string());
    let ends = [("ends", Value::text(text))];
    accept(&world.client, event_with(customer, &id, "identify", &ends)).await
}

/// Pauses a journey and returns the node's time.
async fn pause(world: &World, id: &str) -> anyhow::Result<Timestamp> {
    let request = wire::ControlJourneyRequest {
        id: id.to_owned(),
        ..Default::default()
    };
    let control = world.client.pause_journey(request).await?.control.unwrap();
    let since = Duration::from_secs(control.paused.unwrap().at.unwrap().seconds.try_into()?);
    Ok(Timestamp::from_unix_ms(since.as_millis().try_into()?))
}

async fn wait_for_pending(world: &World, journey: &str, n: u64) -> anyhow::Result<()> {
    wait_until("the entries to be pending", async || {
        let preview = world
            .ctl
            .json(&["journey", "resume", journey, "--dry-run"])
            .ok()?;
        (preview["pendingEntries"] == n).then_some(())
    })
    .await
}

#[tokio::test]
async fn entries_wait_for_the_resume_and_can_be_skipped() -> anyhow::Result<()> {
    let mut world = World::with_journeys(TRIAL).await?;
    let now = pause(&world, "trial").await?;
    world
        .ctl
        .run(&["journey", "pause", "receipt", "--queue-events"])?;
    let run_at = now.plus(TimeSpan::from_secs(5));
    let news = format!(
        "journey: news\nentry: [ {{ schedule: '{run_at}' }} ]\nsteps: {{ rest: {{ delay: 30d }} }}"
    );
    publish(&world.client, &news).await?;
    pause(&world, "news").await?;
    // A timer qualifies ann. Bob qualifies at once, and then extends the trial.
    set_end(&world, "ann", run_at.plus(TimeSpan::from_days(3))).await?;
    set_end(&world, "bob", now).await?;
    set_end(&world, "bob", now.plus(TimeSpan::from_days(30))).await?;
    for id in ["1", "2", "3"] {
        accept(&world.client, event("ann", id, "ordered")).await?;
    }
    wait_for_pending(&world, "news", 2).await?;
    world.crash().await?;
    wait_for_pending(&world, "trial", 1).await?;
    let explained = world.ctl.run(&["customer", "explain", "bob"])?.stdout;
    for sentence in ["waits for the resume", "is false now"] {
        assert!(explained.contains(sentence), "{explained}");
    }
    let export = world.ctl.run(&["customer", "export", "ann"])?.stdout;
    let export: serde_json::Value = serde_json::from_str(&export)?;
    let pending = export["export"]["pending_entries"].as_array().unwrap();
    assert_eq!(
        pending
            .iter()
            .filter(|it| it["events"][0]["name"] == "ordered")
            .count(),
        3
    );
    for (journey, n_entered) in [("trial", 1), ("news", 2)] {
        let resumed = world.ctl.run(&["journey", "resume", journey])?.stderr;
        assert!(
            resumed.contains(&format!("pending entries start {n_entered} instance")),
            "{resumed}"
        );
        assert_eq!(counts(&world.client, journey).await?.entered, n_entered);
    }
    let resumed = world
        .ctl
        .run(&["journey", "resume", "receipt", "--skip-pending"])?
        .stderr;
    assert!(
        resumed.contains("they would start 3 instances"),
        "{resumed}"
    );
    let receipts = counts(&world.client, "receipt").await?;
    assert_eq!(
        (receipts.entered, receipts.refused["skipped_at_resume"]),
        (0, 3)
    );
    world.expect_no_warnings();
    Ok(())
}
