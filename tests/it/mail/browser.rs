//! The whole path of a marketing email, with a real SDK, a real SMTP server and a real browser.

use serde_json::Value;
use tests::{Browser, free_address, http_post, wait_until};

use super::real_server::RealServer;
use crate::identities::tell;
use crate::tracking::sdks::{has_javascript_sdks, serve_page, start_browser_sdk};
use crate::world::{World, counts, publish};

/// The id also selects Segment's SDK in the shop's page.
const CUSTOMER: &str = "segment-4711";
/// A click from a headless browser counts as a scanner's.
const USER_AGENT: &str = "Mozilla/5.0 (X11; Linux x86_64; rv:140.0) Gecko/20100101 Firefox/140.0";

const DOCUMENTS: &str = "
brand: shop
name: Corner shop
color: '#0b6b4f'
---
policy: house
purposes: { marketing: { default: granted }, tracking: { default: granted } }
tracking: { consent: tracking, domains: [127.0.0.1], scanner_window: 0s }
---
journey: cart
entry: [ { event: page_viewed } ]
policy: { purpose: marketing }
goals: [ { id: clicked, event: message_clicked, within: 1d } ]
steps: { remind: { message: { content: cart, channels: [email] } } }
---
content: cart
variants:
  - { channel: email, subject: Your cart, markdown: 'Your cart is **waiting**. [Open it](SHOP/cart)' }
---
journey: receipt
entry: [ { event: paid } ]
policy: { purpose: service }
steps: { send: { message: { content: receipt, channels: [email] } } }
---
content: receipt
variants: [ { channel: email, subject: Your receipt, body: Thank you } ]
";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_sdk_event_leads_to_a_mail_a_click_a_goal_and_an_unsubscribe() -> anyhow::Result<()> {
    let directory = tempfile::tempdir()?;
    let server = RealServer::start(directory.path(), &[])?;
    let (Some(server), Some(browser), true) = (server, Browser::start(), has_javascript_sdks())
    else {
        return Ok(());
    };
    let public = free_address()?;
    let world = World::start_with(&format!(
        "[public]\nlisten = \"{public}\"\nurl = \"http://{public}\"\n\
         [connectors.mail]\nkind = \"smtp\"\nserver = \"127.0.0.1:{}\"\ntls = \"none\"\n\
         from = \"hello@shop.example\"\nreturn-path = \"bounces+{{effect}}@shop.example\"\n",
        server.port
    ))
    .await?;
    let (client, shop) = (&world.client, serve_page(&public).await?);
    publish(client, &DOCUMENTS.replace("SHOP", &shop)).await?;

    let visit = start_browser_sdk(&browser, client, &public, CUSTOMER).await?;
    let mail = server.received(1).await?.remove(0);
    drop(visit.evaluate("shop.stop?.()")?);
    let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
    let (headers, parts) = (&mail["headers"], &mail["parts"]);
    assert_eq!(headers["Subject"], "Your cart");
    assert_eq!(
        headers["List-Unsubscribe-Post"],
        "List-Unsubscribe=One-Click"
    );
    let unsubscribe = text(&headers["List-Unsubscribe"]);
    let unsubscribe = unsubscribe.trim_matches(['<', '>']);
    for part in ["text/plain", "text/html"] {
        assert!(text(&parts[part]).contains(unsubscribe), "{part}: {mail}");
    }
    // The recipient's address is the only place for the customer id.
    let everything = mail.to_string().replace(&text(&mail["recipient"]), "");
    assert!(!everything.contains(CUSTOMER), "{mail}");

    let file = world.file("mail.html", &text(&parts["text/html"]))?;
    let inbox = browser.tab(&format!("file://{file}")).await?;
    inbox.set_user_agent(USER_AGENT)?;
    assert_eq!(inbox.text("strong").await?, "waiting");
    inbox.focus_on("Open it")?;
    inbox.press("Enter")?;
    let has_landed = format!("location.href === '{shop}/cart'");
    inbox.wait_for(&has_landed).await?;
    wait_until("the goal", || async {
        let goals = counts(client, "cart").await.ok()?.goals;
        (goals.get("clicked") == Some(&1)).then_some(())
    })
    .await?;

    // The mailbox provider posts to the URL in the header.
    let page = browser.tab(unsubscribe).await?;
    assert_eq!(page.text("h1").await?, "Unsubscribe from these messages?");
    let path = unsubscribe.trim_start_matches(&format!("http://{public}"));
    let answer = http_post(&public, path, "List-Unsubscribe=One-Click")?;
    assert_eq!(answer.code, 200, "{answer:?}");

    let _visit = start_browser_sdk(&browser, client, &public, CUSTOMER).await?;
    wait_until("the second entry", || async {
        (counts(client, "cart").await.ok()?.completed == 2).then_some(())
    })
    .await?;
    // A customer's emails leave in order, so a second reminder would come before the receipt.
    tell(client, CUSTOMER, "paid", "").await?;
    let receipt = server.received(2).await?.remove(1);
    assert_eq!(receipt["headers"]["Subject"], "Your receipt");
    assert_eq!(receipt["headers"]["List-Unsubscribe"], Value::Null);

    // The pages work by keyboard, and their style passes their own security policy.
    page.focus_on("Message preferences")?;
    page.press("Enter")?;
    page.wait_for_text("Unsubscribe from all").await?;
    assert_eq!(page.text("header").await?, "Corner shop");
    let color = "getComputedStyle(document.querySelector('button')).backgroundColor";
    assert_eq!(page.evaluate(color)?, "rgb(11, 107, 79)");
    page.focus_on("Email")?;
    page.press("Space")?;
    page.focus_on("Save")?;
    page.press("Enter")?;
    page.wait_for_text("Your preferences are saved.").await?;
    tell(client, CUSTOMER, "page_viewed", "").await?;
    let again = server.received(3).await?.remove(2);
    assert_eq!(again["headers"]["Subject"], "Your cart");
    let report = world
        .ctl
        .json(&["report", "cart", "--filter=channel=email"])?;
    let email = &report["totals"][0];
    assert_eq!(
        [&email["clicked"], &email["unsubscribed"]],
        [1, 1],
        "{report}"
    );
    world.expect_no_warnings();
    Ok(())
}
