//! The real SDKs of Segment and RudderStack, changed only in their host and the customer token.
//!
//! Each sender sends one call of each type, and then numbered `Tick` events until it is stopped.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::process::{Child, Stdio};

use anyhow::Context as _;
use journey_client::wire::WriteKeyScope;
use journey_client::{Client, wire};
use serde_json::{Value, json};
use tests::{
    Browser, ClusterProcess, Tab, free_address, has_tool, long_tests_wanted, tool, wait_until,
};
use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::{TcpListener, TcpStream};

use super::{Shop, create_key, token_for, traits};
use crate::cluster_world::client_of;
use crate::world::{programs, publish};

/// The customer, the interpreter, the script and the vendor of each server SDK.
const SERVER_SDKS: [[&str; 4]; 4] = [
    ["segment-python", "python3", "send.py", "segment"],
    ["rudderstack-python", "python3", "send.py", "rudderstack"],
    ["segment-node", "node", "send.js", "segment"],
    ["rudderstack-node", "node", "send.js", "rudderstack"],
];

/// Appends the number of each tick to a trait, so an event that is applied twice appears twice.
const TICKS: &str = "\
journey: ticks
entry: [ { event: Tick } ]
steps:
  note: { update: { traits.ticks: 'customer.traits.?ticks.orValue([]) + [entry.properties.n]' } }
";

fn path(relative: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join(relative)
}

fn has_python_sdks() -> bool {
    let probe = "import segment.analytics, rudderstack.analytics";
    has_tool("the tracking SDKs for Python", "python3", &["-c", probe])
}

pub(crate) fn has_javascript_sdks() -> bool {
    let probe = "require.resolve('@rudderstack/rudder-sdk-node')";
    has_tool("the tracking SDKs from npm", "node", &["-e", probe])
}

/// Starts the server SDKs. Each stops when its standard input closes.
fn start_server_sdks(address: &str, key: &str) -> anyhow::Result<Vec<Child>> {
    let start = |[customer, program, script, vendor]: [&str; 4]| {
        let mut command = tool(program);
        command.arg(path("it/tracking").join(script));
        command.args([vendor, &format!("http://{address}"), key, customer]);
        command.env("no_proxy", "127.0.0.1");
        Ok(command
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()?)
    };
    SERVER_SDKS.into_iter().map(start).collect()
}

/// Stops a server SDK, and returns the ticks that it reported as delivered.
fn stop(sdk: Child) -> anyhow::Result<Vec<u64>> {
    let output = tokio::task::block_in_place(|| sdk.wait_with_output())?;
    anyhow::ensure!(output.status.success(), "{output:?}");
    Ok(serde_json::from_slice(&output.stdout)?)
}

/// Serves the shop's page on its own origin. Its policy lets it connect only to `target`.
pub(crate) async fn serve_page(target: &str) -> anyhow::Result<String> {
    let listener = TcpListener::bind(free_address()?).await?;
    let origin = format!("http://{}", listener.local_addr()?);
    let policy = format!("default-src 'self'; connect-src http://{target}");
    tokio::spawn(async move {
        while let Ok((stream, _)) = listener.accept().await {
            tokio::spawn(serve_file(stream, policy.clone()));
        }
    });
    Ok(origin)
}

async fn serve_file(mut stream: TcpStream, policy: String) -> anyhow::Result<()> {
    let mut lines = BufReader::new(&mut stream).lines();
    let first = lines.next_line().await?.unwrap_or_default();
    while lines.next_line().await?.is_some_and(|it| !it.is_empty()) {}
    let package = |file| path("../target/tools/node_modules").join(file);
    let (file, kind) = match first.split(' ').nth(1) {
        Some("/page.js") => (path("it/tracking/page.js"), "javascript"),
        Some("/segment.js") => (
            package("@segment/analytics-next/dist/umd/index.js"),
            "javascript",
        ),
        Some("/rudderstack.js") => (
            package("@rudderstack/analytics-js/dist/npm/modern/bundled/umd/index.js"),
            "javascript",
        ),
        _ => (path("it/tracking/page.html"), "html"),
    };
    let head = format!(
        "HTTP/1.1 200 OK\r\nContent-Type: text/{kind}; charset=utf-8\r\n\
         Content-Security-Policy: {policy}\r\nConnection: close\r\n\r\n"
    );
    let response = [head.into_bytes(), std::fs::read(file)?].concat();
    Ok(stream.write_all(&response).await?)
}

