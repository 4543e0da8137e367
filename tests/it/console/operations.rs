//! Operations as buttons. Each effect is verified through the API.

use journey_client::wire::directive::Verb;
use journey_client::{Client, wire, wire_to_timestamp};
use journey_types::{TimeSpan, Timestamp};
use tests::{Browser, Tab, wait_until};

use super::open;
use crate::world::{World, accept, counts, event};

const JOURNEYS: &str = "\
journey: hello
title: Say hello
entry: [ { event: signed_up } ]
steps: { rest: { title: Rest, delay: 10d, next: more }, more: { title: More, delay: 30d, next: end } }
---
journey: help
title: Offer help
entry: [ { api: enroll } ]
steps: { think: { title: Think, delay: 1d, next: end } }
---
segment: buyers
when: history.count('bought') > 0
";
/// Submits the confirmation three times at once, and returns the paths that the responses lead to.
const SUBMIT_THRICE: &str = "Promise.all([1, 2, 3].map(() =>
    fetch(location.href, { method: 'post', body: new URLSearchParams({ reason: 'storm', by: 'Eve' }) })
        .then((it) => new URL(it.url).pathname))).then((it) => it.join(' '))";

async fn operations(client: &Client) -> anyhow::Result<Vec<wire::Operation>> {
    let listed = client.list_operations(wire::ListOperationsRequest::default());
    Ok(listed.await?.operations)
}

/// Ann's instance of `hello`.
async fn ann(client: &Client) -> anyhow::Result<wire::Instance> {
    let request = wire::ListInstancesRequest {
        customer_id: "ann".to_owned(),
        ..Default::default()
    };
    let instances = client.list_instances(request).await?.instances;
    let found = instances.into_iter().find(|it| it.journey == "hello");
    found.ok_or_else(|| anyhow::anyhow!("ann is not in the journey"))
}

async fn wait_until_due_at(client: &Client, at: Timestamp) -> anyhow::Result<()> {
    wait_until(&format!("ann's wait to end near {at}"), || async {
        let due_at = wire_to_timestamp(&ann(client).await.ok()?.next_timer_at?);
        (due_at.since(at).ms().abs() < 600_000).then_some(())
    })
    .await
}

async fn wait_until_active(client: &Client, n: u64) -> anyhow::Result<()> {
    wait_until(&format!("{n} active instances of help"), || async {
        (counts(client, "help").await.ok()?.active == n).then_some(())
    })
    .await
}

async fn open_journey(tab: &Tab<'_>, title: &str) -> anyhow::Result<()> {
    tab.click("Journeys").await?;
    tab.click(title).await
}

async fn confirm(tab: &Tab<'_>, dry_run: &str, button: &str) -> anyhow::Result<()> {
    tab.wait_for_text(dry_run).await?;
    tab.click(button).await?;
    tab.wait_for_text("is in effect").await
}

#[tokio::test]
async fn pause_accelerate_launch_and_revert() -> anyhow::Result<()> {
    let Some(browser) = Browser::start() else {
        return Ok(());
    };
    let world = World::with_journeys(JOURNEYS).await?;
    for customer in ["ann", "bob", "cy"] {
        accept(&world.client, event(customer, "1", "signed_up")).await?;
    }
    accept(&world.client, event("ann", "2", "bought")).await?;
    let tab = open(&browser, &world).await?;
    pause_and_resume(&tab, &world.client).await?;
    accelerate_and_revert(&tab, &world.client).await?;
    reschedule_and_skip(&tab, &world.client).await?;
    launch_and_revert(&tab, &world.client).await?;
    super::unfold_tools(&tab).await?;
    tab.click("Operations").await?;
    tab.wait_for_text("“storm”").await?;
    tab.wait_for_text("Reverted by operation 4").await?;
    tab.check_accessibility().await
}

async fn pause_and_resume(tab: &Tab<'_>, client: &Client) -> anyhow::Result<()> {
    open_journey(tab, "Say hello").await?;
    tab.click("Pause").await?;
    tab.fill("Reason", "Wrong link").await?;
    tab.wait_for_text("3 customers in the journey").await?;
    tab.click("Pause now").await?;
    tab.wait_for_text("The journey is paused").await?;
    let pause = operations(client).await?.remove(0);
    assert!(matches!(pause.directives[0].verb, Some(Verb::Pause(_))));
    assert_eq!(pause.reason, "Wrong link");
    super::unfold_tools(tab).await?;
    tab.click("Recommendations").await?;
    tab.check_accessibility().await?;
    tab.click("Resume: Say hello").await?;
    tab.click("Resume now").await?;
    tab.wait_for_text("The journey is running").await
}

