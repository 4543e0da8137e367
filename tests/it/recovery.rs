//! What a restore, a recovery and a crash must not undo or delay, and how a stall is reported.

use std::path::Path;

use journey_client::{Client, wire};
use serde_json::json;
use tests::{
    ClusterPlan, ClusterProcess, Ctl, MailServer, NodeProcess, free_address, groups_at_rest,
    http_get, long_tests_wanted, wait_until,
};

use crate::backup::{restore, restore_with, with_key};
use crate::cluster_world::client_of;
use crate::engagement::{config, ingest};
use crate::identities::said;
use crate::majority_loss::{node_ids, recover};
use crate::world::{World, event, programs, publish, send, write_file};

const NEWS: &str = "
policy: house
purposes: { news: { default: granted } }
---
journey: news
policy: { purpose: news }
entry: [ { event: news_due } ]
steps: { tell: { message: { content: note, channels: [email] } } }
---
content: note
variants: [ { channel: email, subject: Note, body: Hi } ]
";
const CUSTOMERS: [&str; 6] = [
    "complains",
    "blocked",
    "leaves",
    "erased",
    "merged",
    "stays",
];

/// A configuration with a mail server and backups in the directory, and the key file.
fn with_backups(server: &MailServer, directory: &Path) -> anyhow::Result<(String, String)> {
    let (key, to) = (with_key(directory)?.1, directory.join("backups"));
    let mail = config(server, &free_address()?);
    Ok((
        format!(
            "{mail}[backup]\nkey-file = '{key}'\nto = '{}'\n",
            to.display()
        ),
        key,
    ))
}

async fn back_up_customers(client: &Client, ctl: &Ctl) -> anyhow::Result<()> {
    publish(client, NEWS).await?;
    for name in CUSTOMERS {
        let traits = json!({ "email": format!("{name}@mail.example") });
        ingest(client, name, "identify", traits).await?;
    }
    said(ctl, &["backup", "create"]).await.map(drop)
}

/// Makes one change of each kind, and waits until the restore log has them.
async fn refuse(client: &Client, ctl: &Ctl, directory: &Path, key: &str) -> anyhow::Result<()> {
    ingest(
        client,
        "complains",
        "message_complained",
        json!({ "channel": "email" }),
    )
    .await?;
    ingest(client, "leaves", "unsubscribed", json!({})).await?;
    ingest(client, "newcomer", "identify", json!({})).await?;
    said(ctl, &["suppression", "add", "blocked@mail.example"]).await?;
    said(ctl, &["customer", "merge", "leaves", "merged"]).await?;
    for name in ["erased", "newcomer"] {
        said(ctl, &["customer", "erase", name, "--yes"]).await?;
    }
    let from = directory.join("backups").display().to_string();
    let changed_at = jiff::Timestamp::now();
    // A later backup makes every leader rewrite its file.
    let other = directory.join("other").display().to_string();
    said(ctl, &["backup", "create", "--to", &other]).await?;
    wait_until("the restore log", || async {
        let drill = tempfile::tempdir().ok()?;
        let summary = restore_with(&from, key, drill.path(), &["--drill"])
            .ok()?
            .stderr;
        let up_to = summary.split_once("included up to ")?.1.split(' ').next()?;
        (up_to.parse::<jiff::Timestamp>().ok()? > changed_at).then_some(())
    })
    .await
}

