//! The template gallery and the canvas: a welcome journey from the first step to the delivered email.

mod parallel_run;

use journey_client::wire;
use journey_types::Value;
use tests::{Browser, Tab, http_get, wait_until};

use super::open;
use crate::world::{World, accept, event, event_with};

const SUBJECT: &str = "Good to have you";
const AFTER_WAIT: &str = "Add step after Wait 1 second";
/// The names of the steps on the canvas, from top to bottom.
const STEPS: &str =
    "[...document.querySelectorAll('.graph [data-step]')].map((it) => it.ariaLabel).join(' > ')";

async fn expect_steps(tab: &Tab<'_>, steps: &str) -> anyhow::Result<()> {
    tab.wait_for(&format!("{STEPS} === {steps:?}")).await
}

async fn add(tab: &Tab<'_>, edge: &str, kind: &str) -> anyhow::Result<()> {
    tab.click(edge).await?;
    tab.within("Side panel").click(kind).await
}

/// A trigger, a wait, a branch for customers on the gold plan, and an email.
async fn build(tab: &Tab<'_>) -> anyhow::Result<()> {
    tab.click("Create journey").await?;
    tab.check_accessibility().await?;
    tab.fill("Journey name", "Hello, world").await?;
    tab.click("Create journey").await?;
    tab.wait_for_text("The journey has no steps").await?;
    tab.click("Trigger").await?;
    tab.fill("Event name", "signed_up").await?;
    // Leaving the panel saves it.
    tab.click("Add step after the trigger").await?;
    tab.wait_for_text("Event signed_up").await?;
    tab.check_accessibility().await?;
    tab.within("Side panel").click("Wait").await?;
    tab.fill("Wait for", "1").await?;
    tab.select("Wait for unit", "seconds").await?;
    tab.click("Save").await?;
    add(tab, AFTER_WAIT, "Branch").await?;
    let condition = tab.within("Branch 1");
    condition.fill("Condition field", "plan").await?;
    condition.select("Operator", "is").await?;
    condition.fill("Condition value", "gold").await?;
    tab.click("Save").await?;
    tab.check_accessibility().await?;
    let branch = "Add step after Choose a path: If plan is “gold”";
    add(tab, branch, "Message").await?;
    tab.click("Edit message").await?;
    tab.fill("Subject", SUBJECT).await?;
    tab.click("Markdown").await?;
    tab.fill("Body", "Your **gold** plan is ready.").await?;
    tab.click("Canvas").await?;
    tab.wait_for_text("No errors").await
}

/// Each gesture is undone, so the journey is the same afterwards.
async fn reconnect_delete_and_undo(tab: &Tab<'_>) -> anyhow::Result<()> {
    let all = format!("Wait 1 second > Choose a path > {SUBJECT}");
    expect_steps(tab, &all).await?;
    tab.click(AFTER_WAIT).await?;
    tab.select("Next step", SUBJECT).await?;
    tab.click("Connect: Next step").await?;
    tab.wait_for_text("No customer can reach this step").await?;
    tab.click("Choose a path").await?;
    tab.click("Delete step").await?;
    expect_steps(tab, &format!("Wait 1 second > {SUBJECT}")).await?;
    tab.wait_for_text("No errors").await?;
    assert!(!yaml(tab).await?.contains("split"));
    tab.click("Undo").await?;
    tab.wait_for_text("No customer can reach this step").await?;
    tab.press("Control+z")?;
    expect_steps(tab, &all).await?;
    tab.wait_for_text("No errors").await?;
    // A message that only the draft has is deleted with its step.
    tab.click(SUBJECT).await?;
    tab.click("Delete step").await?;
    expect_steps(tab, "Wait 1 second > Choose a path").await?;
    assert!(!yaml(tab).await?.contains(SUBJECT));
    tab.click("Undo").await?;
    expect_steps(tab, &all).await?;
    let yaml = yaml(tab).await?;
    for part in ["event: signed_up", "delay: 1s", "split", "gold", SUBJECT] {
        assert!(yaml.contains(part), "no `{part}` in {yaml}");
    }
    Ok(())
}

/// The text of the YAML view. Returns to the canvas.
async fn yaml(tab: &Tab<'_>) -> anyhow::Result<String> {
    tab.click("YAML").await?;
    let text = tab.evaluate("document.querySelector('textarea[name=text]').value")?;
    tab.click("Canvas").await?;
    Ok(text.as_str().unwrap().to_owned())
}

async fn sign_up(world: &World, customer: &str, plan: &str) -> anyhow::Result<()> {
    let address = Value::text(format!("{customer}@example.org"));
    let traits = [("email", address), ("plan", Value::text(plan))];
    let consent = [
        ("purpose", Value::text("marketing")),
        ("granted", Value::Bool(true)),
    ];
    let client = &world.client;
    accept(client, event_with(customer, "1", "identify", &traits)).await?;
    accept(client, event_with(customer, "2", "consent", &consent)).await?;
    accept(client, event(customer, "3", "signed_up")).await
}

#[tokio::test]
async fn a_welcome_journey_is_built_on_the_canvas_and_sends_its_email() -> anyhow::Result<()> {
    let Some(browser) = Browser::start() else {
        return Ok(());
    };
    let world = World::start_in(tempfile::tempdir()?, &["--dev-inbox"]).await?;
    let tab = open(&browser, &world).await?;
    build(&tab).await?;
    reconnect_delete_and_undo(&tab).await?;

    let path = tab.evaluate("location.pathname")?;
    let read_only = http_get(world.node.http(), path.as_str().unwrap())?.body;
    let is_shown = read_only.contains(SUBJECT) && !read_only.contains("Add step");
    assert!(is_shown, "{read_only}");

    tab.click("Review and publish").await?;
    tab.click("Publish").await?;
    tab.wait_for_text("Published").await?;
    sign_up(&world, "ann", "gold").await?;
    sign_up(&world, "ben", "free").await?;
    let page = format!("http://{}/console/journeys/hello_world", world.node.http());
    tab.visit(&page).await?;
    let flows = "[...document.querySelectorAll('.graph .volume')].map((it) => it.innerText).join()";
    let expected = "2,2,1 · 50 %,1 · 50 %,1";
    tab.wait_for(&format!("{flows} === {expected:?}")).await?;
    tab.check_accessibility().await?;
    let emails = wait_until("the email", async || {
        let request = wire::ListInboxEmailsRequest::default();
        let emails = world.client.list_inbox_emails(request).await.ok()?.emails;
        (!emails.is_empty()).then_some(emails)
    });
    let emails = emails.await?;
    let emails: Vec<_> = emails
        .iter()
        .map(|it| (&*it.recipient, &*it.subject))
        .collect();
    assert_eq!(emails, [("ann@example.org", SUBJECT)]);

    create_from_templates(&tab).await
}

/// A taken id gets a number, and a name in another script is transliterated.
async fn create_from_templates(tab: &Tab<'_>) -> anyhow::Result<()> {
    for (name, id) in [("Hello, world", "hello_world_2"), ("Корзина", "korzina")] {
        tab.click("Journeys").await?;
        tab.click("Create journey").await?;
        tab.click("Abandoned cart").await?;
        tab.fill("Journey name", name).await?;
        tab.click("Create journey").await?;
        tab.wait_for_text("No errors").await?;
        assert_eq!(tab.text("h1").await?, name);
        assert!(yaml(tab).await?.contains(&format!("journey: {id}\n")));
    }
    Ok(())
}
