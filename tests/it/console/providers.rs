//! Providers in the console.

use journey_client::wire::{self, Role};
use tests::{Browser, MailServer, Tab, http_get, http_post, wait_until};

use super::keys::sign_in;
use super::open;
use crate::security::client;
use crate::security::users::{email_of, join};
use crate::world::{World, accept, event_with, publish};

const SECRET: &str = "hunter2hunter2";
const BRAND: &str = "brand: main\nname: Tents\nsender: Shop <news@brand.example>\n";
const WELCOME: &str = "\
journey: welcome
entry: [ { event: identify } ]
policy: { purpose: service }
steps:
  greet: { message: { content: hello, channels: [email] } }
---
content: hello
variants: [ { channel: email, subject: Hello, body: Hello } ]
";

pub(super) async fn check(tab: &Tab<'_>) -> anyhow::Result<()> {
    for (width, scheme) in [(390, "dark"), (1_280, "light")] {
        tab.set_screen(width, scheme)?;
        tab.check_accessibility().await?;
    }
    Ok(())
}

#[tokio::test]
async fn add_test_edit_and_delete_a_provider() -> anyhow::Result<()> {
    let Some(browser) = Browser::start() else {
        return Ok(());
    };
    let server = MailServer::start()?;
    let world = World::start().await?;
    let tab = open(&browser, &world).await?;
    super::unfold_tools(&tab).await?;
    tab.click("Delivery").await?;
    tab.click("Add a provider").await?;
    tab.click("SMTP server Any mail server or email provider.")
        .await?;
    tab.fill("Server", &server.address()).await?;
    tab.select("Encryption", "None (private network only)")
        .await?;
    tab.fill("Password", SECRET).await?;
    tab.fill("From address", "hello@shop.example").await?;
    tab.click("Save").await?;
    tab.wait_for_text("User name: is required").await?;
    check(&tab).await?;
    tab.fill("User name", "shop").await?;
    tab.click("Save").await?;
    tab.wait_for_text("Provider smtp is saved").await?;
    let page = http_get(
        world.node.http(),
        "/console/settings/providers/details?name=smtp",
    )?;
    assert!(page.code == 200 && !page.body.contains(SECRET));
    let html =
        tab.evaluate("document.body.outerHTML + document.querySelector('[name=password]').value")?;
    assert!(!html.to_string().contains(SECRET));

    // The server offers no login.
    tab.click("Run test").await?;
    tab.wait_for_text("The test failed").await?;
    check(&tab).await?;
    tab.select("Encryption", "TLS (port 465)").await?;
    tab.click("Save").await?;
    tab.wait_for_text("Password: enter it again").await?;
    tab.select("Encryption", "None (private network only)")
        .await?;
    tab.click("Remove saved value of Password").await?;
    tab.fill("User name", "").await?;
    tab.click("Save").await?;
    tab.wait_for_text("Provider smtp is saved").await?;
    publish(&world.client, BRAND).await?;
    tab.fill("Test recipient", "ann@shop.example").await?;
    tab.click("Run test").await?;
    tab.wait_for_text("The test passed").await?;
    tab.wait_for_text("brand.example is reserved").await?;
    let mail = &server.received()[0];
    assert_eq!(mail.recipient, "ann@shop.example");
    assert!(mail.header("From").contains("news@brand.example"));
    assert!(mail.content.contains("text/html") && mail.content.contains("Tents"));

    let delete = "/console/settings/providers/delete";
    assert_eq!(http_post(world.node.http(), delete, "name=smtp")?.code, 403);
    tab.click("Delete provider").await?;
    tab.click("Confirm").await?;
    tab.wait_for_text("No providers yet").await
}

#[tokio::test]
async fn configured_providers_are_read_only_and_a_preset_shows_its_receipt_url()
-> anyhow::Result<()> {
    let Some(browser) = Browser::start() else {
        return Ok(());
    };
    let server = MailServer::start()?.address();
    let config = format!(
        "[connectors.relay]\nkind = 'smtp'\nserver = '{server}'\nfrom = 'a@shop.example'\n"
    );
    let world = World::start_with(&config).await?;
    // The preset's own server is replaced, so that nothing can leave this machine.
    let stored = format!(
        "connector set news kind=smtp provider=resend server={server} from=a@shop.example \
         password={SECRET} channels=news_email"
    );
    world.ctl.json(&Vec::from_iter(stored.split(' ')))?;
    let rejected = world.ctl.run(&Vec::from_iter(
        stored.replace("news ", "relay ").split(' '),
    ))?;
    assert!(
        rejected.stderr.contains("configuration defines"),
        "{rejected:?}"
    );

    let tab = open(&browser, &world).await?;
    tab.visit(&format!(
        "http://{}/console/settings/providers",
        world.node.http()
    ))
    .await?;
    check(&tab).await?;
    tab.click("relay").await?;
    tab.wait_for_text("This provider is read-only").await?;
    tab.click("All providers").await?;
    tab.click("news").await?;
    tab.wait_for_text("Receipts are rejected").await?;
    assert_eq!(tab.text("#receipt-url").await?, "/v1/webhooks/news");
    check(&tab).await?;
    tab.fill(
        "Receipt secret",
        "whsec_MDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3ODlhYmNkZWY=",
    )
    .await?;
    tab.click("Save").await?;
    tab.wait_for_text("Provider news is saved").await?;
    assert!(!tab.text("main").await?.contains("Receipts are rejected"));
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_broken_provider_is_never_reported_as_healthy() -> anyhow::Result<()> {
    let Some(browser) = Browser::start() else {
        return Ok(());
    };
    let server = MailServer::start()?;
    server.answer("EHLO", Some("421 closed"));
    let config = crate::engagement::config(&server, "links.shop.example");
    let world = World::start_with(&config).await?;
    let session = join(&world.client, "ann", Role::Admin).await?;
    let admin = client(world.node.address(), &session).await?;
    let console = format!("http://{}/console", world.node.http());
    let providers = format!("{console}/settings/providers");
    let tab = browser.tab(&format!("{console}/forgot-password")).await?;
    tab.fill("Email", &email_of("ann")).await?;
    tab.click("Send link").await?;
    tab.wait_for_text("cannot send email").await?;
    let email = email_of("nobody");
    let reset = admin.request_password_reset(wire::UserAddress { email });
    assert!(!reset.await?.can_send);

    tab.visit(&providers).await?;
    tab.click("Use a token").await?;
    sign_in(&tab, &session).await?;
    tab.wait_for_text("Not checked").await?;
    publish(&admin, WELCOME).await?;
    let traits = [("email", journey_types::Value::text("bob@example.org"))];
    accept(&admin, event_with("bob", "1", "identify", &traits)).await?;
    let is_failing = async || {
        let status = admin.get_delivery_status(Default::default()).await.ok()?;
        status.connectors[0].failing.then_some(())
    };
    wait_until("the provider to fail", is_failing).await?;
    tab.visit(&providers).await?;
    tab.wait_for_text("Failing").await?;
    check(&tab).await?;

    let author = join(&admin, "mia", Role::Author).await?;
    tab.click("Sign out").await?;
    tab.click("Sign in again").await?;
    tab.click("Use a token").await?;
    sign_in(&tab, &author).await?;
    tab.wait_for_text("Not checked: cluster health, providers")
        .await?;
    assert!(!tab.text("main").await?.contains("No problems found"));
    check(&tab).await
}
