//! Discovery over the archives of running nodes, in `journeyctl`, the console and metrics.

use journey_client::{Client, ClusterClient, timestamp_to_wire, wire};
use journey_types::{TimeSpan, Timestamp};
use tests::{Browser, ClusterProcess, Ctl, http_get, wait_until};

use super::{expect_all, shoppers, words};
use crate::world::{World, event, programs};

const DESIGN: &str = "
journey: checkout
entry: [ { event: cart } ]
goals: [ { id: bought, event: purchase } ]
exit: [ { event: cancelled } ]
steps:
  address: { wait_until: [ { event: shipping, next: pay }, { after: 10m, next: end } ] }
  pay: { wait_until: [ { event: purchase }, { after: 10m } ] }
---
segment: callers
when: history.count(\"support\") > 0
";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn sliders_thin_the_map_and_numbers_open_to_their_cases() -> anyhow::Result<()> {
    let Some(browser) = Browser::start() else {
        return Ok(());
    };
    let world = World::with_journeys(DESIGN).await?;
    world
        .ctl
        .json(&["ingest", &world.file("events.jsonl", &shoppers())?])?;
    let page = format!("http://{}/console/discovery", world.node.http());
    let tab = browser.tab(&format!("{page}?goal=purchase")).await?;
    let n_drawn = "document.querySelectorAll('#picture .step').length";
    tab.wait_for(&format!("{n_drawn} === 4")).await?;
    tab.wait_for_text("checkout at pay").await?;
    tab.focus_on("Rare events")?;
    tab.press("Home")?;
    // The goal stays.
    tab.wait_for(&format!("{n_drawn} === 2")).await?;
    tab.focus_on("25")?;
    tab.press("Enter")?;
    let link = "document.querySelector('details[open] a')?.pathname";
    tab.wait_for(&format!(
        "{link}?.startsWith('/console/customers/default/c')"
    ))
    .await?;
    let zones = browser.tab(&format!("{page}/zones")).await?;
    zones.wait_for_text("<b>hero").await?;
    zones.wait_for_text("48 % clicked").await
}

/// So many people of the shop pay so long ago, and it ends so.
fn payments(name: &str, n_people: usize, ago: TimeSpan, end: &str) -> Vec<wire::CustomerEvent> {
    let at = Timestamp::from_unix_ms(jiff::Timestamp::now().as_millisecond()).minus(ago);
    let of_person = |n| {
        [("pay", 0), (end, 5)].map(|(step, second)| wire::CustomerEvent {
            workspace: "shop".to_owned(),
            occurred_at: Some(timestamp_to_wire(at.plus(TimeSpan::from_secs(second)))),
            ..event(&format!("{name}{n}"), step, step)
        })
    };
    (0..n_people).flat_map(of_person).collect()
}

async fn changes(address: &str, workspace: &str) -> Option<wire::ListChangesResponse> {
    let workspace = workspace.to_owned();
    let client = Client::connect(address).await.ok()?;
    let listed = client.list_changes(wire::ListChangesRequest { workspace });
    listed.await.ok()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_cluster_tells_of_a_failing_payment_by_itself() -> anyhow::Result<()> {
    let programs = programs().with_environment("JOURNEY__ARCHIVE__WATCH_EVERY", "300ms");
    let mut cluster = ClusterProcess::start(&programs, 3, 3).await?;
    let (client, addresses) = (
        ClusterClient::new(cluster.addresses())?,
        cluster.addresses(),
    );
    let mut usual = payments("old", 150, TimeSpan::from_days(3), "purchase");
    usual.extend(payments("first", 1, TimeSpan::from_days(9), "purchase"));
    client.ingest(usual, wire::IngestMode::History).await?;
    // Each node looks at its own time, so the others may be told before the first is.
    let week_ago = jiff::Timestamp::now().as_second() - 7 * 86_400;
    let quiet = wait_until("the usual to be learned", || async {
        let listed = changes(&addresses[0], "shop").await?;
        let has_first = listed.usual_since?.seconds < week_ago;
        (has_first && !listed.is_learning && listed.partitions_missing == 0).then_some(listed)
    });
    let quiet = quiet.await?;
    assert_eq!(quiet.changes, []);
    let ctl = Ctl::new(&programs, &addresses[0]);
    ctl.json(&[
        "--workspace",
        "shop",
        "customer",
        "erase",
        "first0",
        "--yes",
    ])?;
    wait_until("the erased to be no part of the usual", || async {
        let listed = changes(&addresses[0], "shop").await?;
        let is_later = listed.usual_since?.seconds > quiet.usual_since?.seconds + 86_400;
        (is_later && listed.partitions_missing == 0).then_some(())
    })
    .await?;

    // No partition has enough of them to tell by itself.
    let failing = payments("new", 8, TimeSpan::from_secs(10), "pay_failed");
    client.ingest(failing, wire::IngestMode::Live).await?;
    let is_told = async |address: &str| {
        let listed = changes(address, "shop").await?;
        let is_whole = listed.partitions_missing == 0 && listed.changes.first()?.people == 8;
        is_whole.then_some(())
    };
    wait_until("the alert", || is_told(&addresses[0])).await?;
    let shown = words(&ctl, &["--workspace", "shop", "discover", "changes"])?;
    expect_all(
        &shown,
        &[
            "8 failure",
            "after `pay`, 100% come to `pay_failed`, usually 0%",
        ],
    );
    expect_all(&words(&ctl, &["discover", "changes"])?, &["no changes"]);
    let http = cluster.nodes()[0].http();
    let page = http_get(http, "/console/discovery/changes?workspace=shop")?;
    expect_all(&page.body, &["<code>pay_failed</code>"]);
    let metrics = http_get(http, "/metrics")?;
    expect_all(&metrics.body, &["journey_changes{kind=\"failure\"} 1"]);

    // New leaders learn again from their archives, and a node that comes back is told by them.
    cluster.node(0).kill()?;
    cluster.restart(&[0])?;
    wait_until("the alert after a kill", || is_told(&addresses[0])).await
}
