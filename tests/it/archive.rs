//! The event archive as its users meet it: exports and new aggregates, over crashes and on
//! replicas that were made from a snapshot.

use std::collections::BTreeMap;
use std::ops::Range;

use journey_client::{Client, wire};
use journey_types::Value;
use tests::{ClusterProcess, Ctl, NodeProcess, wait_until};

use crate::cluster_world::client_of;
use crate::world::{World, accept, counts, event_with, programs, publish};

/// Reads two aggregates that nothing else reads.
const LOYAL: &str = r#"
journey: loyal
entry: [ { qualify: 'history.count("purchase", "30d") > 2 && history.sum("purchase", "total") > 0.25' } ]
steps:
  rest: { delay: 1d, next: end }
"#;

/// Purchases of ten customers in turn, sent until all stand.
async fn buy(client: &Client, numbers: Range<u32>, n_padding: usize) -> anyhow::Result<()> {
    let properties = [
        ("total", Value::Double(0.1)),
        ("note", Value::text("x".repeat(n_padding))),
    ];
    let purchase = |n: u32| {
        event_with(
            &format!("c{}", n % 10),
            &n.to_string(),
            "purchase",
            &properties,
        )
    };
    let events: Vec<_> = numbers.map(purchase).collect();
    wait_until("the purchases to be accepted", || async {
        let events = events.clone();
        let answer = client.ingest(wire::IngestRequest { events, mode: 0 }).await;
        answer
            .ok()?
            .results
            .iter()
            .all(|it| !it.retry)
            .then_some(())
    })
    .await
}

fn export(ctl: &Ctl, arguments: &[&str]) -> anyhow::Result<String> {
    let told = ctl.run(&[&["event", "export"], arguments].concat())?;
    anyhow::ensure!(told.code == 0, "{}", told.stderr);
    assert!(
        told.stderr
            .contains("complete since the cluster was created"),
        "{}",
        told.stderr
    );
    Ok(told.stdout)
}

fn ids(exported: &str) -> Vec<u32> {
    let id = |line| {
        serde_json::from_str::<serde_json::Value>(line).ok()?["id"]
            .as_str()?
            .parse()
            .ok()
    };
    let mut ids: Vec<u32> = exported.lines().filter_map(id).collect();
    ids.sort_unstable();
    ids
}

