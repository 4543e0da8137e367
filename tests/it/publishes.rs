//! A journey that is published again and again: versions that somebody needs stay, the others go,
//! and the counts say what they said.

use std::cell::Cell;

use journey_client::{Client, wire};
use tests::{ClusterProcess, wait_until};

use crate::cluster_world::{accept_in_time, client_of};
use crate::world::{World, accept, counts, event, programs, publish};

const OFFERS: &str = "\
journey: offers
entry: [ { event: asked } ]
steps: { wait: { wait_until: [ { event: bought, next: end }, { after: DELAY, next: end } ] } }
---
content: offer
variants: [ { channel: push, body: DELAY } ]
";

/// Publishes the next version, of journey and content.
async fn publish_next(client: &Client, n_published: &Cell<u32>) -> anyhow::Result<()> {
    let number = n_published.get() + 1;
    let text = OFFERS.replace("DELAY", &format!("{}m", 100_000 + number));
    let published = publish(client, &text).await?;
    let versions = published.documents.iter().map(|document| document.version);
    assert_eq!(versions.collect::<Vec<_>>(), [number, number]);
    n_published.set(number);
    Ok(())
}

async fn show(client: &Client, version: u32) -> Result<String, String> {
    let request = wire::GetJourneyRequest {
        id: "offers".to_owned(),
        version,
        allow_partial: false,
    };
    let shown = client.get_journey(request).await;
    shown
        .map(|shown| shown.source)
        .map_err(|error| error.to_string())
}

/// Publishes until a version is retired: a busy machine may not find out in time for the first.
async fn publish_until_retired(
    client: &Client,
    n_published: &Cell<u32>,
    version: u32,
) -> anyhow::Result<()> {
    wait_until("a version to be retired", async || {
        publish_next(client, n_published).await.ok()?;
        let refused = show(client, version).await.err()?;
        refused.contains("that version is retired").then_some(())
    })
    .await
}

#[tokio::test]
async fn whoever_is_in_an_old_version_goes_on_and_the_others_leave_nothing() -> anyhow::Result<()> {
    let mut world = World::start().await?;
    let n_published = Cell::new(0);
    publish_next(&world.client, &n_published).await?;
    accept(&world.client, event("ann", "1", "asked")).await?;
    for _ in 0..10 {
        publish_next(&world.client, &n_published).await?;
    }
    // One who came and went on a version between.
    let between = n_published.get();
    accept(&world.client, event("bob", "1", "asked")).await?;
    accept(&world.client, event("bob", "2", "bought")).await?;
    for verb in ["pause", "resume", "pause", "resume"] {
        let said = world.ctl.run(&["journey", verb, "offers"])?;
        assert_eq!(said.code, 0, "{said:?}");
    }
    publish_until_retired(&world.client, &n_published, between).await?;
    let told = counts(&world.client, "offers").await?;
    assert_eq!((told.entered, told.active, told.completed), (2, 1, 1));

    world.crash().await?;
    assert_eq!(counts(&world.client, "offers").await?, told);
    let first = show(&world.client, 1).await;
    assert!(first.is_ok_and(|source| source.contains("100001m")));
    let retired = [
        "journey",
        "show",
        "offers",
        "--version",
        &between.to_string(),
    ];
    let retired = world.ctl.run(&retired)?;
    assert_eq!(retired.code, 1, "{retired:?}");
    assert!(
        retired.stderr.contains("that version is retired"),
        "{retired:?}"
    );

    accept(&world.client, event("ann", "2", "bought")).await?;
    publish_until_retired(&world.client, &n_published, 1).await?;
    let told = counts(&world.client, "offers").await?;
    assert_eq!((told.entered, told.active, told.completed), (2, 0, 2));
    world.crash().await?;
    assert_eq!(counts(&world.client, "offers").await?, told);
    assert!(show(&world.client, 1).await.is_err());
    world.expect_no_warnings();
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_from_before_a_retirement_takes_part_again() -> anyhow::Result<()> {
    let mut cluster = ClusterProcess::start(&programs(), 3, 4).await?;
    let client = client_of(&cluster, 0).await?;
    let n_published = Cell::new(0);
    publish_next(&client, &n_published).await?;
    for customer in 0..10 {
        accept_in_time(&client, event(&format!("c{customer}"), "1", "asked")).await?;
    }
    publish_next(&client, &n_published).await?;
    cluster.node(2).kill()?;
    for customer in 0..10 {
        accept_in_time(&client, event(&format!("c{customer}"), "2", "bought")).await?;
    }
    publish_until_retired(&client, &n_published, 1).await?;
    cluster.node(2).restart()?;
    cluster.wait_whole().await?;
    let client = client_of(&cluster, 2).await?;
    let told = wait_until("the node to know what is published", async || {
        let newest = show(&client, n_published.get()).await;
        newest.ok()?;
        counts(&client, "offers").await.ok()
    })
    .await?;
    assert_eq!((told.entered, told.completed), (10, 10));
    assert!(show(&client, 1).await.is_err());
    // It may lead, and its publish retires too.
    let between = n_published.get();
    publish_until_retired(&client, &n_published, between).await?;
    assert_eq!(counts(&client, "offers").await?.completed, 10);
    Ok(())
}
