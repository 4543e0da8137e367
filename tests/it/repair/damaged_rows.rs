//! Corrupt rows and pages of one node are repaired from the other nodes.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use anyhow::Context as _;
use journey_client::ClusterClient;
use journey_client::wire::IngestMode;
use journey_client::wire::event_result::Status;
use journey_storage::limits::{STATE_SEGMENT_SIZE_BYTES, STATE_VALUE_SIZE_BYTES_MAX};
use journey_storage::{Engine, Put, Row, Scan, SledEngine, SledOptions, Tree};
use tests::{ClusterProcess, Programs, groups_at_rest, wait_until};

use super::{partitions, replicas_on};
use crate::at_rest::open_customers;
use crate::cluster_world::{
    accept_in_time, client_of, ctl_of, customers_of, id_of, wait_for_log, wait_healthy,
};
use crate::restart::unpacked;
use crate::world::{event, programs, send};

const PARTITIONS: u32 = 2;
/// The first byte of the key of an encrypted customer row.
const CUSTOMER_ROW: u8 = b's' | 0x80;
/// The node whose data is damaged.
const DAMAGED: usize = 2;

/// The tree of partition 0, and its customer rows below the encryption.
fn customer_rows(engine: &dyn Engine) -> anyhow::Result<(Arc<dyn Tree>, Vec<Row>)> {
    let is_of_partition = |name: &String| name == "p0" || name.starts_with("p0.");
    let name = engine.tree_names().into_iter().find(is_of_partition);
    let tree = engine.tree(&name.context("partition 0 has no tree")?)?;
    let rows: Vec<_> = Scan::prefix(tree.as_ref(), &[CUSTOMER_ROW]).collect::<Result<_, _>>()?;
    anyhow::ensure!(!rows.is_empty(), "partition 0 has no customer");
    Ok((tree, rows))
}

/// Flips a bit in every customer row of partition 0.
fn damage_rows(data_dir: &Path) -> anyhow::Result<()> {
    let engine = open_customers(data_dir)?;
    let (tree, rows) = customer_rows(&engine)?;
    for (key, mut value) in rows {
        *value.last_mut().unwrap() ^= 1;
        tree.put_ordered(&[Put::set(key, value)])?;
    }
    Ok(engine.flush_durable()?)
}

/// Flips a bit of one block of customers in the customer database. The start verifies the journal,
/// so filler rows first make the database move the block to another file.
pub(crate) fn damage_block(data_dir: &Path) -> anyhow::Result<()> {
    let (engine, path) = (open_customers(data_dir)?, data_dir.join("customers"));
    let (_, rows) = customer_rows(&engine)?;
    // The byte after the slot is 1 for a block.
    let blocks: Vec<_> = rows.iter().filter(|(key, _)| key[3] == 1).collect();
    let block = &blocks[blocks.len() / 2].1;
    let is_journal = |file: &PathBuf| file.extension().is_some_and(|it| it == "journal");
    let first_journal = files_in(&path)?.into_iter().filter(is_journal).max();
    let first_journal = first_journal.context("the database has no journal")?;
    let filler = engine.tree("filler")?;
    let mut numbers = 0_u32..;
    while first_journal.exists() {
        let value = vec![1; STATE_VALUE_SIZE_BYTES_MAX];
        let key = numbers.next().context("too many rows")?.to_be_bytes();
        filler.put_ordered(&[Put::set(key, value)])?;
    }
    engine.flush_durable()?;
    drop((filler, engine));
    flip_copies(&files_in(&path.join("blocks"))?, block)
}

fn files_in(directory: &Path) -> anyhow::Result<Vec<PathBuf>> {
    let mut files = Vec::new();
    for entry in std::fs::read_dir(directory)? {
        let path = entry?.path();
        if path.is_dir() {
            files.extend(files_in(&path)?)
        } else {
            files.push(path)
        }
    }
    Ok(files)
}

/// Flips a bit wherever the value occurs in the files.
fn flip_copies(paths: &[PathBuf], value: &[u8]) -> anyhow::Result<()> {
    let mut n_copies = 0;
    for path in paths {
        let mut file = std::fs::read(path)?;
        for at in 0..file.len() {
            if file[at] == value[0] && file[at..].starts_with(value) {
                file[at] ^= 1;
                n_copies += 1;
            }
        }
        std::fs::write(path, file)?;
    }
    anyhow::ensure!(n_copies > 0, "the value is in none of {paths:?}");
    Ok(())
}

/// Flips a bit of one customer in sled's file. The start verifies only the newest segments, so filler
/// rows push the customer's page out of them first.
fn damage_page(data_dir: &Path) -> anyhow::Result<()> {
    let engine = open_state(data_dir)?;
    let (_, rows) = customer_rows(&engine)?;
    let row = &rows[rows.len() / 2].1;
    let filler = engine.tree("filler")?;
    for n in 0..=STATE_SEGMENT_SIZE_BYTES / STATE_VALUE_SIZE_BYTES_MAX {
        let value = vec![1; STATE_VALUE_SIZE_BYTES_MAX];
        filler.put_ordered(&[Put::set(n.to_be_bytes().to_vec(), value)])?;
    }
    engine.flush_durable()?;
    drop((filler, engine));
    drop(open_state(data_dir)?);
    flip_copies(&[data_dir.join("state/db")], row)
}

fn open_state(data_dir: &Path) -> anyhow::Result<SledEngine> {
    Ok(SledEngine::open(SledOptions {
        path: data_dir.join("state"),
        segment_size_bytes: STATE_SEGMENT_SIZE_BYTES,
        value_size_bytes_max: STATE_VALUE_SIZE_BYTES_MAX,
        cache_capacity_bytes: 8 << 20,
    })?)
}

