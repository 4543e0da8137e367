//! Everyday tasks, each starting from the first page.

use journey_client::wire::outcome::Result as Outcome;
use journey_client::{WorkerMessage, wire};
use journey_types::Value;
use tests::{Browser, wait_until};

use super::{YAML, find, follow, open};
use crate::world::{World, accept, event, event_with, publish};

/// Greets each customer who signs up, and then waits.
const HELLO: &str = "\
journey: hello
title: Say hello
entry: [ { event: signed_up } ]
steps: { greet: { message: { content: hi, channels: [push] }, next: rest }, rest: { delay: 2d, next: end } }
---
content: hi
variants: [ { channel: push, body: Good to hav you } ]
";

/// Offers need an opt-in.
const OFFERS: &str = "\
policy: house
purposes: { marketing: { default: denied } }
---
journey: offer
title: Bring back carts
entry: [ { event: cart_left } ]
policy: { purpose: marketing }
steps: { say: { message: { content: cart, channels: [push] }, next: end } }
---
content: cart
variants: [ { channel: push, body: Your cart waits } ]
";

/// Two attempts, with almost no backoff.
const TWO_ATTEMPTS: &str = "\
[channels.push.retry]
attempts-max = 2
pause-first = '10ms'
pause-max = '20ms'
";

const NO_CONSENT: &str = "the customer has no consent for this purpose";

#[tokio::test]
async fn find_out_why_ann_got_no_message() -> anyhow::Result<()> {
    let Some(browser) = Browser::start() else {
        return Ok(());
    };
    let world = World::with_journeys(OFFERS).await?;
    accept(&world.client, event("ann", "1", "cart_left")).await?;
    let tab = open(&browser, &world).await?;
    find(&tab, "ann").await?;
    tab.wait_for_text(NO_CONSENT).await
}

#[tokio::test]
async fn publish_a_corrected_text() -> anyhow::Result<()> {
    let Some(browser) = Browser::start() else {
        return Ok(());
    };
    let world = World::with_journeys(HELLO).await?;
    let tab = open(&browser, &world).await?;
    follow(&tab, "Say hello", "Step details").await?;
    follow(&tab, "YAML", "No errors").await?;
    tab.focus_on(YAML)?;
    tab.press("Control+a")?;
    tab.type_text(&HELLO.replace("hav you", "have you"))?;
    tab.wait_for("document.querySelector('#messages').innerText.includes('Good to have you')")
        .await?;
    follow(&tab, "Review and publish", "Ready to publish").await?;
    follow(&tab, "Publish", "Published.").await?;
    let request = wire::GetDocumentRequest {
        kind: "content".to_owned(),
        id: "hi".to_owned(),
        version: 0,
    };
    let live = world.client.get_document(request).await?.document.unwrap();
    assert_eq!(live.version, 2);
    assert!(live.source.contains("Good to have you"), "{}", live.source);
    Ok(())
}

#[tokio::test]
async fn write_a_journey_with_a_mistake_and_fix_it() -> anyhow::Result<()> {
    let Some(browser) = Browser::start() else {
        return Ok(());
    };
    let world = World::start().await?;
    let tab = open(&browser, &world).await?;
    follow(&tab, "YAML editor", "Problems").await?;
    tab.focus_on(YAML)?;
    tab.press("Control+a")?;
    let first = "journey: first\nentry: [{ event: signed_up }]\nsteps: { wait: { delay: 1d, next: ennd } }\n";
    tab.type_text(first)?;
    tab.wait_for_text("there is no step ennd").await?;
    tab.press("Control+a")?;
    tab.type_text(&first.replace("ennd", "end"))?;
    tab.wait_for_text("No errors in 1 document").await?;
    follow(&tab, "Review and publish", "Ready to publish").await?;
    follow(&tab, "Publish", "Published.").await?;
    let request = wire::ListJourneysRequest::default();
    let journeys = world.client.list_journeys(request).await?.journeys;
    assert_eq!(journeys[0].id, "first");
    Ok(())
}

#[tokio::test]
async fn typing_continues_when_the_editor_script_arrives_late() -> anyhow::Result<()> {
    let Some(browser) = Browser::start() else {
        return Ok(());
    };
    let world = World::start().await?;
    let tab = open(&browser, &world).await?;
    tab.hold_requests("*/write.js*")?;
    tab.focus_on("YAML editor")?;
    tab.press("Enter")?;
    tab.wait_for("document.readyState === 'interactive' && document.getElementById('write')")
        .await?;
    tab.focus_on(YAML)?;
    tab.press("Control+a")?;
    tab.type_text("journey: x")?;
    tab.press("Shift+ArrowLeft")?;
    tab.release_requests()?;
    assert_eq!(tab.text(".editor").await?, "journey: x");
    let status = tab.text("#write [role=status]").await?;
    assert!(status.starts_with("Your draft is saved"), "{status}");
    tab.type_text("first")?;
    assert_eq!(tab.text(".editor").await?, "journey: first");
    Ok(())
}