/// Once nothing is being filled, each of the ten has bought so often, for so much.
async fn expect_backfilled(client: &Client, n_purchases: u64, sum: &str) -> anyhow::Result<()> {
    wait_until("the aggregates to be filled", || async {
        let archive = client.describe_archive(Default::default()).await.ok()?;
        archive.filling.is_empty().then_some(())
    })
    .await?;
    for n in 0..10 {
        let request = wire::GetCustomerRequest {
            customer_id: format!("c{n}"),
            ..Default::default()
        };
        let history = client
            .get_customer(request)
            .await?
            .customer
            .unwrap_or_default()
            .history;
        let found = history.iter().map(|it| (&*it.label, (it.count, &*it.sum)));
        let expected = [
            ("count(purchase)", (n_purchases, "")),
            ("sum(purchase, total)", (n_purchases, sum)),
        ];
        assert_eq!(BTreeMap::from_iter(found), expected.into());
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_export_has_each_event_once_and_reads_back_equal() -> anyhow::Result<()> {
    let raising = "journey: j\nentry: [ { event: purchase } ]\nsteps: { tell: { emit: { event: told }, next: end } }";
    let mut world = World::with_journeys(raising).await?;
    buy(&world.client, 0..100, 2_000).await?;
    world.crash().await?;
    buy(&world.client, 50..200, 0).await?;
    let odd = concat!(
        r#"{"workspace":"shop","customer_id":"anonymous:\"ä\"","source":"till","id":"007","name":"paid","#,
        r#""occurred_at":"2020-01-05T09:00:00.123Z","channel":"web","device":"a\nb","#,
        r#""properties":{"a":[null,true,{"b":0.1}],"order":9007199254740993,"zip":"01067"}}"#,
        "\n"
    );
    let ctl = world.ctl.clone();
    ctl.json(&["ingest", &world.file("odd.jsonl", odd)?])?;
    world.crash().await?;

    let all = export(&ctl, &[])?;
    assert_eq!(
        (ids(&all), all.lines().count()),
        (Vec::from_iter(0..200), 200)
    );
    assert_eq!(export(&ctl, &["--workspace", "shop"])?, odd);
    let of_one = export(
        &ctl,
        &["--customer", "c3", "--name", "purchase", "--since", "1d"],
    )?;
    assert_eq!(ids(&of_one), Vec::from_iter((3..200).step_by(10)));
    assert_eq!(export(&ctl, &["--until", "1d"])?, "");
    assert_eq!(export(&ctl, &["--name", "told"])?, "");
    let packed = world.file("all.jsonl.gz", "")?;
    let parquet = world.file("all.parquet", "")?;
    for file in [&packed, &parquet] {
        assert_eq!(ctl.json(&["event", "export", "--to", file])?["events"], 200);
    }
    assert_eq!(ctl.json(&["ingest", &packed])?["duplicate"], 200);
    assert!(std::fs::read(parquet)?.ends_with(b"PAR1"));

    for (retention, said) in [("0d", "archive is off"), ("1d", "events received since 20")] {
        world.node.terminate()?;
        world
            .node
            .set_environment("JOURNEY__ARCHIVE__RETENTION", retention);
        world.node.restart()?;
        let told = ctl.run(&["event", "export"])?;
        assert!(
            told.stdout.is_empty() && told.stderr.contains(said),
            "{told:?}"
        );
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_new_aggregate_counts_each_event_once_over_a_kill() -> anyhow::Result<()> {
    let mut world = World::start().await?;
    for from in (0..3_000).step_by(500) {
        buy(&world.client, from..from + 500, 500).await?;
    }
    let client = world.client.clone();
    let publishing = tokio::spawn(async move { publish(&client, LOYAL).await });
    wait_until("the filling to begin", || async {
        let request = wire::GetCustomerRequest {
            customer_id: "c0".to_owned(),
            ..Default::default()
        };
        world
            .client
            .get_customer(request)
            .await
            .ok()?
            .customer?
            .history
            .pop()
    })
    .await?;
    buy(&world.client, 3_000..3_010, 0).await?;
    publishing.abort();
    world.crash().await?;
    buy(&world.client, 3_010..3_020, 0).await?;
    expect_backfilled(&world.client, 302, "30.2").await?;

    // Who qualified by the past stays out, as whoever does at a publish.
    accept(&world.client, event_with("c0", "more", "purchase", &[])).await?;
    assert_eq!(counts(&world.client, "loyal").await?.entered, 0);
    let notes = publish(&world.client, &LOYAL.replace("total", "tip"))
        .await?
        .notes;
    assert!(notes[0].starts_with("sum(purchase, tip) "), "{notes:?}");
    assert!(
        notes[0].contains("filled from the event archive"),
        "{notes:?}"
    );
    let status = world.ctl.run(&["event", "status"])?.stdout;
    assert!(status.starts_with("the archive is complete"), "{status}");
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn replicas_made_from_a_snapshot_fetch_the_archive() -> anyhow::Result<()> {
    let programs = programs().with_environment("JOURNEY__STORAGE__LOG_BYTES_MAX", "1MiB");
    let mut cluster = ClusterProcess::start(&programs, 1, 1).await?;
    let first = client_of(&cluster, 0).await?;
    // The keys of purged entries are forgotten.
    let keys = cluster.nodes()[0].data_dir().join("KEYS");
    let keys_before = std::fs::read(&keys)?;
    buy(&first, 0..100, 20_000).await?;
    wait_until("the log to be purged", || async {
        (std::fs::read(&keys).ok()? != keys_before).then_some(())
    })
    .await?;
    for from in [100, 200] {
        tokio::task::block_in_place(|| cluster.join())?;
        buy(&first, from..from + 100, 0).await?;
    }
    cluster.wait_whole().await?;
    let has_fetched = |node: &NodeProcess| {
        node.log()
            .iter()
            .any(|it| it.contains("archived events fetched"))
    };
    wait_until("both to fetch", || async {
        cluster.nodes()[1..].iter().all(has_fetched).then_some(())
    })
    .await?;

    cluster.node(0).kill()?;
    let second = client_of(&cluster, 1).await?;
    buy(&second, 250..400, 0).await?;
    for node in &cluster.nodes()[1..] {
        let exported = export(&Ctl::new(&programs, node.address()), &[])?;
        assert_eq!(ids(&exported), Vec::from_iter(0..400));
    }
    wait_until("a publish", || async { publish(&second, LOYAL).await.ok() }).await?;
    expect_backfilled(&second, 40, "4").await
}
