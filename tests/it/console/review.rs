//! Drafts and the publish review in a browser: live edits, and conflicts between two authors.

use journey_client::wire;
use tests::{Browser, Tab, wait_until};

use super::{YAML, open};
use crate::world::{World, accept, event, publish};

const DAY_SECONDS: i64 = 86_400;
const HELLO: &str = "\
# Greets new customers.
journey: hello
title: Say hello
entry: [ { event: signed_up } ]
steps:
  rest: { delay: 2d, next: greet }
  greet: { message: { content: hi, channels: [push] }, next: end }
---
content: hi
variants: [ { channel: push, body: Good to have you } ]
";

/// Waits until a customer is on a version, and returns the length of the running wait in days.
async fn wait_days(world: &World, customer: &str, version: u32) -> anyhow::Result<i64> {
    wait_until("the customer is on the version", async || {
        let request = wire::ListInstancesRequest {
            customer_id: customer.to_owned(),
            ..Default::default()
        };
        let mut found = world.client.list_instances(request).await.ok()?;
        let instance = found.instances.pop()?;
        let seconds = instance.next_timer_at?.seconds - instance.step_entered_at?.seconds;
        (instance.version == version).then_some((seconds + 60) / DAY_SECONDS)
    })
    .await
}

async fn live(world: &World, kind: &str, id: &str) -> anyhow::Result<wire::Document> {
    let request = wire::GetDocumentRequest {
        kind: kind.to_owned(),
        id: id.to_owned(),
        version: 0,
    };
    Ok(world.client.get_document(request).await?.document.unwrap())
}

async fn drafts(world: &World) -> anyhow::Result<Vec<wire::Draft>> {
    let request = wire::ListDraftsRequest::default();
    Ok(world.client.list_drafts(request).await?.drafts)
}

async fn edit(tab: &Tab<'_>, world: &World) -> anyhow::Result<()> {
    let page = format!("http://{}/console/journeys/hello", world.node.http());
    tab.visit(&page).await?;
    tab.click("Edit").await
}

async fn set_wait(tab: &Tab<'_>, from: &str, days: &str) -> anyhow::Result<()> {
    tab.click(from).await?;
    tab.fill("Wait for", days).await?;
    tab.click("Save").await
}

#[tokio::test]
async fn change_a_wait_for_the_customers_inside() -> anyhow::Result<()> {
    let Some(browser) = Browser::start() else {
        return Ok(());
    };
    let world = World::with_journeys(HELLO).await?;
    for customer in ["ann", "bob"] {
        accept(&world.client, event(customer, "1", "signed_up")).await?;
    }
    assert_eq!(wait_days(&world, "ann", 1).await?, 2);
    let tab = open(&browser, &world).await?;
    edit(&tab, &world).await?;
    set_wait(&tab, "Wait 2 days", "5").await?;
    tab.click("Review and publish").await?;
    tab.wait_for_text("from Wait 2 days to Wait 5 days").await?;
    tab.wait_for_text("Continue at “Wait 5 days”: 2").await?;
    tab.click("Also move the customers inside").await?;
    let rule = "Recalculate from when the wait began";
    tab.select("Running waits", rule).await?;
    tab.check_accessibility().await?;
    tab.click("Publish").await?;
    tab.wait_for_text("are moving to the new version").await?;
    tab.wait_for_text("View the operation").await?;
    for customer in ["ann", "bob"] {
        assert_eq!(wait_days(&world, customer, 2).await?, 5);
    }
    assert!(drafts(&world).await?.is_empty());
    let source = live(&world, "journey", "hello").await?.source;
    assert!(
        source.starts_with("# Greets") && source.contains("recompute"),
        "{source}"
    );

    // The `migrate` section of that publish does not apply to the next one.
    edit(&tab, &world).await?;
    set_wait(&tab, "Wait 5 days", "9").await?;
    tab.click("Review and publish").await?;
    // Two requests at once, as from a double click without the script.
    let twice = "const body = new URLSearchParams(new FormData(document.forms.publish)); \
                 Promise.all([1, 2].map(() => fetch('publish', { method: 'post', body }))) \
                 .then((all) => { window.statuses = all.map((it) => it.status).join(); }); true";
    tab.evaluate(twice)?;
    tab.wait_for("window.statuses !== undefined").await?;
    assert_eq!(tab.evaluate("window.statuses")?, "200,200");
    let published = live(&world, "journey", "hello").await?;
    assert!(
        published.version == 3 && !published.source.contains("migrate"),
        "{published:?}"
    );
    accept(&world.client, event("cy", "1", "signed_up")).await?;
    assert_eq!(wait_days(&world, "cy", 3).await?, 9);

    // A new name takes effect and moves nobody.
    edit(&tab, &world).await?;
    tab.click("YAML").await?;
    let renamed = drafts(&world).await?[0]
        .text
        .replace("Say hello", "Greeting");
    tab.fill(YAML, &renamed).await?;
    tab.click("Review and publish").await?;
    tab.wait_for_text("from Say hello to Greeting").await?;
    tab.click("Publish").await?;
    tab.wait_for_text("The changes are live").await?;
    assert_eq!(tab.text("h1").await?.trim(), "Greeting");
    assert_eq!(wait_days(&world, "ann", 2).await?, 5);
    assert_eq!(wait_days(&world, "cy", 3).await?, 9);
    release_a_canary(&tab, &world).await
}

