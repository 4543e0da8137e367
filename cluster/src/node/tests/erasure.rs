//! Erasures and the copies of customers outside a node's replicas.

use std::fs;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use journey_backup::limits::COMPACTION_KEYS_MIN;
use journey_backup::{BackupKey, BackupReader, Location, S3Options, Store, verify};
use journey_client::{Client, wire};
use journey_jobs::backup_erasure::BackupErasure;
use journey_jobs::backups::options::BackupOptions;
use journey_node::job::{Job as _, Next};
use journey_node::node::Node;
use journey_node::work_budget::backup_partitions_max;
use journey_partition::{ErasedCustomer, SnapshotRecord};
use journey_types::{CustomerKey, PartitionId, Sequence, TimeSpan, WorkspaceId};
use tokio_util::sync::CancellationToken;

use super::{
    Config, RunningNode, backups_of, restore_log_of, sign_up, start_with_backups, take_backup,
    wait_ready, wait_until,
};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_erasure_stays_pending_while_a_node_keeps_damaged_data() -> anyhow::Result<()> {
    let directory = tempfile::tempdir()?;
    let (config, running) = Box::pin(start_with_backups(directory.path())).await?;
    let client = Client::connect(&format!("http://{}", running.address())).await?;
    sign_up(&client, "ann").await?;
    // The rebuild job starts only with the node, so it does not delete this directory.
    let damaged = config.data_dir.join("damaged");
    fs::create_dir_all(damaged.join("customers"))?;
    fs::write(damaged.join("MEMBER"), "")?;

    let request = wire::IdentifierRequest {
        workspace: String::new(),
        customer_id: "ann".to_owned(),
    };
    client.erase(request).await?;
    let status = async || {
        let request = wire::GetErasuresRequest::default();
        client.get_erasures(request).await.ok()
    };
    let pending = wait_until("the erasure to finish elsewhere", async || {
        let pending = status().await?.pending;
        let is_finished = pending.iter().all(|it| it.contains("damaged/"));
        is_finished.then_some(pending)
    })
    .await?;
    assert_eq!(pending.len(), 1, "{pending:?}");
    assert!(damaged.join("customers").exists());

    // An operator may delete everything except `MEMBER`.
    fs::remove_dir(damaged.join("customers"))?;
    let complete = wait_until("the erasure to be complete", async || {
        status().await.filter(|it| it.pending.is_empty())
    })
    .await?;
    assert_eq!(complete.erased, 1);
    Box::pin(running.stop()).await?;
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_backup_erasure_job_compacts_keys_once_and_then_repeats_its_step() -> anyhow::Result<()>
{
    let directory = tempfile::tempdir()?;
    let (config, running) = Box::pin(start_with_backups(directory.path())).await?;
    let (node, backup) = (&running.node, take_backup(&running).await?);
    erase_enough_to_compact(node).await?;
    let keys = directory
        .path()
        .join(format!("backups/{}/keys", backup.name));
    let size_bytes = fs::metadata(&keys)?.len();

    // The node's own instance of the job takes its first step only after minutes.
    let mut job = job_of(&running, config.backup.options());
    let stop = CancellationToken::new();
    assert_eq!(Box::pin(job.step(&stop)).await, Next::After(Duration::ZERO));
    let compacted = fs::read(&keys)?;
    assert!((compacted.len() as u64) < size_bytes / 4, "{size_bytes}");

    let interval = job.spec().start_delay;
    assert_eq!(Box::pin(job.step(&stop)).await, Next::After(interval));
    let is_unchanged = fs::read(&keys)? == compacted;
    assert!(is_unchanged);
    drop(job);
    Box::pin(running.stop()).await?;
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_compacts_its_own_directory_but_not_the_coordinators() -> anyhow::Result<()> {
    let directory = tempfile::tempdir()?;
    let (config, first) = Box::pin(start_with_backups(directory.path())).await?;
    let backup = take_backup(&first).await?;
    erase_enough_to_compact(&first.node).await?;
    let log = restore_log_of(&first, directory.path())?;
    wait_until("the file of tokens", async || log.tokens().await.ok()?).await?;

    let (_, second) = Box::pin(join(&first, directory.path(), "")).await?;

    let shared = directory.path().join("backups").join(&backup.name);
    let size_bytes = fs::metadata(shared.join("keys"))?.len();
    let stop = CancellationToken::new();
    let mut job = job_of(&second, config.backup.options());
    Box::pin(job.step(&stop)).await;
    assert_eq!(fs::metadata(shared.join("keys"))?.len(), size_bytes);

    let local = directory.path().join("local");
    let copy = local.join(&backup.name);
    copy_backup(&shared, &copy)?;
    let options = BackupOptions {
        to: Some(local.display().to_string()),
        ..config.backup.options()
    };
    job = job_of(&second, options);
    Box::pin(job.step(&stop)).await;
    assert!(fs::metadata(copy.join("keys"))?.len() < size_bytes / 4);
    drop(job);
    tokio::try_join!(Box::pin(second.stop()), Box::pin(first.stop()))?;
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_reads_the_partitions_only_for_backups_of_its_own() -> anyhow::Result<()> {
    let directory = tempfile::tempdir()?;
    let path = directory.path();
    let (shared, first) = Box::pin(start_with_backups(path)).await?;
    let client = Client::connect(&format!("http://{}", first.address())).await?;
    sign_up(&client, "ann").await?;
    let name = take_backup(&first).await?.name;
    copy_backup(&path.join("backups").join(&name), &path.join("copy"))?;
    let request = wire::IdentifierRequest {
        workspace: String::new(),
        customer_id: "ann".to_owned(),
    };
    client.erase(request).await?;
    let log = restore_log_of(&first, path)?;
    wait_until("the file of tokens", async || log.tokens().await.ok()?).await?;

    fs::create_dir(path.join("local"))?;
    let root = path.display();
    let backup = format!("backup = {{ to = '{root}/local', key-file = '{root}/backup.key' }}");
    let (local, second) = Box::pin(join(&first, path, &backup)).await?;
    let step = async |config: &Config| {
        let mut job = job_of(&second, config.backup.options());
        Box::pin(job.step(&CancellationToken::new())).await
    };
    let n_reads = || {
        let calls = second.node.peer_calls().into_iter();
        let reads = calls.filter(|(method, _)| method.ends_with("/Relay"));
        reads.map(|(_, n_calls)| n_calls).sum::<u64>()
    };
    step(&local).await;
    assert_eq!(n_reads(), 0, "the destination has no backups");

    let keys = path.join("local").join(&name).join("keys");
    let with_ann = fs::read(path.join("copy/keys"))?;
    fs::rename(path.join("copy"), path.join("local").join(&name))?;
    assert_eq!(step(&shared).await, Next::After(Duration::from_secs(60)));
    assert_eq!(n_reads(), 0, "the coordinator uses the destination");

    wait_until("the erasure to reach the local backup", async || {
        step(&local).await;
        (fs::read(&keys).ok()? != with_ann).then_some(())
    })
    .await?;
    let replica = second.node.partition(PartitionId::new(0));
    let is_leader = replica.is_some_and(|it| it.leads());
    assert!(n_reads() > 0 || is_leader);
    tokio::try_join!(Box::pin(second.stop()), Box::pin(first.stop()))?;
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_queued_backup_survives_an_erasure_and_a_leader_change() -> anyhow::Result<()> {
    let [directory, other] = [tempfile::tempdir()?, tempfile::tempdir()?];
    let path = directory.path();
    let (_, first) = Box::pin(start_with_backups(path)).await?;
    let (_, second) = Box::pin(join(&first, path, "")).await?;
    let (_, third) = Box::pin(join(&first, other.path(), "")).await?;
    let nodes = [&first, &second, &third];
    let client = Client::connect(&format!("http://{}", first.address())).await?;
    sign_up(&client, "ann").await?;
    sign_up(&client, "bob").await?;
    let mut permits = Vec::new();
    for running in nodes {
        wait_until("three voters", async || {
            let membership = running.partitions.all().values().next()?.group.membership();
            (membership.settled_voters.len() == 3).then_some(())
        })
        .await?;
        let budget = running.node.work_budget();
        for _ in 0..backup_partitions_max(budget.cache_bytes()) {
            permits.push(budget.admit_backup_partition().await);
        }
    }
    let pending = async || {
        let request = wire::GetErasuresRequest::default();
        client.get_erasures(request).await.ok().map(|it| it.pending)
    };

    let while_queued = Box::pin(async {
        wait_until("the backup to mark the partition", async || {
            let mut backups = fs::read_dir(path.join("backups")).ok()?.flatten();
            backups.find(|it| it.path().join("cluster").exists())
        })
        .await?;
        let request = wire::IdentifierRequest {
            workspace: String::new(),
            customer_id: "ann".to_owned(),
        };
        client.erase(request).await?;
        wait_until("the erasure to wait only for the backup", async || {
            let pending = pending().await?;
            (pending.len() == 1 && pending[0].ends_with("is taking a backup")).then_some(())
        })
        .await?;
        wait_until("a new leader", async || transfer_leadership(&nodes).await).await?;
        sign_up(&client, "late").await?;
        assert!(first.node.backup_source().is_taking());
        drop(permits);
        anyhow::Ok(())
    });
    let (backup, ()) = tokio::try_join!(Box::pin(take_backup(&first)), while_queued)?;

    assert_eq!(backup.customers, 2);
    wait_until("the erasure to be complete", async || {
        pending().await.filter(Vec::is_empty)
    })
    .await?;
    assert_eq!(Box::pin(backed_up_ids(&first.node, path)).await?, ["bob"]);
    let stops = [third, second, first].map(|running| Box::pin(running.stop()));
    futures::future::try_join_all(stops).await?;
    Ok(())
}

/// Tries to transfer the leadership of the only partition to a follower.
async fn transfer_leadership(nodes: &[&RunningNode]) -> Option<()> {
    let replicas = nodes
        .iter()
        .filter_map(|it| it.partitions.all().values().next().cloned());
    let (leaders, followers): (Vec<_>, Vec<_>) = replicas.partition(|it| it.handle.leads());
    let target = followers.first()?.group.replica();
    leaders
        .first()?
        .group
        .transfer_leadership(target)
        .await
        .ok()
}

/// Verifies the newest backup, and returns the IDs of its customers, without the tombstones.
async fn backed_up_ids(node: &Node, directory: &Path) -> anyhow::Result<Vec<String>> {
    let location = Location::Directory(directory.join("backups"));
    let store = Store::open(location, &S3Options::default())?;
    let key = BackupKey::read(&directory.join("backup.key"))?;
    Box::pin(verify(store.clone(), None, &key)).await?;
    let backup = BackupReader::open(store, None, &key).await?;
    let (partition, cluster_key) = (PartitionId::new(0), *node.cluster_key());
    let mut records = backup.partition(partition, cluster_key).await?;
    let mut ids = Vec::new();
    while let Some(record) = records.next_record().await? {
        if let SnapshotRecord::Customer(bytes) = record {
            let found = SnapshotRecord::customer_of(&bytes).map_err(anyhow::Error::msg)?;
            if !found.customer.is_pseudonym() {
                ids.push(found.customer.as_str().to_owned());
            }
        }
    }
    Ok(ids)
}

/// Starts a second node with further settings, and waits until it is ready.
async fn join(
    first: &RunningNode,
    directory: &Path,
    settings: &str,
) -> anyhow::Result<(Config, RunningNode)> {
    let client = Client::connect(&format!("http://{}", first.address())).await?;
    let status = client.get_status(wire::GetStatusRequest {}).await?;
    let config: Config = toml::from_str(&format!(
        "data-dir = '{}/second'
        listen = '127.0.0.1:0'
        http-listen = '127.0.0.1:0'
        partitions = 1
        cluster = {{ peer-listen = '127.0.0.1:0', join = ['{}'] }}
        disk = {{ low = '3MiB', high = '2MiB', critical = '1MiB' }}
        {settings}",
        directory.display(),
        status.nodes[0].peer_address
    ))?;
    let second = Box::pin(RunningNode::start(&config)).await?;
    wait_ready(&second).await?;
    Ok((config, second))
}

fn copy_backup(from: &Path, to: &Path) -> anyhow::Result<()> {
    fs::create_dir_all(to)?;
    for entry in fs::read_dir(from)? {
        let entry = entry?;
        fs::copy(entry.path(), to.join(entry.file_name()))?;
    }
    Ok(())
}

async fn erase_enough_to_compact(node: &Node) -> anyhow::Result<()> {
    // These erasures bypass the journal, which would take far longer for so many customers.
    let at = node.now().plus(TimeSpan::from_secs(60));
    let erased = (0..COMPACTION_KEYS_MIN).map(|n| {
        let customer = CustomerKey {
            workspace: WorkspaceId::default_workspace(),
            customer: format!("c{n}").parse().unwrap(),
        };
        ErasedCustomer {
            partition: PartitionId::new(0),
            customer: customer.pseudonym(node.cluster_key()),
            disowned_by: None,
            through: Sequence::new(1),
            at,
        }
    });
    node.backup_source().erase(None, erased.collect()).await?;
    Ok(())
}

fn job_of(running: &RunningNode, options: BackupOptions) -> BackupErasure {
    BackupErasure {
        node: Arc::clone(&running.node),
        backups: backups_of(running, options),
    }
}
