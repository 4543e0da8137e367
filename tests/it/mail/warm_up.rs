//! The daily limit of a channel that warms up, over several days and restarts.

use serde_json::json;
use tests::{MailServer, free_address, wait_until};

use crate::engagement::{config, ingest};
use crate::identities::said;
use crate::world::{World, counts, publish};

const DAY_MS: i64 = 86_400_000;
const NEWS: &str = "
policy: house
purposes: { news: { default: granted } }
channels: { email: { warm_up: { from: 60, to: 240, doubles_every: 1d } } }
safety_brake: { bounce_rate: 100% }
---
journey: news
policy: { purpose: news }
entry: [ { event: subscribed } ]
steps: { tell: { message: { content: note, channels: [email] } } }
---
content: note
variants: [ { channel: email, subject: Note, body: Hi } ]
";

/// Restarts the node at noon of a later day.
async fn restart_on(world: &mut World, today_ms: i64, day: i64) -> anyhow::Result<()> {
    let ahead_ms = today_ms + day * DAY_MS + DAY_MS / 2 - jiff::Timestamp::now().as_millisecond();
    (world.node).set_environment("JOURNEY_TEST_CLOCK_AHEAD_MS", &ahead_ms.to_string());
    world.crash().await?;
    said(&world.ctl, &["node", "clock", "accept"])
        .await
        .map(drop)
}

/// Waits until the day's limit is spent, and returns the forecast's notes.
async fn expect_sent(world: &World, n_sent: u64) -> anyhow::Result<String> {
    let n_counted = || async {
        let cohorts = counts(&world.client, "news").await.ok()?.email_cohorts;
        Some(cohorts.iter().map(|it| it.sent).sum::<u64>()).filter(|it| *it >= n_sent)
    };
    wait_until("the day's emails", n_counted).await?;
    let forecast = world.ctl.run(&["forecast"])?.stderr;
    assert_eq!(n_counted().await, Some(n_sent));
    Ok(forecast)
}

#[tokio::test]
async fn the_limit_grows_each_day_unless_many_emails_bounce() -> anyhow::Result<()> {
    let server = MailServer::start()?;
    let mut world = World::start_with(&config(&server, &free_address()?)).await?;
    let today_ms = jiff::Timestamp::now().as_millisecond() / DAY_MS * DAY_MS;
    restart_on(&mut world, today_ms, 1).await?;
    publish(&world.client, NEWS).await?;
    for number in 0..320 {
        let (customer, email) = (format!("c{number}"), format!("c{number}@mail.example"));
        ingest(
            &world.client,
            &customer,
            "identify",
            json!({ "email": email }),
        )
        .await?;
        ingest(&world.client, &customer, "subscribed", json!({})).await?;
    }
    let forecast = expect_sent(&world, 60).await?;
    assert!(
        forecast.contains("its limit is 60 messages today, and 240 on"),
        "{forecast}"
    );
    assert!(forecast.contains("Up to 260 messages wait"), "{forecast}");
    let explained = said(&world.ctl, &["customer", "explain", "c319"]).await?;
    assert!(explained.contains("warm-up"), "{explained}");

    // A restart does not renew the limit, and a transactional message does not wait for it.
    world.crash().await?;
    said(&world.ctl, &["message", "send", "note", "--customer", "c0"]).await?;
    wait_until("the transactional email", || async {
        (server.received().len() > 60).then_some(())
    })
    .await?;
    expect_sent(&world, 60).await?;

    server.answer("RCPT", Some("550 5.1.1 no such user"));
    restart_on(&mut world, today_ms, 2).await?;
    expect_sent(&world, 180).await?;
    restart_on(&mut world, today_ms, 3).await?;
    let forecast = expect_sent(&world, 300).await?;
    let hold = "It has not grown since yesterday, because the bounce rate of 100%";
    assert!(forecast.contains(hold), "{forecast}");
    Ok(())
}