async fn start(programs: &Programs) -> anyhow::Result<(ClusterProcess, BTreeMap<u32, String>)> {
    let cluster = ClusterProcess::start(programs, 3, PARTITIONS).await?;
    let customers = customers_of(&client_of(&cluster, 0).await?, PARTITIONS).await?;
    Ok((cluster, customers))
}

async fn restart_with(
    cluster: &mut ClusterProcess,
    damage: fn(&Path) -> anyhow::Result<()>,
) -> anyhow::Result<()> {
    groups_at_rest(cluster).await?;
    let node = cluster.node(DAMAGED);
    node.terminate()?;
    damage(node.data_dir())?;
    node.restart()
}

/// Checks that the repaired node has the data, by letting it lead partition 0.
async fn expect_repaired(cluster: &ClusterProcess, customer: &str) -> anyhow::Result<()> {
    wait_healthy(cluster).await?;
    lead_first_partition(cluster).await?;
    let client = client_of(cluster, DAMAGED).await?;
    let again = accept_in_time(&client, event(customer, "where", "seen")).await?;
    assert_eq!(again.status(), Status::Duplicate);
    Ok(())
}

async fn lead_first_partition(cluster: &ClusterProcess) -> anyhow::Result<()> {
    let id = id_of(cluster, DAMAGED).await?.to_string();
    wait_until("the node to lead partition 0", || async {
        let moved = ctl_of(cluster).run(&["partition", "transfer-leader", "0", "--to", &id]);
        (moved.ok()?.code == 0).then_some(())
    })
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn replica_that_reads_a_corrupt_row_is_rebuilt_and_its_node_keeps_running()
-> anyhow::Result<()> {
    if !tests::long_tests_wanted() {
        return Ok(());
    }
    let (mut cluster, customers) = start(&programs()).await?;
    let (id, client) = (
        id_of(&cluster, DAMAGED).await?,
        client_of(&cluster, 0).await?,
    );
    let before = replicas_on(&partitions(&cluster)?, id);
    for leads in [false, true] {
        restart_with(&mut cluster, damage_rows).await?;
        if leads {
            lead_first_partition(&cluster).await?;
        } else {
            let excluded =
                ctl_of(&cluster).run(&["node", "drain", "--leaders", &id.to_string()])?;
            assert_eq!(excluded.code, 0, "{excluded:?}");
        }
        let next = event(&customers[&0], &format!("leads {leads}"), "seen");
        wait_until("another replica to accept the event", || async {
            let status = send(&client, next.clone()).await.ok()?.status();
            [Status::Accepted, Status::Duplicate]
                .contains(&status)
                .then_some(())
        })
        .await?;
        let n_erased = wait_for_log(&cluster, DAMAGED, "partition replica erased").await?;
        assert_eq!(n_erased, 1);
        wait_healthy(&cluster).await?;
    }
    expect_repaired(&cluster, &customers[&0]).await?;
    let after = replicas_on(&partitions(&cluster)?, id);
    assert!(after[0] > before[0] && after[1] == before[1], "{after:?}");
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn scrub_finds_a_corrupt_block_and_the_node_rebuilds_itself() -> anyhow::Result<()> {
    if !tests::long_tests_wanted() {
        return Ok(());
    }
    let (mut cluster, customers) = start(&programs()).await?;
    expect_rebuild_after_scrub(&mut cluster, damage_block).await?;
    expect_repaired(&cluster, &customers[&0]).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn scrub_finds_a_corrupt_page_of_sled_before_the_migration() -> anyhow::Result<()> {
    if !tests::long_tests_wanted() {
        return Ok(());
    }
    // The migration waits for disk space, so the released data stays in sled.
    let programs = programs().with_environment("JOURNEY__DISK__LOW", "100TiB");
    let data = unpacked("stopped")?;
    // Without a configuration file, the test harness overrides the disk thresholds.
    let config = "[disk]\nhigh = '2MiB'\ncritical = '1MiB'\n";
    std::fs::write(data.path().join("node.toml"), config)?;
    let mut cluster = tokio::task::block_in_place(|| {
        ClusterProcess::start_together(&programs, 3, PARTITIONS, data)
    })?;
    let customers = customers_of(&client_of(&cluster, 0).await?, PARTITIONS).await?;
    expect_rebuild_after_scrub(&mut cluster, damage_page).await?;
    // A cluster with low disk space is not healthy.
    for at in 0..3 {
        let node = cluster.node(at);
        node.terminate()?;
        node.set_environment("JOURNEY__DISK__LOW", "3MiB");
        node.restart()?;
    }
    expect_repaired(&cluster, &customers[&0]).await
}

async fn expect_rebuild_after_scrub(
    cluster: &mut ClusterProcess,
    damage: fn(&Path) -> anyhow::Result<()>,
) -> anyhow::Result<()> {
    // Enough customers for pages that hold nothing else, which a start does not read.
    let events = (0..400).map(|n| event(&format!("idle{n}"), "1", "seen"));
    let nodes = ClusterClient::new(cluster.addresses())?;
    nodes.ingest(events.collect(), IngestMode::Live).await?;
    let former = id_of(cluster, DAMAGED).await?;
    cluster
        .node(DAMAGED)
        .set_environment("JOURNEY__STORAGE__SCRUB_EVERY", "5s");
    restart_with(cluster, damage).await?;
    wait_for_log(cluster, DAMAGED, "scrub failed").await?;
    wait_for_log(cluster, DAMAGED, "node rebuilt").await?;
    assert_ne!(id_of(cluster, DAMAGED).await?, former);
    assert!(!cluster.nodes()[DAMAGED].data_dir().join("damaged").exists());
    Ok(())
}
