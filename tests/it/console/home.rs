//! The home page: first steps, today's totals over all journeys, and problems.

use journey_client::wire;
use tests::{Browser, wait_until};

use super::open;
use crate::world::{World, accept, event, publish};

/// Nobody takes the SMS, and the update fails for a customer without a name.
const JOURNEYS: &str = "\
journey: hello
entry: [ { event: signed_up } ]
goals: [ { id: order, event: ordered, value: '12.5' } ]
steps:
  greet: { message: { content: hello, channels: [sms] }, next: wait }
  wait: { delay: 1d }
---
content: hello
variants: [ { channel: sms, body: Hello } ]
---
journey: naming
title: Copy <b>names</b>
entry: [ { event: signed_up } ]
steps:
  copy: { update: { traits.nickname: customer.traits.name } }
";

#[tokio::test]
async fn the_home_page_adds_up_all_journeys_and_lists_their_problems() -> anyhow::Result<()> {
    let Some(browser) = Browser::start() else {
        return Ok(());
    };
    let world = World::start().await?;
    let tab = open(&browser, &world).await?;
    tab.click("Home").await?;
    tab.wait_for_text("Get started").await?;
    assert!(!tab.text("main").await?.contains("Not checked"));
    tab.check_accessibility().await?;

    publish(&world.client, JOURNEYS).await?;
    for customer in ["ann", "bob", "eve"] {
        accept(&world.client, event(customer, "1", "signed_up")).await?;
    }
    accept(&world.client, event("ann", "2", "ordered")).await?;
    // The page shows the sum of both journeys. After midnight, it is yesterday's value.
    let cards = "[...document.querySelectorAll('.card')].map((it) => it.innerText).join()";
    tab.wait_for(&format!(r"/Entries\s+(\d\s+)?6\s/.test({cards})"))
        .await?;
    tab.wait_for(&format!("{cards}.includes('12.50')")).await?;
    tab.wait_for_text("Delivery problem").await?;
    tab.click("Customers parked: Copy <b>names</b>").await?;
    tab.wait_for("location.pathname === '/console/journeys/naming'")
        .await?;

    let all = wire::GetReportRequest {
        journey: "*".to_owned(),
        metrics: vec!["entered".to_owned()],
        interval: "total".to_owned(),
        ..Default::default()
    };
    let report = wait_until("a report", async || {
        world.client.get_report(all.clone()).await.ok()
    });
    assert_eq!(report.await?.series[0].values, [6]);
    Ok(())
}
