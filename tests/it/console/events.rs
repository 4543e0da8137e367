//! The live event view and the rejected events in the console.

use journey_client::wire;
use tests::{Browser, http_post, http_request, wait_until};

use super::{follow, open};
use crate::world::{World, publish};

#[tokio::test]
async fn watch_an_event_fail_then_fix_the_schema_and_replay_it() -> anyhow::Result<()> {
    let Some(browser) = Browser::start() else {
        return Ok(());
    };
    let world = World::with_journeys(
        "journey: welcome\nentry: [{ event: signed_up }]\nsteps: { a: { delay: 1h } }\n---\n\
         schema: shop\nevents: { signed_up: { plan: int } }\n",
    )
    .await?;
    let track =
        |body: &str| http_request(world.node.http(), "POST /v1/track", &[], body.as_bytes());
    let tab = open(&browser, &world).await?;
    super::unfold_tools(&tab).await?;
    follow(&tab, "Events", "Waiting for events").await?;
    track(r#"{"userId":"ann","event":"signed_up","properties":{"plan":1}}"#)?;
    track(r#"{"userId":"bob","event":"signed_up","properties":{"plan":"<b>pro</b>"}}"#)?;
    track(r#"{"userId":"cem"}"#)?;
    for text in [
        "entered welcome",
        "schema_refused",
        "<b>pro</b>",
        "missing_field",
    ] {
        tab.wait_for_text(text).await?;
    }

    // Without a session, the pages are read-only.
    let discarded = http_post(world.node.http(), "/console/events/discard", "")?;
    assert_eq!(discarded.code, 403);

    publish(
        &world.client,
        "schema: shop\nevents: { signed_up: { plan: text } }\n",
    )
    .await?;
    follow(&tab, "Rejected events", "2 rejected events").await?;
    follow(&tab, "signed_up", "Rejected: signed_up").await?;
    follow(&tab, "Replay", "can trigger journeys").await?;
    follow(&tab, "Yes, replay", "1 of 1 replayed").await?;
    follow(&tab, "Discard all", "cannot be undone").await?;
    follow(&tab, "Yes, discard", "No rejected events").await
}

#[tokio::test]
async fn discard_all_keeps_an_event_that_the_list_did_not_show() -> anyhow::Result<()> {
    let Some(browser) = Browser::start() else {
        return Ok(());
    };
    let world = World::start().await?;
    let track =
        |body: &str| http_request(world.node.http(), "POST /v1/track", &[], body.as_bytes());
    let tab = open(&browser, &world).await?;
    super::unfold_tools(&tab).await?;
    follow(&tab, "Events", "Waiting for events").await?;
    track(r#"{"userId":"ann"}"#)?;
    tab.wait_for_text("missing_field").await?;
    follow(&tab, "Rejected events", "1 rejected event").await?;
    follow(&tab, "Discard all", "discard 1 rejected event").await?;

    track(r#"{"userId":"latecomer"}"#)?;
    wait_until("the second rejected event", || async {
        let request = wire::ListRejectedEventsRequest::default();
        let listed = world.client.list_rejected_events(request).await.ok()?;
        (listed.total == 2).then_some(())
    })
    .await?;
    follow(&tab, "Yes, discard", "1 of 1 discarded").await?;
    tab.wait_for_text("1 rejected event").await
}