/// Releases the cluster, and checks that only one customer still gets the news.
async fn expect_refusals(address: &str, server: &MailServer) -> anyhow::Result<()> {
    let (client, ctl) = (
        Client::connect(address).await?,
        Ctl::new(&programs(), address),
    );
    wait_until("the release", || async {
        let released = ctl.run(&["restore", "release", "--skip-duplicates"]).ok()?;
        released.stdout.contains("cluster released").then_some(())
    })
    .await?;
    for name in ["erased", "newcomer"] {
        let result = send(&client, event(name, "again", "news_due")).await?;
        assert_eq!(
            result.status(),
            wire::event_result::Status::Rejected,
            "{name}"
        );
    }
    for name in CUSTOMERS.iter().filter(|it| **it != "erased") {
        ingest(&client, name, "news_due", json!({})).await?;
    }
    wait_until("the journeys to end", || async {
        let counts = crate::world::counts(&client, "news").await.ok()?;
        (counts.entered == 5 && counts.active == 0 && !server.received().is_empty()).then_some(())
    })
    .await?;
    for name in ["complains", "blocked", "merged"] {
        let timeline = said(&ctl, &["customer", "timeline", name]).await?;
        assert!(
            timeline.contains("skipped") && !timeline.contains("granted on"),
            "{timeline}"
        );
    }
    let recipients: Vec<_> = server
        .received()
        .into_iter()
        .map(|it| it.recipient)
        .collect();
    assert_eq!(recipients, ["stays@mail.example"]);
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_restore_keeps_later_refusals_merges_and_erasures() -> anyhow::Result<()> {
    let (server, directory) = (MailServer::start()?, tempfile::tempdir()?);
    let (config, key) = with_backups(&server, directory.path())?;
    let mut old = World::start_with(&config).await?;
    back_up_customers(&old.client, &old.ctl).await?;
    refuse(&old.client, &old.ctl, directory.path(), &key).await?;
    old.node.kill()?;

    let (from, data) = (
        directory.path().join("backups"),
        directory.path().join("new"),
    );
    let restored = restore(&from.display().to_string(), &key, &data)?;
    assert_eq!(restored.code, 0, "{restored:?}");
    let file = write_file(directory.path(), "node.toml", &config)?;
    let node = NodeProcess::start(&programs(), &data, &["--config", &file])?;
    expect_refusals(node.address(), &server).await?;
    // The tombstone that exists only as a pseudonym is part of a valid backup.
    let ctl = Ctl::new(&programs(), node.address());
    said(&ctl, &["backup", "create"]).await?;
    said(
        &ctl,
        &[
            "backup",
            "verify",
            &from.display().to_string(),
            "--key-file",
            &key,
        ],
    )
    .await?;
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_recovery_applies_the_changes_that_only_the_lost_nodes_had() -> anyhow::Result<()> {
    if !long_tests_wanted() {
        return Ok(());
    }
    let (server, directory) = (MailServer::start()?, tempfile::tempdir()?);
    let (config, key) = with_backups(&server, directory.path())?;
    let mut cluster =
        ClusterProcess::start_with(&programs(), ClusterPlan::of(3, 2), Some(&config)).await?;
    let (client, ctl) = (
        client_of(&cluster, 1).await?,
        Ctl::new(&programs(), cluster.nodes()[1].address()),
    );
    let lost = node_ids(&ctl, &cluster.addresses())?[1..].join(",");
    said(
        &ctl,
        &["write-key", "create", "leaked", "--scope", "server"],
    )
    .await?;
    back_up_customers(&client, &ctl).await?;
    groups_at_rest(&cluster).await?;
    cluster.node(0).terminate()?;
    let keys = ctl.json(&["write-key", "list"])?;
    said(
        &ctl,
        &["write-key", "revoke", keys[0]["id"].as_str().unwrap()],
    )
    .await?;
    refuse(&client, &ctl, directory.path(), &key).await?;
    cluster.node(1).kill()?;
    cluster.node(2).kill()?;

    let data = cluster.nodes()[0].data_dir().display().to_string();
    let recovered = recover(&["--data-dir", &data, "--lost", &lost, "--accept-loss"])?;
    assert!(
        recovered.stderr.contains("the cluster is held"),
        "{recovered:?}"
    );
    cluster.node(0).restart()?;
    let address = cluster.nodes()[0].address();
    expect_refusals(address, &server).await?;
    let ctl = Ctl::new(&programs(), address);
    assert_eq!(ctl.json(&["write-key", "list"])?, json!([]));
    let health = ctl.run(&["cluster", "health"])?.stdout;
    assert!(
        health.contains("never start it again") && !health.contains("start it again with"),
        "{health}"
    );
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_crash_releases_the_claims_of_its_connectors() -> anyhow::Result<()> {
    let server = MailServer::start()?;
    server.answer(".", None);
    // The claim would outlast the test.
    let config = config(&server, &free_address()?).replace("[public]", "timeout = '10m'\n[public]");
    let mut world = World::start_with(&config).await?;
    publish(&world.client, NEWS).await?;
    ingest(
        &world.client,
        "ann",
        "identify",
        json!({ "email": "ann@mail.example" }),
    )
    .await?;
    ingest(&world.client, "ann", "news_due", json!({})).await?;
    let has_received =
        |n_mails| std::future::ready((server.received().len() == n_mails).then_some(()));
    wait_until("the first attempt", || has_received(1)).await?;
    world.crash().await?;
    wait_until("the second attempt", || has_received(2)).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_stalled_channel_and_a_failing_restore_log_reach_the_operator() -> anyhow::Result<()> {
    if !long_tests_wanted() {
        return Ok(());
    }
    let (relay, pager, directory) = (
        MailServer::start()?,
        MailServer::start()?,
        tempfile::tempdir()?,
    );
    relay.answer("MAIL", Some("451 4.3.0 try later"));
    let config = format!(
        "{}[connectors.pager]\nkind = 'smtp'\nserver = '{}'\ntls = 'none'\nfrom = 'node@shop.example'\n\
         channels = ['ops_email']\n[alerts]\npager = 'ops@shop.example'\n",
        with_backups(&relay, directory.path())?.0,
        pager.address()
    );
    let world = World::start_with(&config).await?;
    back_up_customers(&world.client, &world.ctl).await?;
    std::fs::rename(
        directory.path().join("backups"),
        directory.path().join("away"),
    )?;
    write_file(directory.path(), "backups", "")?;
    ingest(&world.client, "leaves", "unsubscribed", json!({})).await?;
    ingest(&world.client, "stays", "news_due", json!({})).await?;

    let findings = ["channel email of workspace default", "restore log"];
    wait_until("the alert", || async {
        let alert = pager
            .received()
            .pop()?
            .content
            .replace("=\n", "")
            .replace("=\r\n", "");
        findings.iter().all(|it| alert.contains(it)).then_some(())
    })
    .await?;
    let health = world.ctl.run(&["cluster", "health"])?;
    assert!(
        health.code == 10 && findings.iter().all(|it| health.stdout.contains(it)),
        "{health:?}"
    );
    let metrics = http_get(world.node.http(), "/metrics")?.body;
    for name in [
        "journey_oldest_overdue_message_seconds{",
        "journey_restore_log_behind_seconds ",
    ] {
        let line = metrics.lines().find(|it| it.starts_with(name));
        assert!(
            line.is_some_and(|it| !it.ends_with(" 0")),
            "{name}: {line:?}"
        );
    }
    Ok(())
}
