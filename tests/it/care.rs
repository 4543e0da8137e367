//! Emotions, struggles and queues on a real node.

use journey_client::wire;
use journey_types::Value;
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
