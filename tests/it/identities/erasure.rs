//! After an erasure nobody reads anything of the person, not with all keys that are left.

mod resize;

use std::ops::Bound::Unbounded;
use std::path::Path;

use journey_archive::{Archives, Retention};
use journey_client::wire;
use journey_consensus::GroupId;
use journey_partition::JournalPosition;
use journey_storage::{DataDirectory, DataDirectoryOptions, Scan};
use journey_types::{ClusterKey, Lsn, PartitionId, TimeSpan, Timestamp};
use tests::{ClusterProcess, Ctl, NodeProcess};

use super::{SHOP, expect_person, said, tell, told};
use crate::at_rest::{expect_silent_files, holds};
use crate::backup::{restore, with_key};
use crate::cluster_world::client_of;
use crate::world::{publish, send};

const PLANTED: &str = "Quetzalcoatl";
/// Her identifiers are planted values too.
const HER: &str = "email:ann@quetzal.example";
const VISITOR: &str = "anonymous:quetzal";
const HER_IDS: &str = "quetzal";
const PARTITIONS: u32 = 2;
/// The number of partitions after the last resize.
const PARTITIONS_MAX: u32 = 3;

fn open(data: &Path) -> anyhow::Result<DataDirectory> {
    Ok(DataDirectory::open(DataDirectoryOptions {
        path: data.to_owned(),
        log_cache_bytes: 1 << 24,
        state_cache_bytes: 1 << 24,
    })?)
}

/// The keys of the rows that tell of something, by tree.
fn rows_with(directory: &DataDirectory, text: &str) -> anyhow::Result<Vec<(String, Vec<u8>)>> {
    let mut found = Vec::new();
    for name in directory.state().tree_names() {
        for row in Scan::new(
            directory.state().tree(&name)?.as_ref(),
            Unbounded,
            Unbounded,
        ) {
            let (key, value) = row?;
            let is_told = holds(&value, text) || holds(&key, text);
            found.extend(is_told.then(|| (name.clone(), key)));
        }
    }
    Ok(found)
}

fn archive_has(directory: &DataDirectory, text: &str) -> anyhow::Result<bool> {
    let retention = Retention {
        age_max: TimeSpan::from_days(30),
        size_bytes_max: 1 << 30,
    };
    let archives = Archives::new(directory.path(), &directory.keys(), Some(retention));
    let archives = archives.with_stream(Some(retention));
    let (end, mut records) = (
        JournalPosition {
            lsn: Lsn::new(1 << 30),
            stamp: Timestamp::EPOCH,
        },
        Vec::new(),
    );
    // Only writes use the key.
    let cluster_key = ClusterKey::new([0; 16]);
    for partition in (0..PARTITIONS_MAX).map(PartitionId::new) {
        for archive in archives.open(partition, end, cluster_key)? {
            let mut after = Lsn::default();
            while let Some(page) = archive.read(after, end.lsn, Timestamp::EPOCH)?.page {
                after = page.to.lsn;
                records.extend(page.records);
            }
        }
    }
    Ok(holds(&records, text))
}

/// Nothing that was planted reads, with the keys of the directory or without.
fn expect_unreadable(data_dir: &Path) -> anyhow::Result<DataDirectory> {
    expect_silent_files(data_dir, &[PLANTED, HER_IDS])?;
    let data = open(data_dir)?;
    for text in [PLANTED, HER_IDS] {
        assert_eq!(rows_with(&data, text)?, [], "{text}");
        assert!(!archive_has(&data, text)?, "{text}");
    }
    Ok(data)
}

