//! Work that is pending in a backup continues after a restore, without being repeated.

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
