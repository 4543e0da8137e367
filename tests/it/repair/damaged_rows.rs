//! Corrupt rows and pages of one node are repaired from the other nodes.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;

use anyhow::Context as _;
use journey_client::ClusterClient;
use journey_client::wire::IngestMode;
use journey_client::wire::event_result::Status;
use journey_storage::limits::{STATE_SEGMENT_SIZE_BYTES, STATE_VALUE_SIZE_BYTES_MAX};
use journey_storage::{Engine as _, Put, Row, Scan, SledEngine, SledOptions, Tree};
use tests::{ClusterProcess, groups_at_rest, wait_until};

use super::{partitions, replicas_on};
use crate::cluster_world::{
    accept_in_time, client_of, ctl_of, customers_of, id_of, wait_for_log, wait_healthy,
};
use crate::world::{event, programs, send};

const PARTITIONS: u32 = 2;
/// The first byte of the key of an encrypted customer row.
const CUSTOMER_ROW: u8 = b's' | 0x80;
/// The node whose data is damaged.
const DAMAGED: usize = 2;

/// The tree of partition 0, and its customer rows below the encryption.
fn customer_rows(engine: &SledEngine) -> anyhow::Result<(Arc<dyn Tree>, Vec<Row>)> {
    let is_of_partition = |name: &String| name == "p0" || name.starts_with("p0.");
    let name = engine.tree_names().into_iter().find(is_of_partition);
    let tree = engine.tree(&name.context("partition 0 has no tree")?)?;
    let rows: Vec<_> = Scan::prefix(tree.as_ref(), &[CUSTOMER_ROW]).collect::<Result<_, _>>()?;
    anyhow::ensure!(!rows.is_empty(), "partition 0 has no customer");
    Ok((tree, rows))
}

/// Flips a bit in every customer row of partition 0.
fn damage_rows(data_dir: &Path) -> anyhow::Result<()> {
    let engine = open_state(data_dir)?;
    let (tree, rows) = customer_rows(&engine)?;
    for (key, mut value) in rows {
        *value.last_mut().unwrap() ^= 1;
        tree.put_ordered(&[Put::set(key, value)])?;
    }
    Ok(engine.flush_durable()?)
}

/// Flips a bit of one customer in the file. The start verifies only the newest segments, so filler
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
    let path = data_dir.join("state/db");
    let mut file = std::fs::read(&path)?;
    let copies = (0..file.len()).filter(|at| file[*at] == row[0] && file[*at..].starts_with(row));
    let copies: Vec<usize> = copies.collect();
    anyhow::ensure!(!copies.is_empty(), "the row is not in the file");
    for at in copies {
        file[at] ^= 1;
    }
    Ok(std::fs::write(path, file)?)
}

fn open_state(data_dir: &Path) -> anyhow::Result<SledEngine> {
    Ok(SledEngine::open(SledOptions {
        path: data_dir.join("state"),
        segment_size_bytes: STATE_SEGMENT_SIZE_BYTES,
        value_size_bytes_max: STATE_VALUE_SIZE_BYTES_MAX,
        cache_capacity_bytes: 8 << 20,
    })?)
}

async fn start() -> anyhow::Result<(ClusterProcess, BTreeMap<u32, String>)> {
    let cluster = ClusterProcess::start(&programs(), 3, PARTITIONS).await?;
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
    let (mut cluster, customers) = start().await?;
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
async fn scrub_finds_a_corrupt_page_and_the_node_rebuilds_itself() -> anyhow::Result<()> {
    if !tests::long_tests_wanted() {
        return Ok(());
    }
    let (mut cluster, customers) = start().await?;
    // Enough customers for pages that hold nothing else, which a start does not read.
    let events = (0..400).map(|n| event(&format!("idle{n}"), "1", "seen"));
    let nodes = ClusterClient::new(cluster.addresses())?;
    nodes.ingest(events.collect(), IngestMode::Live).await?;
    let former = id_of(&cluster, DAMAGED).await?;
    cluster
        .node(DAMAGED)
        .set_environment("JOURNEY__STORAGE__SCRUB_EVERY", "5s");
    restart_with(&mut cluster, damage_page).await?;
    wait_for_log(&cluster, DAMAGED, "scrub failed").await?;
    wait_for_log(&cluster, DAMAGED, "node rebuilt").await?;
    assert_ne!(id_of(&cluster, DAMAGED).await?, former);
    assert!(!cluster.nodes()[DAMAGED].data_dir().join("damaged").exists());
    expect_repaired(&cluster, &customers[&0]).await
}