/// In traits, properties, rendered texts and decisions.
async fn plant(client: &journey_client::Client) -> anyhow::Result<Vec<wire::EventResult>> {
    let planted = format!(r#"{{"name": "{PLANTED}"}}"#);
    let mut results = Vec::new();
    for (id, name) in [(VISITOR, "cart"), (VISITOR, "seen"), (HER, "identify")] {
        results.push(tell(client, id, name, &planted).await?);
    }
    tell(client, HER, "login", r#"{"anonymous_id": "quetzal"}"#).await?;
    expect_person(client, VISITOR, HER, 1).await?;
    tell(
        client,
        HER,
        "consent",
        &format!(r#"{{"purpose": "{PLANTED}", "granted": true}}"#),
    )
    .await?;
    for name in ["left"].into_iter().chain(["seen"; 20]) {
        results.push(tell(client, VISITOR, name, &planted).await?);
    }
    expect_person(client, VISITOR, HER, 21).await?;
    Ok(results)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_erased_person_is_in_no_file_of_any_node_nor_in_a_backup() -> anyhow::Result<()> {
    if !tests::long_tests_wanted() {
        return Ok(());
    }
    let directory = tempfile::tempdir()?;
    let (programs, key) = with_key(directory.path())?;
    let place = directory.path().join("backups").display().to_string();
    let programs = programs.with_environment("JOURNEY__BACKUP__TO", &place);
    let programs = programs.with_environment("JOURNEY__STREAM__RETENTION", "1d");
    let mut cluster = ClusterProcess::start(&programs, 3, PARTITIONS).await?;
    let (client, ctl) = (
        client_of(&cluster, 0).await?,
        Ctl::new(&programs, cluster.nodes()[0].address()),
    );
    publish(&client, SHOP).await?;
    let entries = plant(&client).await?;
    let bystander = tell(&client, "bob", "seen", "").await?;
    said(&ctl, &["backup", "create"]).await?;

    // One node is away. A copy of its directory stands for what a disk keeps of overwritten files.
    cluster.node(2).terminate()?;
    let before = directory.path().join("before");
    assert!(
        std::process::Command::new("cp")
            .arg("-r")
            .args([cluster.nodes()[2].data_dir(), &before])
            .status()?
            .success()
    );
    let hers = rows_with(&open(&before)?, PLANTED)?;
    assert!(
        !hers.is_empty() && archive_has(&open(&before)?, PLANTED)?,
        "the search finds what is there"
    );
    said(&ctl, &["customer", "erase", VISITOR, "--yes"]).await?;
    let pending = ctl.run(&["customer", "erasures"])?;
    assert!(
        pending.code == 1 && pending.stdout.contains("does not answer"),
        "{pending:?}"
    );
    (0..2).try_for_each(|at| cluster.node(at).kill())?;
    cluster.restart(&[0, 1, 2])?;
    cluster.wait_whole().await?;
    assert!(
        said(&ctl, &["customer", "erasures"])
            .await?
            .starts_with("2 identifiers erased; ")
    );
    for id in [HER, VISITOR] {
        expect_refused(&client, id).await?;
    }
    said(&ctl, &["audit", "verify"]).await?;

    (0..3).try_for_each(|at| cluster.node(at).kill())?;
    for node in cluster.nodes() {
        expect_gone(node.data_dir(), &entries, &bystander)?;
    }
    std::fs::copy(
        cluster.nodes()[2].data_dir().join("KEYS"),
        before.join("KEYS"),
    )?;
    let old = open(&before)?;
    assert!(
        hers.iter()
            .all(|(tree, key)| old.state().tree(tree).unwrap().get(key).is_err()),
        "old rows open no more"
    );
    expect_tombstone_in_backup(&place, &key, &directory.path().join("restored")).await
}

/// A late event brings nobody back.
async fn expect_refused(client: &journey_client::Client, id: &str) -> anyhow::Result<()> {
    let late = tests::wait_until("an answer", || async {
        let answer = send(client, told(id, "seen", "")).await;
        answer.ok().filter(|it| !it.retry)
    });
    assert_eq!(late.await?.reason, "ERASED");
    Ok(())
}

/// Of a node that was killed: nothing of her reads, and the bystander does.
fn expect_gone(
    data_dir: &Path,
    hers: &[wire::EventResult],
    bystander: &wire::EventResult,
) -> anyhow::Result<()> {
    let data = expect_unreadable(data_dir)?;
    let is_in_log = |it: &wire::EventResult| {
        let group = GroupId::of_partition(PartitionId::new(it.partition));
        data.keys().log_entry(group.get(), it.index).is_some()
    };
    assert!(!hers.iter().any(is_in_log));
    // In a partition without an erasure his rows may not have been written yet.
    assert!(is_in_log(bystander) || !rows_with(&data, "bob")?.is_empty());
    Ok(())
}

async fn expect_tombstone_in_backup(place: &str, key: &str, data: &Path) -> anyhow::Result<()> {
    let restored = restore(place, key, data)?;
    assert_eq!(restored.code, 0, "{restored:?}");
    drop(expect_unreadable(data)?);
    let programs = crate::world::programs();
    let node = NodeProcess::start(&programs, data, &[])?;
    let (client, ctl) = (
        journey_client::Client::connect(node.address()).await?,
        Ctl::new(&programs, node.address()),
    );
    expect_person(&client, "bob", "bob", 1).await?;
    assert!(
        ctl.run(&["customer", "show", HER])?
            .stderr
            .contains("it was erased")
    );
    said(&ctl, &["customer", "readmit", HER]).await?;
    tell(&client, HER, "seen", "").await?;
    expect_person(&client, HER, HER, 1).await.map(drop)
}

/// One node with its clients.
struct Shop {
    node: NodeProcess,
    client: journey_client::Client,
    ctl: Ctl,
}

impl Shop {
    async fn start(programs: &tests::Programs, data: &Path) -> anyhow::Result<Self> {
        let node = NodeProcess::start(programs, data, &["--partitions", "2"])?;
        let client = journey_client::Client::connect(node.address()).await?;
        let ctl = Ctl::new(programs, node.address());
        Ok(Self { node, client, ctl })
    }

    fn back_up(&self, how: &[&str]) -> anyhow::Result<String> {
        let created = self.ctl.json(&[&["backup", "create"], how].concat())?;
        Ok(created["name"].as_str().unwrap().to_owned())
    }

    /// He has his traits and his timeline, and she does not come back.
    async fn expect_him_alone(&self) -> anyhow::Result<()> {
        let him = expect_person(&self.client, "bob", "bob", 1).await?;
        assert!(him.identifiers.is_empty());
        let timeline = said(&self.ctl, &["customer", "timeline", "bob"]).await?;
        assert!(
            timeline.contains("Before") && timeline.contains("Meanwhile"),
            "{timeline}"
        );
        expect_refused(&self.client, HER).await
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn whom_she_was_split_from_keeps_nothing_of_her_and_all_of_his_own_in_every_backup()
-> anyhow::Result<()> {
    let directory = tempfile::tempdir()?;
    let (programs, key) = with_key(directory.path())?;
    let place = directory.path().join("backups").display().to_string();
    let programs = programs.with_environment("JOURNEY__BACKUP__TO", &place);
    let mut shop = Shop::start(&programs, &directory.path().join("data")).await?;
    let (client, ctl) = (&shop.client, &shop.ctl);
    publish(client, SHOP).await?;
    plant(client).await?;
    tell(client, "bob", "seen", r#"{"when": "Before"}"#).await?;
    tell(client, "bob", "cart", "").await?;
    said(ctl, &["customer", "merge", HER, "bob"]).await?;
    tell(
        client,
        VISITOR,
        "seen",
        &format!(r#"{{"of": "{PLANTED}"}}"#),
    )
    .await?;
    expect_person(client, HER, "bob", 23).await?;
    tell(client, "bob", "identify", r#"{"when": "Meanwhile"}"#).await?;
    // His own message is written with her name.
    tell(client, "bob", "left", "").await?;
    let merged = shop.back_up(&[])?;
    said(ctl, &["customer", "split", HER]).await?;
    let split = shop.back_up(&["--incremental"])?;
    said(ctl, &["customer", "erase", HER, "--yes"]).await?;
    let erased = shop.back_up(&["--incremental"])?;
    said(ctl, &["backup", "verify", &place, "--key-file", &key]).await?;
    let status = said(ctl, &["customer", "erasures", "--wait"]).await?;
    assert!(status.starts_with("2 identifiers erased; "), "{status}");
    shop.expect_him_alone().await?;
    shop.node.kill()?;
    drop(expect_unreadable(shop.node.data_dir())?);

    for name in [merged, split, erased] {
        let data = directory.path().join(&name);
        let mut restore = programs.command("journeyd");
        restore.args([
            "restore",
            "--from",
            &place,
            "--key-file",
            &key,
            "--backup",
            &name,
        ]);
        let restored = restore.arg("--data-dir").arg(&data).output()?;
        assert!(restored.status.success(), "{restored:?}");
        drop(expect_unreadable(&data)?);
        Shop::start(&crate::world::programs(), &data)
            .await?
            .expect_him_alone()
            .await?;
    }
    Ok(())
}
