//! Write keys in the console, and the examples on the page of a key.

use std::path::Path;

use journey_client::wire;
use tests::{Browser, Tab, free_address, has_tool, http_get, http_post, tool};

use super::providers::check;
use super::{follow, open};
use crate::world::World;

/// Runs an example of the page, and waits until the page shows this number of accepted events.
async fn run(tab: &Tab<'_>, program: &[&str], code: &str, n_events: usize) -> anyhow::Result<()> {
    let mut command = tool(program[0]);
    // Node.js resolves an `import` from the working directory.
    let tools = Path::new(env!("CARGO_MANIFEST_DIR")).join("../target/tools");
    if program[0] == "node" {
        command.current_dir(tools);
    }
    command.args(&program[1..]).arg(code);
    let output = command.env("no_proxy", "127.0.0.1").output()?;
    assert!(output.status.success(), "{code}: {output:?}");
    let accepted = "document.querySelectorAll('#key-events .tag.good').length";
    tab.wait_for(&format!("{accepted} === {n_events}")).await
}

async fn run_curl(tab: &Tab<'_>) -> anyhow::Result<()> {
    tab.wait_for_text("Waiting for an event").await?;
    run(tab, &["sh", "-c"], &tab.text("#curl").await?, 1).await
}

async fn create_server_key(tab: &Tab<'_>) -> anyhow::Result<()> {
    tab.fill("Name", "backend").await?;
    tab.select("Scope", "Server").await?;
    tab.click("Create").await?;
    run_curl(tab).await
}

fn start_browser() -> Option<Browser> {
    has_tool("curl", "curl", &["--version"]).then(Browser::start)?
}

#[tokio::test]
async fn the_examples_of_a_new_write_key_work_until_it_is_revoked() -> anyhow::Result<()> {
    let Some(browser) = start_browser() else {
        return Ok(());
    };
    let public = free_address()?;
    let config = format!("[public]\nlisten = '{public}'\nurl = 'http://{public}'\n");
    let world = World::start_with(&config).await?;
    let tab = open(&browser, &world).await?;
    tab.click("Home").await?;
    tab.click("Connect your app Create a write key and send events over HTTP.")
        .await?;
    tab.fill("Name", "web").await?;
    tab.fill("Origins", "shop.example").await?;
    tab.fill("Workspace", "outlet").await?;
    follow(&tab, "Create", "There is no workspace “outlet”").await?;
    tab.click("Allow a new workspace").await?;
    follow(&tab, "Create", "Origins: shop.example is not an origin").await?;
    tab.fill("Origins", "https://*.shop.example").await?;
    tab.click("Create").await?;
    let key = tab.text("#write-key").await?;
    let secret = tab.text("#signing-secret").await?;
    let url = tab.evaluate("location.pathname + location.search")?;
    let url = url.as_str().unwrap();
    tab.visit(&format!("http://{}{url}", world.node.http()))
        .await?;
    assert_eq!(tab.text("#signing-secret").await?, secret);
    let list = || world.client.list_write_keys(wire::ListWriteKeysRequest {});
    let keys = list().await?.keys;
    assert_eq!((keys.len(), &keys[0].public_text), (1, &key));
    assert_eq!(keys[0].origins, ["https://*.shop.example"]);
    run_curl(&tab).await?;
    let sdk = tab.text("details pre").await?;
    assert!(sdk.contains(&key) && sdk.contains(&public), "{sdk}");
    check(&tab).await?;

    // Without a session, the pages are read-only and have no secret.
    for path in ["/console/write-keys", url] {
        let page = http_get(world.node.http(), path)?.body;
        assert!(page.contains(&key) && !page.contains(&secret), "{page}");
    }
    let form = "name=a&scope=server";
    let created = http_post(world.node.http(), "/console/write-keys/create", form)?;
    assert_eq!(created.code, 403);
    assert!(created.body.contains("<code>journeyctl console</code>"));

    follow(&tab, "All write keys", "New key").await?;
    // The first key has made the workspace known.
    tab.fill("Workspace", "outlet").await?;
    create_server_key(&tab).await?;
    run_server_sdks(&tab).await?;
    follow(&tab, "All write keys", "New key").await?;
    follow(&tab, "backend", "The key is no longer shown").await?;

    follow(&tab, "All write keys", "New key").await?;
    follow(&tab, "Revoke web", "will drop their events").await?;
    follow(&tab, "Confirm", "Write key web is revoked").await?;
    assert!(list().await?.keys.iter().all(|it| it.name != "web"));
    Ok(())
}

async fn run_server_sdks(tab: &Tab<'_>) -> anyhow::Result<()> {
    let python = ["-c", "import segment.analytics, rudderstack.analytics"];
    let node = ["-e", "require.resolve('@rudderstack/rudder-sdk-node')"];
    if !has_tool("the tracking SDKs for Python", "python3", &python)
        || !has_tool("the tracking SDKs from npm", "node", &node)
    {
        return Ok(());
    }
    let all = "[...document.querySelectorAll('details pre')].map((it) => it.textContent)";
    let all: Vec<String> = serde_json::from_value(tab.evaluate(all)?)?;
    assert_eq!(all.len(), 4);
    for (idx, code) in all.iter().enumerate() {
        let program: &[&str] = if code.starts_with('#') {
            &["python3", "-c"]
        } else {
            &["node", "--input-type=module", "-e"]
        };
        run(tab, program, code, idx + 2).await?;
    }
    Ok(())
}

#[tokio::test]
async fn without_a_public_listener_the_request_uses_the_port_of_the_console() -> anyhow::Result<()>
{
    let Some(browser) = start_browser() else {
        return Ok(());
    };
    let world = World::start().await?;
    let tab = open(&browser, &world).await?;
    super::unfold_tools(&tab).await?;
    follow(&tab, "Keys", "No API tokens").await?;
    follow(&tab, "Write keys", "No write keys").await?;
    create_server_key(&tab).await?;

    follow(&tab, "All write keys", "New key").await?;
    tab.fill("Name", "web").await?;
    tab.fill("Origins", "https://shop.example").await?;
    follow(&tab, "Create", "This needs the public listener").await?;
    run_curl(&tab).await
}
