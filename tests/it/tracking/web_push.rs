//! Web Push on the example page: the key command, the browser script and the service worker.
//! `conformance/devices.py` tests the delivery.

use std::os::unix::fs::PermissionsExt as _;

use anyhow::Context as _;
use serde_json::json;
use tests::{Browser, free_address, has_tool, tool};

use super::web_example::Backend;
use super::{Shop, read_customer};
use crate::world::publish;

const TESTS: &str = env!("CARGO_MANIFEST_DIR");
const POLICY: &str = "policy: push\nchannels: { web_push: { devices: true } }\n";
/// The headless browser shows no notifications.
const REPORT_NOTIFICATIONS: &str = "registration.showNotification = async (...it) => new BroadcastChannel('shown').postMessage(it)";

/// Returns the public key, unless the command fails.
fn create_vapid_key(path: &std::path::Path) -> anyhow::Result<Option<String>> {
    let mut command = tool(env!("CARGO_BIN_EXE_programs"));
    let command = command.args(["journeyctl", "connector", "vapid-key"]);
    let printed = String::from_utf8(command.arg(path).output()?.stdout)?;
    let key = printed.split_once("public key ");
    Ok(key.map(|(_, key)| key.trim().to_owned()))
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_example_page_subscribes_and_its_service_worker_shows_a_message() -> anyhow::Result<()>
{
    let directory = tempfile::tempdir()?;
    let (key_file, config) = (
        directory.path().join("vapid.json"),
        directory.path().join("node.toml"),
    );
    let public_key = create_vapid_key(&key_file)?.context("no public key")?;
    assert_eq!(key_file.metadata()?.permissions().mode() & 0o777, 0o600);
    assert_eq!(create_vapid_key(&key_file)?, None, "an existing key stays");
    let has_node = || has_tool("Node.js", "node", &["--version"]);
    let Some(browser) = Browser::start().filter(|_| has_node()) else {
        return Ok(());
    };
    let connector = format!(
        "[connectors.browsers]\nkind = \"web-push\"\nsubject = \"mailto:ops@shop.example\"\n\
         vapid-key-file = \"{}\"\n",
        key_file.display()
    );
    std::fs::write(&config, connector)?;
    let shop = Shop::start(&["--config", &config.to_string_lossy()]).await?;
    let (client, address) = (&shop.world.client, free_address()?);
    let documents =
        std::fs::read_to_string(format!("{TESTS}/../cluster/web-example/journeys.yaml"))?;
    publish(client, &format!("{POLICY}---\n{documents}")).await?;
    let _backend = Backend::start(&shop, &address, &shop.browser)?;

    let tab = browser.tab(&format!("http://{address}/")).await?;
    tab.wait_for_text("No messages").await?;
    tab.evaluate(&std::fs::read_to_string(format!(
        "{TESTS}/it/tracking/web_push.js"
    ))?)?;
    tab.click("Turn on notifications").await?;
    tab.wait_for_text("Notifications are on").await?;
    assert_eq!(tab.evaluate("vapidKey")?, public_key);
    let devices = read_customer(client, "ann").await?.devices;
    assert_eq!(devices.len(), 1);

    let payload = json!({ "title": "Your cart", "body": "<b>", "link": "/cart", "tag": "t" });
    tab.push(REPORT_NOTIFICATIONS, &payload.to_string())?;
    tab.wait_for("'shown' in window").await?;
    let shown = json!(["Your cart", { "body": "<b>", "tag": "t", "data": { "link": "/cart" } }]);
    assert_eq!(tab.evaluate("JSON.parse(JSON.stringify(shown))")?, shown);

    let page = format!(
        "http://{}/console/customers/default/ann",
        shop.world.node.http()
    );
    let console = browser.tab(&page).await?;
    console
        .wait_for_text(&format!("web_push web {}", devices[0].id))
        .await?;
    tab.click("Turn off notifications").await?;
    tab.wait_for_text("Notifications are off").await?;
    assert!(read_customer(client, "ann").await?.devices.is_empty());
    shop.world.expect_no_warnings();
    Ok(())
}
