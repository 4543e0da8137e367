//! Work that is pending in a backup continues after a restore, without being repeated.

use journey_client::wire;
use tests::wait_until;

use crate::restore::{Original, due};
use crate::world::{accept, counts, event, publish};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_overdue_messages_of_a_throttled_launch_are_skipped() -> anyhow::Result<()> {
    let news = "\
journey: news
entry: [ { api: enroll } ]
steps: { send: { message: { content: hi, channels: [push] } } }
";
    let three_days_ago = jiff::Timestamp::now() - jiff::SignedDuration::from_hours(72);
    let mut original = Original::start_as(|it| it.with_clock_at(three_days_ago)).await?;
    publish(&original.client, news).await?;
    let launch = ["journey", "launch", "news", "--all", "--over=2d", "--yes"];
    let launched = original.ctl.run(&launch)?;
    assert_eq!(launched.code, 0, "{launched:?}");
    wait_until("the customer to be enrolled", || async {
        (counts(&original.client, "news").await.ok()?.active == 1).then_some(())
    })
    .await?;
    original.back_up()?;
    original.node.kill()?;

    let (_node, client, ctl) = original.restored("restored", &[]).await?;
    let expected = [("hello".to_owned(), 1, 1), ("news".to_owned(), 1, 1)];
    assert_eq!(due(&ctl)?, expected);
    // Any event starts the overdue instance.
    accept(&client, event("pending", "2", "seen")).await?;
    assert_eq!(due(&ctl)?, expected);
    let released = ctl.json(&["restore", "release", "--skip-duplicates"])?;
    assert_eq!(released["skipped"], 2, "{released}");
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_task_keeps_its_id_and_the_id_of_a_lost_task_is_rejected() -> anyhow::Result<()> {
    let care = "\
journey: care
entry: [ { event: asked } ]
steps:
  first: { task: { queue: care }, next: second }
  second: { task: { queue: care } }
";
    let open_task = async |client: &journey_client::Client| {
        let request = wire::ListQueuesRequest {
            queue: "care".to_owned(),
            ..Default::default()
        };
        anyhow::Ok(client.list_queues(request).await?.tasks.remove(0).id)
    };
    let completion = |id: &str| wire::CompleteTaskRequest {
        id: id.to_owned(),
        result_json: String::new(),
    };
    let original = Original::start_as(|it| it).await?;
    publish(&original.client, care).await?;
    accept(&original.client, event("ann", "1", "asked")).await?;
    let first = open_task(&original.client).await?;
    original.back_up()?;
    original.client.complete_task(completion(&first)).await?;
    let lost = open_task(&original.client).await?;

    let (_node, client, _) = original.restored("restored", &["--no-hold"]).await?;
    assert_eq!(open_task(&client).await?, first);
    client.complete_task(completion(&first)).await?;
    let rejected = client.complete_task(completion(&lost)).await;
    assert!(rejected.is_err(), "{rejected:?}");
    let second = open_task(&client).await?;
    client.complete_task(completion(&second)).await?;
    Ok(())
}