#[tokio::test]
async fn see_which_step_fails_and_for_whom() -> anyhow::Result<()> {
    let Some(browser) = Browser::start() else {
        return Ok(());
    };
    // The message fails for a customer without a name.
    let greeting = "\"Dear {{ customer.traits.name }}\"";
    let world = World::with_journeys(&HELLO.replace("Good to hav you", greeting)).await?;
    accept(&world.client, event("bob", "1", "signed_up")).await?;
    let tab = open(&browser, &world).await?;
    tab.wait_for_text("Steps failing").await?;
    follow(&tab, "Say hello", "Skip reasons").await?;
    tab.wait_for_text("step greet").await?;
    follow(&tab, "bob", "Active journeys").await
}

#[tokio::test]
async fn find_the_customers_at_a_step() -> anyhow::Result<()> {
    let Some(browser) = Browser::start() else {
        return Ok(());
    };
    let world = World::with_journeys(HELLO).await?;
    accept(&world.client, event("ann", "1", "signed_up")).await?;
    let tab = open(&browser, &world).await?;
    follow(&tab, "Say hello", "Step details").await?;
    follow(&tab, "Wait 2 days", "1 instance at this step").await?;
    follow(&tab, "ann", "Active journeys").await
}

#[tokio::test]
async fn pause_and_resume_a_journey() -> anyhow::Result<()> {
    let Some(browser) = Browser::start() else {
        return Ok(());
    };
    let world = World::with_journeys(HELLO).await?;
    accept(&world.client, event("ann", "1", "signed_up")).await?;
    let control = || async {
        let request = wire::GetJourneyControlRequest {
            id: "hello".to_owned(),
            allow_partial: false,
        };
        world.client.get_journey_control(request).await
    };
    let tab = open(&browser, &world).await?;
    follow(&tab, "Say hello", "Active customers").await?;
    tab.click("Pause").await?;
    tab.click("Change options").await?;
    tab.click("Queue events").await?;
    tab.click("Review").await?;
    tab.wait_for_text("1 customer in the journey").await?;
    tab.fill("Your name", "Eve").await?;
    follow(&tab, "Pause now", "The journey is paused").await?;
    accept(&world.client, event("bob", "1", "signed_up")).await?;
    assert_eq!(control().await?.paused.unwrap().by, "Eve");
    tab.click("Resume").await?;
    tab.wait_for_text("Timers are shifted by the length")
        .await?;
    tab.wait_for_text("1 customer would be affected").await?;
    tab.wait_for_text("Entered the journey").await?;
    follow(&tab, "Resume now", "The journey is running").await?;
    assert_eq!(control().await?.paused, None);
    Ok(())
}

#[tokio::test]
async fn see_which_messages_policies_skipped_today() -> anyhow::Result<()> {
    let Some(browser) = Browser::start() else {
        return Ok(());
    };
    let world = World::with_journeys(OFFERS).await?;
    for customer in ["ann", "bob"] {
        accept(&world.client, event(customer, "1", "cart_left")).await?;
    }
    let tab = open(&browser, &world).await?;
    super::unfold_tools(&tab).await?;
    follow(&tab, "Policies", NO_CONSENT).await?;
    tab.wait_for("document.querySelectorAll('.card b')[1].innerText === '2'")
        .await?;
    follow(&tab, "bob", "Active journeys").await
}

#[tokio::test]
async fn record_an_opt_in() -> anyhow::Result<()> {
    let Some(browser) = Browser::start() else {
        return Ok(());
    };
    let world = World::with_journeys(OFFERS).await?;
    accept(&world.client, event("ann", "1", "seen")).await?;
    let tab = open(&browser, &world).await?;
    find(&tab, "ann").await?;
    tab.click("Another topic or channel").await?;
    tab.focus_on("Topic")?;
    tab.type_text("marketing")?;
    follow(&tab, "Opt in", "Saved: the customer opted in").await?;
    let request = wire::GetCustomerRequest {
        customer_id: "ann".to_owned(),
        ..Default::default()
    };
    let customer = world.client.get_customer(request).await?.customer.unwrap();
    let answers = customer.consents.iter();
    let answers: Vec<_> = answers.map(|it| (&*it.purpose, it.granted)).collect();
    assert_eq!(answers, [("marketing", true)]);
    Ok(())
}

