//! A whole parallel run in the console, from an unpublished draft to the first live message.

use jiff::Timestamp;
use journey_client::wire;
use journey_types::Value;
use tests::{Browser, Tab, wait_until};

use crate::console::open;
use crate::world::{World, accept, counts, event, event_with};

const DRAFT: &str = "
journey: trial
title: Free trial
entry: [ { event: signed_up } ]
policy: { purpose: service }
steps:
  hello: { message: { content: hello, channels: [email] }, next: wait }
  wait: { wait_until: [ { event: activated, next: tips }, { after: 7d, next: end } ] }
  tips: { message: { content: tips, channels: [email] } }
---
content: hello
variants: [ { channel: email, subject: Hello, body: Welcome } ]
---
content: tips
variants: [ { channel: email, subject: Tips, body: Read on } ]
";
const HEADER: &str = "customer_id,campaign_id,action_id,sent_at\n";

async fn click_all(tab: &Tab<'_>, names: &[&str], result: &str) -> anyhow::Result<()> {
    for name in names {
        tab.click(name).await?;
    }
    tab.wait_for_text(result).await
}

async fn load(world: &World, tab: &Tab<'_>, log: &str, result: &str) -> anyhow::Result<()> {
    let file = world.file("log.csv", log)?;
    tab.upload("Send log", file.as_ref()).await?;
    click_all(tab, &["Load"], result).await
}

async fn start(world: &World, tab: &Tab<'_>) -> anyhow::Result<()> {
    let request = wire::CreateDraftRequest {
        text: DRAFT.to_owned(),
        ..Default::default()
    };
    world.client.create_draft(request).await?;
    click_all(tab, &["Drafts", "Free trial", "Parallel run"], "Campaigns").await?;
    tab.check_accessibility().await?;
    for (label, names) in [("Campaigns", "7"), ("Hello", "1"), ("Tips", "2")] {
        tab.fill(label, names).await?;
    }
    let publish = ["Review and publish", "Publish"];
    click_all(tab, &publish, "This journey sends nothing.").await
}

async fn load_and_compare(world: &World, tab: &Tab<'_>) -> anyhow::Result<()> {
    tab.click("Load send log").await?;
    load(world, tab, "name,city\nAnn,Oslo\n", "needs a header").await?;
    load(world, tab, "PK\x03\x04", "is a workbook or an archive").await?;
    tab.fill("Time zone", "Mars").await?;
    load(world, tab, HEADER, "is not a time zone").await?;
    tab.fill("Time zone", "UTC").await?;
    load(world, tab, HEADER, "Nothing was loaded").await?;

    let now = Timestamp::now();
    let rows = format!("ann,7,1,{now}\nbob,Trial 2026,1,{now}\nnobody,7,1,{now}\nann,7,1,soon\n");
    let log = format!("{HEADER}{rows}");
    load(world, tab, &log, "matches no customer").await?;
    let result = tab.text("#result").await?;
    let result = Vec::from_iter(result.split_whitespace()).join(" ");
    let expected = "Loaded 1 Rejected 2 Other campaigns 1";
    assert!(result.contains(expected), "{result}");
    tab.check_accessibility().await?;

    // The published journey gets the missing campaign, and keeps its other names.
    click_all(tab, &["add the campaign"], "Parallel run: Free trial").await?;
    tab.fill("Campaigns", "7\nTrial 2026").await?;
    let publish = ["Review and publish", "Publish", "Load send log"];
    click_all(tab, &publish, "Time zone").await?;
    load(world, tab, &log, "Already loaded").await?;
    click_all(tab, &["See comparison"], "100% the same; 0 of 2 messages").await?;
    tab.check_accessibility().await
}

async fn go_live(world: &World, tab: &Tab<'_>) -> anyhow::Result<()> {
    click_all(tab, &["Go live", "Pause journey"], "Paused since").await?;
    tab.check_accessibility().await?;
    tab.click("Load send log").await?;
    let final_log = format!("{HEADER}ann,7,2,{}\n", Timestamp::now());
    load(world, tab, &final_log, "See comparison").await?;
    let publish = ["Go live", "Review and publish", "Publish"];
    click_all(tab, &publish, "It sends nothing until you resume it").await?;
    click_all(tab, &["Resume", "Resume now"], "The journey is running").await
}

#[tokio::test]
async fn a_marketer_starts_compares_and_ends_a_parallel_run() -> anyhow::Result<()> {
    let Some(browser) = Browser::start() else {
        return Ok(());
    };
    let world = World::start_in(tempfile::tempdir()?, &["--dev-inbox"]).await?;
    let (tab, client) = (open(&browser, &world).await?, &world.client);
    start(&world, &tab).await?;
    for id in ["ann", "bob"] {
        let email = [("email", Value::text(format!("{id}@example.org")))];
        accept(client, event_with(id, "1", "identify", &email)).await?;
        accept(client, event(id, "2", "signed_up")).await?;
    }
    load_and_compare(&world, &tab).await?;
    go_live(&world, &tab).await?;

    // The old tool has sent Ann's tips already.
    for id in ["ann", "bob"] {
        accept(client, event(id, "3", "activated")).await?;
    }
    let emails = wait_until("both customers to finish", async || {
        let is_done = counts(client, "trial").await.ok()?.completed == 2;
        let request = wire::ListInboxEmailsRequest::default();
        let emails = client.list_inbox_emails(request).await.ok()?.emails;
        (is_done && !emails.is_empty()).then_some(emails)
    });
    let emails = emails.await?;
    let emails = Vec::from_iter(emails.iter().map(|it| (&*it.recipient, &*it.subject)));
    assert_eq!(emails, [("bob@example.org", "Tips")]);
    Ok(())
}