async fn accelerate_and_revert(tab: &Tab<'_>, client: &Client) -> anyhow::Result<()> {
    let entered_at = wire_to_timestamp(&ann(client).await?.entered_at.unwrap());
    let after = |days| entered_at.plus(TimeSpan::from_days(days));
    open_journey(tab, "Say hello").await?;
    tab.click("Accelerate").await?;
    tab.select("Current step", "Rest").await?;
    tab.click("Review").await?;
    tab.wait_for_text("3 customers would be affected").await?;
    tab.wait_for_text("At step “Rest”").await?;
    tab.check_accessibility().await?;
    assert_eq!(
        operations(client).await?.len(),
        2,
        "a dry run starts nothing"
    );
    let paths = tab.evaluate(SUBMIT_THRICE)?;
    assert_eq!(paths, ["/console/operations/3"; 3].join(" "));
    confirm(tab, "Wait changed", "Accelerate now").await?;
    let listed = operations(client).await?;
    assert_eq!((listed.len(), &*listed[0].by), (3, "Eve"), "{listed:?}");
    wait_until_due_at(client, after(5)).await?;
    tab.wait_for_text("3 customers affected").await?;
    tab.click("Revert").await?;
    tab.wait_for_text("Sent messages are not recalled").await?;
    confirm(tab, "3 customers would be affected", "Revert now").await?;
    wait_until_due_at(client, after(10)).await
}

async fn reschedule_and_skip(tab: &Tab<'_>, client: &Client) -> anyhow::Result<()> {
    let year = jiff::Timestamp::now().in_tz("UTC")?.year() + 2;
    open_journey(tab, "Say hello").await?;
    tab.click("Reschedule").await?;
    tab.click("On a date").await?;
    tab.fill("Date and time", &format!("{year}-03-01T09:00"))
        .await?;
    tab.fill("Time zone", "Asia/Tokyo").await?;
    tab.select("Segment", "buyers").await?;
    tab.check_accessibility().await?;
    tab.click("Review").await?;
    confirm(tab, "1 customer would be affected", "Reschedule now").await?;
    let midnight = Timestamp::parse(&format!("{year}-03-01T00:00:00Z")).unwrap();
    wait_until_due_at(client, midnight).await?;

    open_journey(tab, "Say hello").await?;
    tab.click("Accelerate").await?;
    tab.click("Skip to a step").await?;
    tab.select("Target step", "More").await?;
    tab.click("Review").await?;
    tab.wait_for_text("Choose the current step").await?;
    tab.select("Current step", "Rest").await?;
    tab.click("Review").await?;
    confirm(tab, "Moved to another step", "Accelerate now").await?;
    tab.wait_for_text("3 customers affected").await?;
    assert_eq!(ann(client).await?.step, "more");
    Ok(())
}

async fn launch_and_revert(tab: &Tab<'_>, client: &Client) -> anyhow::Result<()> {
    open_journey(tab, "Offer help").await?;
    tab.click("Launch").await?;
    tab.click("A segment").await?;
    tab.click("Review").await?;
    tab.wait_for_text("The launch has no audience").await?;
    tab.click("Customers who match a condition").await?;
    tab.fill("Condition field", "plan").await?;
    tab.fill("Condition value", "pro").await?;
    tab.click("Review").await?;
    tab.wait_for_text("Where plan is “pro”").await?;
    tab.wait_for_text("No customers would be affected").await?;
    tab.click("Change options").await?;
    tab.click("A segment").await?;
    tab.select("Segment", "buyers").await?;
    tab.click("Review").await?;
    confirm(tab, "1 customer would be affected", "Launch now").await?;
    wait_until_active(client, 1).await?;
    tab.click("Revert").await?;
    confirm(tab, "Journey ended", "Revert now").await?;
    wait_until_active(client, 0).await?;

    open_journey(tab, "Offer help").await?;
    tab.click("Launch").await?;
    tab.click("Everybody").await?;
    tab.click("Spread evenly over time").await?;
    tab.click("Review").await?;
    confirm(tab, "would be affected", "Launch now").await?;
    tab.wait_for_text("Spreading").await?;
    tab.check_accessibility().await?;
    tab.click("Cancel").await?;
    tab.click("Cancel operation").await?;
    tab.wait_for_text("is cancelled").await?;
    assert!(operations(client).await?[0].cancelled_at.is_some());
    Ok(())
}

#[tokio::test]
async fn promote_a_canary_migrate_and_post_to_the_control_route() -> anyhow::Result<()> {
    let Some(browser) = Browser::start() else {
        return Ok(());
    };
    let world = World::with_journeys(JOURNEYS).await?;
    let client = &world.client;
    accept(client, event("ann", "1", "signed_up")).await?;
    let text = JOURNEYS.replacen("steps:", "migrate: { from: previous }\nsteps:", 1);
    let request = wire::PublishEditRequest {
        files: vec![wire::SourceFile {
            name: "test.yaml".to_owned(),
            text: text.replace("30d", "20d"),
        }],
        canary: "5%".to_owned(),
        ..Default::default()
    };
    client.publish_edit(request).await?;
    let tab = open(&browser, &world).await?;
    tab.click("Say hello").await?;
    tab.click("Promote canary").await?;
    confirm(&tab, "Moved to the new version", "Promote canary now").await?;
    tab.wait_for_text("1 customer affected").await?;
    assert_eq!(ann(client).await?.version, 2);
    open_journey(&tab, "Say hello").await?;
    tab.click("More operations").await?;
    tab.check_accessibility().await?;
    tab.click("Migrate").await?;
    tab.wait_for_text("No customers would be affected").await?;

    let pause = "fetch('/console/journeys/hello/control', { method: 'post',
        body: new URLSearchParams({ choice: 'pause', by: 'Eve' }) }).then((it) => it.text())";
    let page = tab.evaluate(pause)?.to_string();
    assert!(page.contains("The journey is paused"), "{page}");
    assert_eq!(operations(client).await?[0].by, "Eve");
    Ok(())
}
