//! Conditions on messages, groups of conditions, and the warnings about conditions.

use journey_client::wire;
use tests::{Browser, Tab, wait_until};

use super::open;
use crate::broadcasts::subscribers;
use crate::world::{accept, event, publish};

const LETTER: &str = "journey: letter\npolicy: { purpose: marketing }\nentry: [ { event: signed_up } ]\n\
                      steps: { send: { message: { content: news, channels: [email] } } }";
const TRACKING: &str = "policy: house\npurposes: { tracking: { default: granted } }\n\
                        tracking: { consent: tracking, domains: [shop.example] }";

async fn expect_size(tab: &Tab<'_>, text: &str) -> anyhow::Result<()> {
    tab.wait_for(&format!(
        "document.querySelector('#estimate .size')?.innerText === '{text}'"
    ))
    .await
}

async fn choose_message(row: &Tab<'_>, message: &str, operator: &str) -> anyhow::Result<()> {
    row.select("Condition type", "Message").await?;
    row.select("Message", message).await?;
    row.select("Operator", operator).await
}

async fn check_both_widths(tab: &Tab<'_>) -> anyhow::Result<()> {
    for width in [390, 1280] {
        tab.set_screen(width, "light")?;
        tab.check_accessibility().await?;
    }
    Ok(())
}

#[tokio::test]
async fn a_segment_combines_a_received_message_with_a_group() -> anyhow::Result<()> {
    let Some(browser) = Browser::start() else {
        return Ok(());
    };
    let world = subscribers().await?;
    publish(&world.client, LETTER).await?;
    for id in ["ann", "abroad", "unsubscribed"] {
        accept(&world.client, event(id, "9", "signed_up")).await?;
    }
    // The messages are sent before any condition counts them.
    wait_until("two received messages", async || {
        let request = wire::CountAudienceRequest {
            condition: "history.count('journeyd.message_sent') == 1".to_owned(),
            ..Default::default()
        };
        let counted = world
            .client
            .estimate_audience(request, std::time::Duration::MAX);
        (counted.await.ok()?.matching == 2).then_some(())
    })
    .await?;
    let tab = open(&browser, &world).await?;
    tab.click("Segments").await?;
    tab.click("New segment").await?;
    tab.fill("Segment name", "Readers").await?;
    tab.click("Create segment").await?;
    choose_message(&tab, "news: News", "was opened").await?;
    tab.wait_for_text("Open tracking is off").await?;
    tab.select("Operator", "was received").await?;
    expect_size(&tab, "2 customers").await?;

    tab.click("Add group").await?;
    let group = tab.within("Group 2");
    let (first, second) = (group.within("Condition 1"), group.within("Condition 2"));
    first.fill("Condition field", "country").await?;
    first.fill("Condition value", "JP").await?;
    expect_size(&tab, "1 customer").await?;
    second.fill("Condition field", "last_purchase").await?;
    second.select("Operator", "is not within the last").await?;
    second.fill("Period", "30").await?;
    expect_size(&tab, "2 customers").await?;
    tab.click("Save").await?;
    check_both_widths(&tab).await?;
    group.select("Match", "all conditions").await?;
    expect_size(&tab, "1 customer").await?;
    group.click("Add to group").await?;
    let third = group.within("Condition 3");
    third.fill("Condition field", "first_name").await?;
    third.fill("Condition value", "Ann").await?;
    expect_size(&tab, "0 customers").await?;
    third.click("Remove condition").await?;

    tab.click("Review and publish").await?;
    tab.click("Publish").await?;
    wait_until("one member", async || {
        let listed = world
            .client
            .list_segments(wire::ListSegmentsRequest::default());
        let mut segments = listed.await.ok()?.segments.into_iter();
        segments
            .any(|it| it.id == "readers" && it.members == 1)
            .then_some(())
    })
    .await?;
    tab.click("Segments").await?;
    tab.wait_for_text("the message “news” was received and (country is “JP” and last_purchase is not within the last 30 days)").await
}

#[tokio::test]
async fn a_journey_has_warnings_only_until_it_can_work() -> anyhow::Result<()> {
    let Some(browser) = Browser::start() else {
        return Ok(());
    };
    let world = subscribers().await?;
    accept(&world.client, event("ann", "9", "signed_up")).await?;
    let tab = open(&browser, &world).await?;
    let text = "journey: welcome\npolicy: { purpose: marketing }\nentry: [ { event: signed_up } ]\nsteps:\n  \
                hello: { message: { content: hello, channels: [email] }, next: wait }\n  \
                wait: { delay: 2d, next: branch }\n  \
                branch: { split: [ { when: \"history.count('email_clicked') > 0\", next: end }, { else: end } ] }\n---\n\
                content: hello\nvariants: [ { channel: email, subject: Hi, markdown: '[Look](https://shop.example/)' } ]\n";
    let request = wire::CreateDraftRequest {
        text: text.to_owned(),
        ..Default::default()
    };
    let draft = world
        .client
        .create_draft(request)
        .await?
        .draft
        .unwrap_or_default();
    tab.evaluate(&format!(
        "location.assign('/console/drafts/{}/canvas'); 0",
        draft.id
    ))?;
    tab.wait_for_text("No event named email_clicked").await?;
    tab.click("Choose a path").await?;
    choose_message(&tab.within("Branch 1"), "hello: Hi", "was clicked").await?;
    tab.click("Save").await?;
    tab.wait_for_text("Click tracking is off").await?;
    check_both_widths(&tab).await?;
    tab.click("Review and publish").await?;
    tab.wait_for("document.querySelector('.changes a[href=\"/console/settings/rules\"]') !== null")
        .await?;
    tab.check_accessibility().await?;

    tab.wait_for_text("shows no postal address").await?;
    publish(&world.client, TRACKING).await?;
    publish(&world.client, "brand: shop\naddress: 1 High Street").await?;
    tab.click("Canvas").await?;
    tab.wait_for_text("No errors").await?;
    let canvas = tab.text("main").await?;
    assert!(!canvas.to_lowercase().contains("warning"), "{canvas}");
    Ok(())
}
