//! Emotions, struggles and queues on a real node and in simulations.

use std::fmt::Write;

use journey_client::wire;
use journey_types::Value;
use serde_json::json;
use tests::wait_until;

use crate::world::{World, accept, event, event_with};

pub(crate) const BANK: &str = include_str!("../../cluster/stories/bank_customer/bank.yaml");

/// Ann fails twice to reset her password.
pub(crate) async fn struggle(world: &World) -> anyhow::Result<()> {
    for (id, name) in [("1", "asked"), ("2", "failed"), ("3", "failed")] {
        accept(
            &world.client,
            event("ann", id, &format!("password_reset_{name}")),
        )
        .await?;
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_curve_outlives_a_crash_and_an_overdue_task_escalates_and_is_done_once()
-> anyhow::Result<()> {
    let mut world = World::with_journeys(&BANK.replace("15m", "1s")).await?;
    struggle(&world).await?;
    accept(
        &world.client,
        event_with(
            "ann",
            "4",
            "mention",
            &[
                ("text", Value::text("")),
                ("sentiment", Value::Null),
                ("comment", Value::text("What a terrible bank")),
            ],
        ),
    )
    .await?;
    let ann = || wire::IdentifierRequest {
        customer_id: "ann".to_owned(),
        ..Default::default()
    };
    let curve = world.client.get_emotion(ann()).await?.curve;
    assert_eq!(
        curve.iter().map(|it| &it.signal).collect::<Vec<_>>(),
        ["repeated_failure: password_reset_failed", "mention"]
    );
    world.crash().await?;
    let task = wait_until("the task to escalate", || async {
        let request = wire::ListQueuesRequest {
            queue: "managers".to_owned(),
            ..Default::default()
        };
        world.client.list_queues(request).await.ok()?.tasks.pop()
    })
    .await?;
    assert_eq!(world.client.get_emotion(ann()).await?.curve, curve);
    assert!(
        task.escalated
            && task
                .lines
                .contains(&"feels: unhappy, having a hard time".to_owned()),
        "{task:?}"
    );
    assert_eq!(world.ctl.run(&["queue", "done", &task.id])?.code, 0);
    assert!(
        world
            .ctl
            .run(&["queue", "done", &task.id])?
            .stderr
            .contains("no longer open")
    );
    Ok(())
}

/// Of customers called `bad-…` and of others, how many come to meet a condition in a simulation.
async fn found(conditions: &[&str], events: &str) -> anyhow::Result<Vec<[u64; 2]>> {
    let world = World::start().await?;
    let mut yaml =
        "policy: house\ndetectors: { back_and_forth: true, long_dwell: true }\n".to_owned();
    for (at, condition) in conditions.iter().enumerate() {
        for side in ["bad", "good"] {
            writeln!(
                yaml,
                "---\njourney: {side}{at}\nentry: [ {{ qualify: \"customer.id.startsWith('{side}') && {condition}\" }} ]\nreentry: {{ again: never }}\nsteps: {{ s: {{ delay: 1s }} }}"
            )?;
        }
    }
    let report = world.ctl.json(&[
        "simulate",
        "--journeys",
        &world.file("j.yaml", &yaml)?,
        "--events",
        &world.file("e.jsonl", events)?,
    ])?;
    let entered = |at| {
        ["bad", "good"].map(|side| {
            report["journeys"][format!("{side}{at}")]["entered"]
                .as_u64()
                .unwrap()
        })
    };
    Ok((0..conditions.len()).map(entered).collect())
}

fn line(customer: &str, id: usize, name: &str, at: &str) -> String {
    json!({ "customer_id": customer, "id": id.to_string(), "name": name, "occurred_at": at })
        .to_string()
        + "\n"
}

#[tokio::test]
async fn a_stay_is_long_once_enough_others_were_quicker() -> anyhow::Result<()> {
    let stay = |customer: &str, hour: u32, minutes: u32| {
        line(customer, 1, "form", &format!("2026-01-05T{hour}:00:00Z"))
            + &line(
                customer,
                2,
                "sent",
                &format!("2026-01-05T{hour}:{minutes:02}:00Z"),
            )
    };
    let usual: String = (0..250)
        .map(|n| stay(&format!("good-{n}"), 11, 1))
        .collect();
    let events = [
        stay("good-first", 10, 9),
        usual,
        stay("bad", 12, 9),
        stay("good-at-lunch", 12, 45),
    ]
    .concat();
    assert_eq!(
        found(&["'long_dwell' in struggle.reasons"], &events).await?,
        [[1, 0]]
    );
    Ok(())
}

#[tokio::test]
async fn a_simulation_prints_the_struggles_and_the_emotion_of_each_step() -> anyhow::Result<()> {
    let world = World::start().await?;
    let events = [(1, "asked"), (2, "failed"), (3, "failed")].map(|(id, name)| {
        line(
            "ann",
            id,
            &format!("password_reset_{name}"),
            &format!("2026-01-05T09:0{id}:00Z"),
        )
    });
    let (journeys, events) = (
        world.file("j.yaml", BANK)?,
        world.file("e.jsonl", &events.concat())?,
    );
    let printed = world
        .ctl
        .run(&["simulate", "--journeys", &journeys, "--events", &events])?
        .stdout;
    let words = printed.split_whitespace().collect::<Vec<_>>().join(" ");
    assert!(
        words.contains("password_reset watch 1 -0.38 -0.08 0.60 0.00"),
        "{printed}"
    );
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_task_of_a_suspended_journey_says_why_it_cannot_be_done() -> anyhow::Result<()> {
    let yaml = BANK.replace(
        "message: { content: insurance, channels: [push] }",
        "task: { queue: sales }",
    );
    let world = World::with_journeys(&yaml).await?;
    for name in ["mortgage_applied", "mortgage_approved"] {
        accept(&world.client, event("ann", name, name)).await?;
    }
    struggle(&world).await?;
    let request = wire::ListQueuesRequest {
        queue: "sales".to_owned(),
        ..Default::default()
    };
    let task = world.client.list_queues(request).await?.tasks.remove(0);
    let why =
        "paused: it waits for the end of a struggle: in password_reset the same thing failed again";
    assert_eq!(task.lines[0], why);
    assert!(
        world
            .ctl
            .run(&["queue", "done", &task.id])?
            .stderr
            .contains(why)
    );
    accept(&world.client, event("ann", "4", "password_reset_done")).await?;
    assert_eq!(world.ctl.run(&["queue", "done", &task.id])?.code, 0);
    Ok(())
}
