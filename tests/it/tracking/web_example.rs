//! The example page of `cluster/web-example` with the browser script, in a real browser and on another
//! origin than the node.

use std::io::{BufRead as _, BufReader};
use std::process::{Child, Stdio};

use anyhow::Context as _;
use journey_client::wire;
use serde_json::json;
use tests::{Browser, Tab, free_address, has_tool, tool};

use super::{Shop, token_for};
use crate::world::publish;

const EXAMPLE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../cluster/web-example");
/// Puts a customer's input into every field of a message.
const ECHO: &str = r#"
journey: echo
entry: [ { event: echo } ]
steps: { tell: { message: { content: echo, channels: [in_app] } } }
---
content: echo
variants:
  - channel: in_app
    title: "{{ entry.properties.text }}"
    body: "{{ entry.properties.text }}"
    link: "{{ entry.properties.url }}"
    image: "{{ entry.properties.url }}"
"#;
const MARKUP: &str = "<img src=x onerror=window.hasRun=true><b>Tom & Ann</b>";

/// The example's backend, which ends with the test.
pub(super) struct Backend(Child);

impl Backend {
    pub(super) fn start(
        shop: &Shop,
        address: &str,
        key: &wire::CreateWriteKeyResponse,
    ) -> anyhow::Result<Self> {
        let mut command = tool("node");
        command.arg(format!("{EXAMPLE}/server.mjs")).envs([
            ("WRITE_KEY", key.text.as_str()),
            ("SIGNING_SECRET", key.signing_secret.as_str()),
            ("JOURNEYD_URL", format!("http://{}", shop.public).as_str()),
            ("PORT", address.rsplit_once(':').context("no port")?.1),
        ]);
        let mut backend = Self(command.stdout(Stdio::piped()).spawn()?);
        let output = backend.0.stdout.take().context("no output")?;
        let line = BufReader::new(output).lines().next().context("no line")??;
        assert_eq!(line, format!("Open http://{address}"));
        Ok(backend)
    }
}

impl Drop for Backend {
    fn drop(&mut self) {
        drop(self.0.kill());
        drop(self.0.wait());
    }
}

async fn expect_text_to_stay_text(shop: &Shop, tab: &Tab<'_>) -> anyhow::Result<()> {
    publish(&shop.world.client, ECHO).await?;
    // The node removes the first URL, and the script the second.
    for url in [" JavaScript:window.hasRun=true", "shop://orders"] {
        let properties = json!({ "text": MARKUP, "url": url });
        let call = json!({ "userId": "ann", "event": "echo", "properties": properties });
        shop.accept("/v1/track", &call)?;
    }
    tab.wait_for_text("2 unread").await?;
    assert_eq!(tab.text(".unread p").await?, MARKUP);
    let active = "document.querySelectorAll('.unread a, .unread img, .unread b').length";
    assert_eq!(
        tab.evaluate(&format!("[{active}, 'hasRun' in window]"))?,
        json!([0, false])
    );
    Ok(())
}

/// Uses the script directly, with a key and a first token that the page does not have.
fn list_with(
    tab: &Tab<'_>,
    shop: &Shop,
    key: &str,
    token: &str,
) -> anyhow::Result<serde_json::Value> {
    tab.evaluate(&format!(
        "import('http://{}/v1/journeyd.js').then(({{ connect }}) => {{
            const tokens = ['{token}'];
            const getToken = () => tokens.pop() ?? fetch('/token').then((it) => it.text());
            return connect({{ writeKey: '{key}', getToken }}).inbox.list();
        }}).then((it) => it.messages.map((message) => message.link), (error) => error.code)",
        shop.public
    ))
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_example_page_works_from_another_origin() -> anyhow::Result<()> {
    let has_node = || has_tool("Node.js", "node", &["--version"]);
    let Some(browser) = Browser::start().filter(|_| has_node()) else {
        return Ok(());
    };
    let shop = Shop::start(&[]).await?;
    let (client, address) = (&shop.world.client, free_address()?);
    let key_for = |origin: String| {
        client.create_write_key(wire::CreateWriteKeyRequest {
            name: "site".to_owned(),
            scope: wire::WriteKeyScope::Browser.into(),
            origins: vec![origin],
            ..Default::default()
        })
    };
    let key = key_for(format!("http://{address}")).await?;
    publish(
        client,
        &std::fs::read_to_string(format!("{EXAMPLE}/journeys.yaml"))?,
    )
    .await?;
    let _backend = Backend::start(&shop, &address, &key)?;

    let tab = browser.tab(&format!("http://{address}/")).await?;
    tab.wait_for_text("No messages").await?;
    tab.click(&tab.text("#banner:not([hidden])").await?).await?;
    tab.wait_for_text("Reported a success").await?;
    tab.click("Order a tent").await?;
    tab.wait_for_text("We are packing your tent.").await?;
    tab.wait_for_text("1 unread").await?;
    tab.wait_for_text("Why am I seeing this?").await?;
    tab.check_accessibility().await?;
    // The click opens the message, and a journey answers the open with a second message.
    tab.click("Thank you for your order").await?;
    tab.wait_for_text("Need help?").await?;
    tab.click("Mark as read").await?;
    tab.wait_for_text("0 unread").await?;
    // The focus has moved to the message's remaining button, Archive.
    tab.press("Enter")?;
    tab.wait_for("document.querySelectorAll('#inbox li').length === 1")
        .await?;
    expect_text_to_stay_text(&shop, &tab).await?;

    let expired =
        journey_client::sign_customer_token(&key.signing_secret, "ann", std::time::UNIX_EPOCH);
    let links = json!(["shop://orders", null, "#orders"]);
    assert_eq!(list_with(&tab, &shop, &key.text, &expired)?, links);
    let foreign = key_for("https://shop.example".to_owned()).await?;
    let token = token_for(&foreign, "ann");
    assert_eq!(
        list_with(&tab, &shop, &foreign.text, &token)?,
        "origin_not_allowed"
    );

    let console = shop.world.node.http();
    tab.visit(&format!("http://{console}/console/customers/default/ann"))
        .await?;
    assert_eq!(tab.text("#inbox").await?, "In-app inbox 2 unread");
    tab.wait_for_text(MARKUP).await?;
    tab.wait_for_text("Archived").await?;
    tab.check_accessibility().await?;
    shop.world.expect_no_warnings();
    Ok(())
}