/// A canary starts with the chosen share, and blocks the next publish.
async fn release_a_canary(tab: &Tab<'_>, world: &World) -> anyhow::Result<()> {
    edit(tab, world).await?;
    set_wait(tab, "Wait 9 days", "3").await?;
    tab.click("Review and publish").await?;
    tab.click("Canary release").await?;
    tab.fill("Share of new customers (%)", "10").await?;
    tab.click("Publish").await?;
    tab.wait_for_text("The canary release has started").await?;
    let request = wire::ListJourneysRequest::default();
    let journeys = world.client.list_journeys(request).await?.journeys;
    assert_eq!(journeys[0].canary, "10%");
    edit(tab, world).await?;
    set_wait(tab, "Wait 3 days", "4").await?;
    tab.click("Review and publish").await?;
    tab.wait_for_text("has a running canary release").await
}

#[tokio::test]
async fn two_authors_never_overwrite_each_other() -> anyhow::Result<()> {
    let Some(browser) = Browser::start() else {
        return Ok(());
    };
    let world = World::with_journeys(HELLO).await?;
    let first = open(&browser, &world).await?;
    edit(&first, &world).await?;
    first.click("Wait 2 days").await?;
    let second = open(&browser, &world).await?;
    edit(&second, &world).await?;
    set_wait(&second, "Wait 2 days", "3").await?;

    first.fill("Wait for", "4").await?;
    first.click("Save").await?;
    first.wait_for_text("changed elsewhere").await?;
    let has_input = "[...document.querySelectorAll('input')].some((it) => it.value === '4')";
    assert_eq!(first.evaluate(has_input)?, true);
    // The second click of a double click does not discard the rejected input.
    let link = r#"document.querySelector('a[href="/console/drafts"]')"#;
    first.evaluate(&format!("{link}.click(); {link}.click(); true"))?;
    first.wait_for_text("repeat your action").await?;
    first.settle().await?;
    assert_eq!(first.evaluate(has_input)?, true);
    first.click("Load the latest version").await?;
    first.wait_for_text("Wait 3 days").await?;
    assert_eq!(first.text("#kept-input pre").await?, "4");
    first.check_accessibility().await?;
    first.click("Dismiss").await?;

    // A review is out of date when the draft changes.
    second.click("Review and publish").await?;
    first.click("YAML").await?;
    first.fill(YAML, &HELLO.replace("2d", "6d")).await?;
    let saved = async || {
        drafts(&world)
            .await
            .ok()?
            .pop()
            .filter(|it| it.text.contains("6d"))
    };
    let draft = wait_until("the YAML is saved", saved).await?;
    second.click("Publish").await?;
    second.wait_for_text("Your review is out of date").await?;

    // The YAML view keeps a text that it cannot save.
    first
        .wait_for("!document.body.innerText.includes('Saving…')")
        .await?;
    first.evaluate(
        "addEventListener('visibilitychange', (it) => it.stopPropagation(), true); true",
    )?;
    let request = wire::SaveDraftRequest {
        id: draft.id,
        revision: draft.revision,
        text: HELLO.replace("2d", "7d"),
        bases: Vec::new(),
    };
    world.client.save_draft(request).await?;
    first.fill(YAML, &HELLO.replace("2d", "8d")).await?;
    first.wait_for_text("Your text is not saved").await?;
    first.check_accessibility().await?;
    first.click("Save a copy").await?;
    let both = async || drafts(&world).await.ok().filter(|it| it.len() == 2);
    let both = wait_until("the copy is saved", both).await?;
    for wait in ["7d", "8d"] {
        assert!(both.iter().any(|it| it.text.contains(wait)), "{both:?}");
    }

    // Somebody publishes the journey and its message from a file.
    let theirs = HELLO.replace("2d", "1d").replace("Good", "Great");
    publish(&world.client, &theirs).await?;
    second.click("Review again").await?;
    second
        .wait_for_text("from Wait 2 days to Wait 1 day")
        .await?;
    second.click("Publish").await?;
    second.wait_for_text("would overwrite somebody").await?;
    second.click("Overwrite the other changes").await?;
    second.click("Publish").await?;
    second.wait_for_text("Published.").await?;
    assert!(
        live(&world, "journey", "hello")
            .await?
            .source
            .contains("7d")
    );
    assert!(
        live(&world, "content", "hi")
            .await?
            .source
            .contains("Great")
    );
    Ok(())
}