/// Opens a page that runs one browser SDK with a key for the page's origin. `customer` also selects
/// the SDK and its mode.
pub(crate) async fn start_browser_sdk<'b>(
    browser: &'b Browser,
    client: &Client,
    address: &str,
    customer: &str,
) -> anyhow::Result<Tab<'b>> {
    let origin = serve_page(address).await?;
    let request = wire::CreateWriteKeyRequest {
        name: "site".to_owned(),
        scope: WriteKeyScope::Browser.into(),
        origins: vec![origin.clone()],
        ..Default::default()
    };
    let key = client.create_write_key(request).await?;
    let (text, token) = (&key.text, token_for(&key, customer));
    let query = format!("host=http://{address}&key={text}&customer={customer}&token={token}");
    browser.tab(&format!("{origin}/?{query}")).await
}

/// Stops the page's ticks, and returns their number.
fn stop_page(tab: &Tab<'_>) -> anyhow::Result<u64> {
    assert_eq!(tab.evaluate("shop.blocked")?, json!([]));
    let n_ticks = tab.evaluate("shop.stop()")?;
    n_ticks.as_u64().context("the page has not started")
}

async fn wait_for_ticks(client: &Client, customer: &str, n_ticks: u64) -> anyhow::Result<Vec<u64>> {
    wait_until(&format!("{n_ticks} ticks of {customer}"), || async {
        let mut found = traits(client, customer).await.ok()?;
        let ticks: Vec<u64> = serde_json::from_value(found["ticks"].take()).ok()?;
        (ticks.len() as u64 >= n_ticks).then_some(ticks)
    })
    .await
}

/// Waits until the customer has an archived event of each name.
async fn wait_for_events(shop: &Shop, customer: &str, names: &[&str]) -> anyhow::Result<()> {
    wait_until(&format!("{names:?} of {customer}"), || async {
        let events = shop.events(1).await.ok()?;
        let has = |name: &&str| {
            let is_it = |it: &Value| it["customer_id"] == customer && it["name"] == *name;
            events.iter().any(is_it)
        };
        names.iter().all(has).then_some(())
    })
    .await
}

