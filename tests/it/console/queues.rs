//! A care agent claims, takes over and completes a task in the console.

use journey_client::wire;
use tests::Browser;

use super::open;
use crate::world::{World, accept, event};

const CARE: &str = r#"
journey: help
title: Win back
entry: [{ event: cancelled }]
steps:
  call: { task: { queue: care }, next: check }
  check:
    split:
      - { when: "vars.call.outcome == 'kept' && vars.call.discount >= 10", next: confirm }
      - { when: vars.call.wants_letter, next: end }
      - { else: end }
  confirm: { task: { queue: billing, input: { note: vars.call.note } }, next: end }
"#;

#[tokio::test]
async fn an_agent_takes_over_a_task_and_reports_its_result() -> anyhow::Result<()> {
    let Some(browser) = Browser::start() else {
        return Ok(());
    };
    let world = World::with_journeys(CARE).await?;
    let mut identify = event("c-17", "1", "identify");
    identify.properties_json =
        r#"{"first_name":"Ada","last_name":"<Byron>","email":"ada@shop.example","phone":"+44 20 7946 0000"}"#.to_owned();
    accept(&world.client, identify).await?;
    accept(&world.client, event("c-17", "2", "cancelled")).await?;

    let tab = open(&browser, &world).await?;
    tab.click("Customers").await?;
    tab.click("Support tasks").await?;
    tab.fill("Your name", "Mia").await?;
    tab.click("Save name").await?;
    tab.wait_for_text("Sign out").await?;
    assert_eq!(tab.text(".task h3").await?, "Ada <Byron>");
    tab.wait_for("document.querySelector('[href=\"tel:+442079460000\"]')")
        .await?;
    tab.wait_for_text("ada@shop.example").await?;

    // A colleague is faster.
    let request = wire::ListQueuesRequest {
        queue: "care".to_owned(),
        ..Default::default()
    };
    let id = world.client.list_queues(request).await?.tasks.remove(0).id;
    let claimed = world.ctl.run(&["queue", "claim", &id, "--agent", "Tom"])?;
    assert_eq!(claimed.code, 0, "{claimed:?}");
    tab.click("Claim").await?;
    tab.wait_for_text("Tom has claimed this task").await?;
    tab.click("Take over").await?;
    tab.click("Release").await?;
    tab.wait_for_text("Task released").await?;
    tab.click("Claim").await?;
    tab.click("Mine 1 claimed by you").await?;
    tab.wait_for_text("My tasks").await?;
    tab.check_accessibility().await?;

    tab.within("Outcome").click("Kept").await?;
    tab.within("Wants letter").click("No").await?;
    tab.fill("Discount", "15").await?;
    tab.fill("Note", "Stays for a year").await?;
    tab.click("Complete").await?;
    tab.wait_for_text("You have no tasks").await?;
    tab.click("billing 1 0 claimed").await?;
    tab.wait_for_text("note: Stays for a year").await
}
