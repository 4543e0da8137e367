//! The forms for the sender and the rules, and the setup checklist that leads to them.

mod roles;

use anyhow::Context as _;
use journey_client::wire;
use serde_json::json;
use tests::{Browser, MailServer, Tab, http_get, wait_until};

use super::open;
use crate::engagement::ingest;
use crate::world::{World, publish};

/// The test takes the place of the proxy that forwards this URL to the console's port.
const PUBLIC_URL: &str = "https://links.shop.example";
const NEWS: &str = "\
journey: news
policy: { purpose: marketing }
entry: [ { event: subscribed } ]
steps: { tell: { message: { content: offer, channels: [email] } } }
---
content: offer
variants: [ { channel: email, subject: Offer, markdown: '[Tea](https://shop.example/tea)' } ]
";

async fn check_on_all_screens(tab: &Tab<'_>) -> anyhow::Result<()> {
    for (width, scheme) in [(390, "dark"), (1_440, "light")] {
        tab.set_screen(width, scheme)?;
        tab.check_accessibility().await?;
    }
    Ok(())
}

async fn review_and_publish(tab: &Tab<'_>) -> anyhow::Result<()> {
    tab.click("Review and publish").await?;
    tab.click("Publish").await?;
    tab.wait_for_text("Published.").await?;
    tab.wait_for("location.pathname.startsWith('/console/settings')")
        .await
}

#[tokio::test]
async fn the_checklist_leads_to_a_tracked_email_without_a_public_listener() -> anyhow::Result<()> {
    let Some(browser) = Browser::start() else {
        return Ok(());
    };
    let server = MailServer::start()?;
    let world = World::start_with(&format!(
        "[connectors.mail]\nkind = 'smtp'\nserver = '{}'\ntls = 'none'\nfrom = 'node@shop.example'",
        server.address()
    ))
    .await?;
    let tab = open(&browser, &world).await?;
    tab.click("Home").await?;
    tab.wait_for_text("Setup checklist").await?;
    check_on_all_screens(&tab).await?;

    tab.click("Set your sender and brand").await?;
    tab.fill("From", "Shop <hello@shop.example>").await?;
    tab.fill("Reply to", "help@shop.example").await?;
    tab.fill("Postal address", "1 High Street\nLondon").await?;
    tab.fill("Public URL", "links.shop.example").await?;
    tab.click("Review and publish").await?;
    tab.wait_for_text("Correct the form").await?;
    check_on_all_screens(&tab).await?;
    tab.fill("Public URL", &format!("{PUBLIC_URL}/")).await?;
    review_and_publish(&tab).await?;

    tab.click("Home").await?;
    tab.click("Turn on tracking").await?;
    let everyone = "For everyone who has not opted out";
    tab.select("Track opens and clicks", everyone).await?;
    tab.fill("Link domains", "shop.example").await?;
    tab.click("Use quiet hours").await?;
    tab.click("Add cap").await?;
    tab.fill("Maximum messages", "2").await?;
    tab.select("Pause sending", "At my own limits").await?;
    check_on_all_screens(&tab).await?;
    tab.click("Use quiet hours").await?;
    review_and_publish(&tab).await?;
    tab.click("Home").await?;
    tab.wait_for_text("Needs attention").await?;
    tab.wait_for("!document.getElementById('checklist')")
        .await?;

    let client = &world.client;
    publish(client, NEWS).await?;
    let consent = json!({ "purpose": "marketing", "granted": true });
    ingest(
        client,
        "ann",
        "identify",
        json!({ "email": "ann@mail.example" }),
    )
    .await?;
    ingest(client, "ann", "consent", consent).await?;
    ingest(client, "ann", "subscribed", json!({})).await?;
    let mail = wait_until("the email", async || server.received().pop()).await?;
    assert_eq!(mail.header("From"), "Shop <hello@shop.example>");
    assert_eq!(mail.header("Reply-To"), "help@shop.example");
    let text = mail.content.replace("=\n", "");
    assert!(text.contains("1 High Street"), "{text}");
    for (prefix, status) in [("/m/c/", 302), ("/m/u/", 200)] {
        let link = text.split_once(&format!("{PUBLIC_URL}{prefix}"));
        let rest = link.with_context(|| format!("no {prefix} in {text}"))?.1;
        let token = rest.split(['"', '>', ')', ' ', '\n']).next().unwrap();
        let response = http_get(world.node.http(), &format!("{prefix}{token}"))?;
        assert_eq!(response.code, status, "{prefix}{token}");
    }
    Ok(())
}

#[tokio::test]
async fn the_rules_form_keeps_comments_and_rejects_an_outdated_change() -> anyhow::Result<()> {
    const POLICY: &str =
        "policy: house\n# Agreed with legal.\ncaps: { news: { max: 5, per: 7d } }\n";
    let Some(browser) = Browser::start() else {
        return Ok(());
    };
    let world = World::with_journeys(POLICY).await?;
    let tab = open(&browser, &world).await?;
    tab.visit(&format!("http://{}/console/policies", world.node.http()))
        .await?;
    tab.click("Set frequency caps, quiet hours and tracking")
        .await?;
    tab.fill("Maximum messages", "3").await?;
    publish(&world.client, &POLICY.replace("max: 5", "max: 4")).await?;
    tab.click("Review and publish").await?;
    tab.click("Load the latest version").await?;
    tab.fill("Maximum messages", "2").await?;
    review_and_publish(&tab).await?;
    let request = wire::GetDocumentRequest {
        kind: "policy".to_owned(),
        id: "house".to_owned(),
        version: 0,
    };
    let published = world.client.get_document(request).await?.document.unwrap();
    assert_eq!(published.source, POLICY.replace("max: 5", "max: 2"));
    Ok(())
}

#[tokio::test]
async fn the_consoles_port_serves_links_but_no_events_on_a_node_with_a_login() -> anyhow::Result<()>
{
    let directory = tempfile::tempdir()?;
    let token = crate::world::write_file(directory.path(), "admin.token", &"a1".repeat(24))?;
    let config = format!("[auth]\nadmin-token-file = '{token}'\nmode = 'allow'");
    let world = World::start_with(&config).await?;
    let link = http_get(world.node.http(), "/m/u/invalid")?;
    assert!(link.body.contains("<html"), "{}", link.body);
    let events = tests::http_post(world.node.http(), "/v1/track", "{}")?;
    assert!(events.body.contains("--public-listen"), "{}", events.body);
    Ok(())
}
