//! A touchpoint map, and the forecast on its page and in the three reviews.

use journey_types::Value;
use tests::{Browser, Tab};

use super::open;
use crate::world::{World, accept, event, event_with};

const DOCUMENTS: &str = "\
journey: hello
title: Say hello
entry: [ { event: signed_up } ]
policy: { purpose: service }
steps:
  rest: { delay: 3d, next: greet }
  greet: { message: { content: hi, channels: [push] }, next: end }
---
content: hi
variants: [ { channel: push, body: Good to have you } ]
---
policy: house
purposes: { marketing: { default: granted } }
channels: { push: { cost: 0.25 } }
detectors: {}
---
segment: newcomers
when: history.count('signed_up') > 0
---
journey: tour
title: Offer a tour
entry: [ { api: enroll, where: \"'newcomers' in customer.segments\" } ]
steps: { rest: { delay: 1d } }
---
touchpoint_map: first_week
title: The first week
persona: { name: Nora <b>, segment: newcomers }
stages:
  - title: Start
    touchpoints:
      - { title: Waits, expect: positive, link: { journey: hello, steps: [rest] } }
      - { title: Is greeted, expect: positive, link: { journey: hello, steps: [greet] } }
";

/// Waits for an element, and checks its text with normalized white space.
async fn expect(tab: &Tab<'_>, selector: &str, texts: &[&str]) -> anyhow::Result<()> {
    let exists = format!("document.querySelector('{selector}') !== null");
    tab.wait_for(&exists).await?;
    let shown = tab.text(selector).await?;
    let shown = Vec::from_iter(shown.split_whitespace()).join(" ");
    for text in texts {
        assert!(shown.contains(text), "`{text}` in {selector}: {shown}");
    }
    Ok(())
}

async fn expect_change(tab: &Tab<'_>, texts: &[&str]) -> anyhow::Result<()> {
    expect(tab, ".forecast form:not(:has(input))", texts).await?;
    tab.check_accessibility().await
}

#[tokio::test]
async fn read_a_map_and_forecast_changes() -> anyhow::Result<()> {
    let Some(browser) = Browser::start() else {
        return Ok(());
    };
    let world = World::with_journeys(DOCUMENTS).await?;
    for customer in ["ann", "bob"] {
        let email = [("email", Value::text(format!("{customer}@example.org")))];
        accept(&world.client, event_with(customer, "1", "identify", &email)).await?;
        accept(&world.client, event(customer, "2", "signed_up")).await?;
    }
    let rating = event_with("ann", "3", "csat", &[("score", Value::Int(5))]);
    accept(&world.client, rating).await?;
    let tab = open(&browser, &world).await?;

    super::unfold_tools(&tab).await?;
    tab.click("Recommendations").await?;
    expect(&tab, "table.atlas", &["1 of 2 steps"]).await?;
    tab.click("Launch: Offer a tour").await?;
    tab.wait_for_text("2 customers would be affected").await?;
    tab.click("Reports").await?;
    expect(&tab, "table.overview", &["Say hello 2"]).await?;
    tab.click("The first week Nora <b>").await?;
    expect(&tab, ".persona", &["Nora <b>", "2 members"]).await?;
    let measured = "Very positive +0.60, 1 signal Too few signals Unknown";
    expect(&tab, ".touchpoints", &[measured, "100 % of 2 who entered"]).await?;
    tab.check_accessibility().await?;

    tab.click("Forecast").await?;
    expect(&tab, ".cards", &["Messages 2 Recipients 2 Cost 0.50"]).await?;
    tab.wait_for_text("ann (1), bob (1)").await?;
    tab.evaluate("document.querySelector('.calendar .shade-4').click()")?;
    expect(
        &tab,
        ".day:popover-open",
        &["Say hello 2 0.50", "push 2 0.50"],
    )
    .await?;
    tab.check_accessibility().await?;
    tab.press("Escape")?;
    reviews(&tab).await
}

async fn reviews(tab: &Tab<'_>) -> anyhow::Result<()> {
    tab.click("Journeys").await?;
    tab.click("Say hello").await?;
    tab.click("Accelerate").await?;
    tab.click("Review").await?;
    expect_change(
        tab,
        &["Change in messages 0", "Affected customers 2", "−2", "+2"],
    )
    .await?;

    tab.click("Journeys").await?;
    tab.click("Say hello").await?;
    tab.click("Edit").await?;
    tab.click("Wait 3 days").await?;
    tab.fill("Wait for", "50").await?;
    tab.click("Save").await?;
    tab.click("Review and publish").await?;
    // The two sign-ups repeat every week, and three of these weeks would have got the message.
    expect_change(tab, &["repeat their last week", "Change in messages −6"]).await?;
    tab.click("Also move the customers inside").await?;
    tab.select("Running waits", "Restart the wait now").await?;
    expect_change(tab, &["Change in messages −8", "Change in cost −2.00"]).await?;

    tab.click("Broadcasts").await?;
    tab.click("New broadcast").await?;
    tab.fill("Name", "March news").await?;
    tab.click("Create broadcast").await?;
    tab.click("Continue").await?;
    tab.fill("Subject", "Spring is here").await?;
    tab.click("Markdown").await?;
    tab.fill("Body", "Our spring range has arrived.").await?;
    tab.click("Continue").await?;
    tab.click("Review").await?;
    expect_change(tab, &["Change in messages +2", "Affected customers 2"]).await
}
