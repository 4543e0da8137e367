//! Properties of every page: it reconnects after a node fails, and it escapes customers' data.

use journey_client::{Client, wire};
use journey_types::Value;
use tests::{Browser, ClusterProcess, Tab, http_get};

use super::{find, open};
use crate::cluster_world::{HELLO, accept_in_time};
use crate::world::{World, accept, event, event_with, programs, publish};

const TABS: usize = 10;

/// Waits until every tab shows this number of entries.
async fn expect_entered(tabs: &[Tab<'_>], n_entered: usize) -> anyhow::Result<()> {
    let shown = format!("document.querySelector('.card b')?.innerText === '{n_entered}'");
    for tab in tabs {
        tab.wait_for(&shown).await?;
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn ten_tabs_keep_updating_when_nodes_are_killed() -> anyhow::Result<()> {
    if !tests::long_tests_wanted() {
        return Ok(());
    }
    let Some(browser) = Browser::start() else {
        return Ok(());
    };
    let mut cluster = ClusterProcess::start(&programs(), 3, 4).await?;
    let client = Client::connect(cluster.nodes()[0].address()).await?;
    publish(&client, HELLO).await?;
    let opened = client.open_console(wire::OpenConsoleRequest {}).await?;
    let first = browser.tab(&opened.url).await?;
    first
        .wait_for("location.pathname === '/console/home'")
        .await?;
    let page = format!(
        "http://{}/console/journeys/hello",
        cluster.nodes()[0].http()
    );
    let mut tabs = Vec::new();
    for _ in 0..TABS {
        tabs.push(browser.tab(&page).await?);
    }
    accept_in_time(&client, event("ann", "1", "signed_up")).await?;
    expect_entered(&tabs, 1).await?;
    // A node that the tabs are not connected to.
    cluster.node(2).kill()?;
    accept_in_time(&client, event("bob", "1", "signed_up")).await?;
    expect_entered(&tabs, 2).await?;
    cluster.restart(&[2])?;
    cluster.wait_whole().await?;
    // The node that serves the tabs.
    cluster.node(0).kill()?;
    cluster.restart(&[0])?;
    let client = Client::connect(cluster.nodes()[0].address()).await?;
    accept_in_time(&client, event("eve", "1", "signed_up")).await?;
    expect_entered(&tabs, 3).await?;
    // The session survives the restart.
    tabs[0].wait_for_text("More operations").await
}

#[tokio::test]
async fn customer_data_is_shown_as_text() -> anyhow::Result<()> {
    let Some(browser) = Browser::start() else {
        return Ok(());
    };
    let world = World::with_journeys(HELLO).await?;
    let typed = "<script>document.title='taken'</script>";
    let traits = [("name", Value::text(typed)), ("sum", Value::text("=1+1"))];
    accept(&world.client, event_with(typed, "1", "identify", &traits)).await?;
    accept(
        &world.client,
        event_with(typed, typed, "signed_up", &traits),
    )
    .await?;
    let tab = open(&browser, &world).await?;
    find(&tab, typed).await?;
    assert_eq!(tab.text("h1").await?, typed);
    for text in [typed, "=1+1"] {
        tab.wait_for(&format!(
            "[...document.querySelectorAll('dd')].some((it) => it.innerText === {})",
            Value::text(text)
        ))
        .await?;
    }
    let is_taken =
        tab.evaluate("document.title === 'taken' || !!document.querySelector('main script')")?;
    assert_eq!(is_taken, false);
    Ok(())
}

#[tokio::test]
async fn a_sign_in_link_works_only_once() -> anyhow::Result<()> {
    let world = World::start().await?;
    let response = http_get(world.node.http(), "/console/journeys")?;
    assert_eq!(response.code, 200);
    let opened = world
        .client
        .open_console(wire::OpenConsoleRequest {})
        .await?;
    let path = opened.url.split_once("/console").unwrap().1;
    let first = http_get(world.node.http(), &format!("/console{path}"))?;
    assert_eq!(first.code, 303);
    let second = http_get(world.node.http(), &format!("/console{path}"))?;
    assert_eq!(second.code, 400, "a link works only once");
    Ok(())
}