#[tokio::test]
async fn replay_a_dead_letter() -> anyhow::Result<()> {
    let Some(browser) = Browser::start() else {
        return Ok(());
    };
    let world = World::start_with(TWO_ATTEMPTS).await?;
    publish(&world.client, HELLO).await?;
    accept(&world.client, event("ann", "1", "signed_up")).await?;
    let mut session = world.client.work(wire::Subscribe::default()).await?;
    for _ in 0..2 {
        let effect = loop {
            if let WorkerMessage::Effect(effect) = session.next().await? {
                break effect;
            }
        };
        let outcome = wire::Outcome {
            effect_id: effect.effect_id.clone(),
            attempt: effect.attempt,
            result: Outcome::FailedForNow.into(),
            reason: "the provider is down".to_owned(),
            ..Default::default()
        };
        session.settle(vec![outcome]).await?;
    }
    let held = || async {
        let request = wire::ListSetAsideRequest::default();
        let answer = world.client.list_dead_letters(request).await.ok()?;
        answer.held.map(|held| held.count)
    };
    let is_there = || async { (held().await? == 1).then_some(()) };
    wait_until("the dead letter", is_there).await?;

    let tab = open(&browser, &world).await?;
    super::unfold_tools(&tab).await?;
    follow(&tab, "Dead letters", "the provider is down").await?;
    tab.focus_on("Select row for ann")?;
    tab.press("Space")?;
    follow(&tab, "Replay selected…", "Replay 1 dead letter?").await?;
    follow(&tab, "Yes, replay", "1 dead letter replayed").await?;
    assert_eq!(held().await, Some(0));
    Ok(())
}

#[tokio::test]
async fn set_a_global_variable() -> anyhow::Result<()> {
    let Some(browser) = Browser::start() else {
        return Ok(());
    };
    let declared = "context: { call_centre_wait: { type: text, default: short } }\n";
    let world = World::with_journeys(declared).await?;
    let tab = open(&browser, &world).await?;
    super::unfold_tools(&tab).await?;
    follow(&tab, "Policies", "Global variables").await?;
    tab.focus_on("call_centre_wait: value")?;
    tab.type_text("long")?;
    follow(&tab, "Set", "call_centre_wait is now \"long\"").await?;
    let request = wire::ListContextRequest::default();
    let facts = world.client.list_context(request).await?.facts;
    assert_eq!(facts[0].value_json, "\"long\"");
    Ok(())
}

#[tokio::test]
async fn see_which_arm_of_an_experiment_is_ahead() -> anyhow::Result<()> {
    let Some(browser) = Browser::start() else {
        return Ok(());
    };
    let journey = "\
journey: offer
entry: [ { event: signed_up } ]
goals: [ { id: bought, event: bought } ]
steps:
  greet: { experiment: { arms: { a: { weight: 50, next: end }, b: { weight: 50, next: buy } } } }
  buy: { emit: { event: bought } }
";
    let world = World::with_journeys(journey).await?;
    let numbers: Vec<i64> = (0..1_500).collect();
    for numbers in numbers.chunks(500) {
        let events = numbers.iter().map(|number| {
            let properties = [("number", Value::Int(*number))];
            event_with(&format!("c{number}"), "1", "signed_up", &properties)
        });
        let request = wire::IngestRequest {
            events: events.collect(),
            mode: 0,
        };
        world.client.ingest(request).await?;
    }
    let tab = open(&browser, &world).await?;
    follow(&tab, "offer", "A/B test greet").await?;
    tab.wait_for_text("b is better than a").await
}

#[tokio::test]
async fn complete_a_task_and_see_the_customers_emotion() -> anyhow::Result<()> {
    let Some(browser) = Browser::start() else {
        return Ok(());
    };
    let world = World::with_journeys(crate::care::BANK).await?;
    crate::care::struggle(&world).await?;
    let tab = open(&browser, &world).await?;
    tab.click("Customers").await?;
    follow(&tab, "Support tasks", "managers").await?;
    tab.click("care 1 0 claimed").await?;
    tab.wait_for_text("the same thing failed again").await?;
    tab.click("Complete without claiming").await?;
    follow(&tab, "Complete", "No open tasks").await?;
    find(&tab, "ann").await?;
    tab.wait_for_text("having a hard time").await
}