const CALLS: [&str; 5] = ["identify", "page_viewed", "group", "alias", "Tick"];

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_server_sdks_deliver_each_type_of_call() -> anyhow::Result<()> {
    if !has_python_sdks() || !has_javascript_sdks() {
        return Ok(());
    }
    let shop = Shop::start(&[]).await?;
    let sdks = start_server_sdks(&shop.public, &shop.server)?;
    for (sdk, [customer, ..]) in sdks.into_iter().zip(SERVER_SDKS) {
        assert_eq!(stop(sdk)?.first(), Some(&0), "{customer}");
        assert_eq!(shop.traits(customer).await?["name"], "Zoë", "{customer}");
        wait_for_events(&shop, customer, &[&CALLS[..], &["screen_viewed"]].concat()).await?;
    }
    shop.world.expect_no_warnings();
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_browser_sdks_deliver_from_another_origin() -> anyhow::Result<()> {
    let Some(browser) = Browser::start().filter(|_| has_javascript_sdks()) else {
        return Ok(());
    };
    let shop = Shop::start(&[]).await?;
    let client = &shop.world.client;
    for customer in [
        "segment",
        "segment-batch",
        "rudderstack",
        "rudderstack-beacon",
    ] {
        let tab = start_browser_sdk(&browser, client, &shop.public, customer).await?;
        wait_for_events(&shop, customer, &CALLS).await?;
        stop_page(&tab)?;
        let visitor = format!("anonymous:visitor-{customer}");
        wait_for_events(&shop, &visitor, &["Product Viewed"]).await?;
        let found = shop.traits(customer).await?;
        assert_eq!(found["email"], format!("{customer}@example.org"));
        assert_eq!(found["locale"], tab.evaluate("navigator.language")?);
        assert!(found["timezone"].is_string(), "{found}");
    }
    shop.world.expect_no_warnings();
    Ok(())
}

/// A load balancer that sends each connection to the first node that accepts it.
async fn balance(nodes: Vec<String>) -> anyhow::Result<String> {
    let listener = TcpListener::bind(free_address()?).await?;
    let address = listener.local_addr()?.to_string();
    let forward = async |mut client: TcpStream, nodes: Vec<String>| {
        for node in nodes {
            if let Ok(mut node) = TcpStream::connect(node).await {
                drop(tokio::io::copy_bidirectional(&mut client, &mut node).await);
                return;
            }
        }
    };
    tokio::spawn(async move {
        while let Ok((client, _)) = listener.accept().await {
            tokio::spawn(forward(client, nodes.clone()));
        }
    });
    Ok(address)
}

pub(super) async fn public_address(cluster: &ClusterProcess, at: usize) -> anyhow::Result<String> {
    wait_until("the public address in the log", || async {
        let log = cluster.nodes()[at].log();
        let mut lines = log.iter();
        lines.find_map(|line| Some(line.split_once(" public=")?.1.trim().to_owned()))
    })
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn no_sdk_loses_or_repeats_an_event_when_a_node_is_killed() -> anyhow::Result<()> {
    if !long_tests_wanted() || !has_python_sdks() || !has_javascript_sdks() {
        return Ok(());
    }
    let Some(browser) = Browser::start() else {
        return Ok(());
    };
    let programs = programs().with_environment("JOURNEY__PUBLIC__LISTEN", "127.0.0.1:0");
    let mut cluster = ClusterProcess::start(&programs, 3, 4).await?;
    // The node that is killed has all connections, and leads partitions.
    let victim = cluster.busiest()?;
    let survivor = (victim + 1) % 3;
    let client = client_of(&cluster, survivor).await?;
    publish(&client, TICKS).await?;
    let key = create_key(&client, "backend", WriteKeyScope::Server).await?;
    let first = public_address(&cluster, victim).await?;
    let address = balance(vec![first, public_address(&cluster, survivor).await?]).await?;

    let sdks = start_server_sdks(&address, &key.text)?;
    let mut pages = Vec::new();
    for customer in ["segment", "rudderstack"] {
        let tab = start_browser_sdk(&browser, &client, &address, customer).await?;
        pages.push((customer, tab));
    }
    let customers = SERVER_SDKS.map(|[customer, ..]| customer).into_iter();
    let customers: Vec<_> = customers.chain(pages.iter().map(|it| it.0)).collect();
    for customer in &customers {
        wait_for_ticks(&client, customer, 3).await?;
    }
    cluster.node(victim).kill()?;
    for customer in &customers {
        let n_ticks = wait_for_ticks(&client, customer, 0).await?.len() as u64;
        wait_for_ticks(&client, customer, n_ticks + 3).await?;
    }

    let mut delivered = Vec::new();
    for (_, tab) in &pages {
        // The browser SDKs retry until every tick is delivered.
        delivered.push((0..stop_page(tab)?).collect());
    }
    for sdk in sdks.into_iter().rev() {
        delivered.insert(0, stop(sdk)?);
    }
    for (customer, delivered) in customers.into_iter().zip(delivered) {
        let applied = wait_for_ticks(&client, customer, delivered.len() as u64).await?;
        let distinct = BTreeSet::from_iter(&applied);
        assert_eq!(distinct.len(), applied.len(), "{customer}: {applied:?}");
        let is_complete = delivered.iter().all(|n| distinct.contains(n));
        assert!(is_complete, "{customer}: {delivered:?} {applied:?}");
    }
    Ok(())
}
