//! Each node writes its own share of a backup, unless it does not share the destination.

use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::Context as _;
use journey_client::wire::event_result::Status;
use journey_client::{Client, wire};
use journey_types::Value;
use tests::{ClusterProcess, Ctl, NodeProcess, metric, wait_until};
use tokio::net::unix::pipe;

use super::{restore, with_key};
use crate::cluster_world::{accept_in_time, id_of};
use crate::world::{event, event_with};

const CUSTOMERS: usize = 20;

/// Waits until every node leads one partition.
pub(crate) async fn wait_balanced(cluster: &ClusterProcess) -> anyhow::Result<()> {
    let leads =
        |node| metric(node, "raft_leader_partitions").is_ok_and(|n| (1.0..2.0).contains(&n));
    let balanced = wait_until("every node to lead one partition", || async {
        cluster.nodes().iter().all(leads).then_some(())
    });
    balanced.await.with_context(|| cluster.logs())
}

/// Takes a backup through the first node, and checks how many files each node has written.
pub(crate) async fn create_with_shares(
    cluster: &ClusterProcess,
    ctl: &Ctl,
    flags: &[&str],
    shares: &[usize],
) -> anyhow::Result<serde_json::Value> {
    let created = ctl.json(&[&["backup", "create"], flags].concat());
    let created = created.with_context(|| cluster.logs())?;
    let name = created["name"].as_str().context("a backup has a name")?;
    let is_written = |line: &&String| line.contains("backup file written") && line.contains(name);
    let n_written = |node: &NodeProcess| node.log().iter().filter(is_written).count();
    let logged = wait_until("the nodes to log their files", || async {
        let found: Vec<usize> = cluster.nodes().iter().map(n_written).collect();
        (found.iter().sum::<usize>() >= shares.iter().sum()).then_some(found)
    });
    let found = logged.await.with_context(|| cluster.logs())?;
    assert_eq!(found, shares, "{}", cluster.logs());
    Ok(created)
}

/// Three nodes. The last one has its own copy of the key file.
struct Setup {
    cluster: ClusterProcess,
    ctl: Ctl,
    client: Client,
    place: String,
    key: String,
    last_key: PathBuf,
}

/// A backup that waits for the last node.
struct Stalled {
    progress: journey_client::BackupProgress,
    /// The last node is reading its key from this pipe.
    key: pipe::Sender,
}

impl Setup {
    async fn start(directory: &Path) -> anyhow::Result<Self> {
        let (programs, key) = with_key(directory)?;
        let last_key = directory.join("last.key");
        std::fs::copy(&key, &last_key)?;
        let mut cluster = ClusterProcess::start(&programs, 3, 3).await?;
        let last = cluster.node(2);
        last.kill()?;
        last.set_environment("JOURNEY__BACKUP__KEY_FILE", &last_key.to_string_lossy());
        last.restart()?;
        let client = Client::connect(cluster.nodes()[0].address()).await?;
        for n in 0..CUSTOMERS {
            accept_in_time(&client, event(&format!("c{n}"), "1", "seen")).await?;
        }
        wait_balanced(&cluster).await?;
        Ok(Self {
            ctl: Ctl::new(&programs, cluster.nodes()[0].address()),
            place: directory.join("backups").display().to_string(),
            cluster,
            client,
            key,
            last_key,
        })
    }

    fn verify(&self, n_customers: usize) -> anyhow::Result<()> {
        let line = ["backup", "verify", &self.place, "--key-file", &self.key];
        let verified = self.ctl.run(&line)?;
        let expected = format!(" {n_customers} customers");
        assert!(verified.stdout.contains(&expected), "{verified:?}");
        Ok(())
    }

    /// Starts a backup, and returns when all partitions are marked.
    async fn stall(&self) -> anyhow::Result<Stalled> {
        std::fs::remove_file(&self.last_key)?;
        let made = Command::new("mkfifo").arg(&self.last_key).status()?;
        assert!(made.success());
        let request = wire::CreateBackupRequest {
            to: self.place.clone(),
            incremental: false,
        };
        let progress = self.client.create_backup(request).await?;
        let key = wait_until("the last node to open its key file", || async {
            pipe::OpenOptions::new().open_sender(&self.last_key).ok()
        });
        let key = key.await.with_context(|| self.cluster.logs())?;
        Ok(Stalled { progress, key })
    }

    /// Counts the backups, complete or not, that have this file.
    fn n_with(&self, file: &str) -> usize {
        let backups = std::fs::read_dir(&self.place).unwrap().flatten();
        backups.filter(|it| it.path().join(file).exists()).count()
    }

    async fn write_shares_and_fall_back(&self) -> anyhow::Result<()> {
        let (cluster, ctl, full) = (&self.cluster, &self.ctl, ["--to", &self.place]);
        let first = create_with_shares(cluster, ctl, &full, &[1, 1, 1]).await?;
        self.verify(CUSTOMERS)?;
        let directory = Path::new(&self.place).join(first["name"].as_str().unwrap());
        assert_eq!(std::fs::read_dir(directory)?.count(), 9, "no probe is left");

        accept_in_time(&self.client, event("late", "1", "seen")).await?;
        let incremental = ["--to", &self.place, "--incremental"];
        let second = create_with_shares(cluster, ctl, &incremental, &[1, 1, 1]).await?;
        assert_eq!(second["base"], first["name"]);
        self.verify(CUSTOMERS + 1)?;

        std::fs::remove_file(&self.last_key)?;
        ctl.run(&["backup", "new-key", &self.last_key.to_string_lossy()])?;
        create_with_shares(cluster, ctl, &full, &[2, 1, 0]).await?;
        self.verify(CUSTOMERS + 1)
    }

    /// Gives the last node its key, and waits for the end of the backup.
    async fn finish(&self, stalled: Stalled) -> anyhow::Result<()> {
        let Stalled { mut progress, key } = stalled;
        key.writable().await?;
        key.try_write(&std::fs::read(&self.key)?)?;
        drop(key);
        while progress.next().await?.is_some() {}
        Ok(())
    }

    async fn change_leaders_during_a_backup(&self) -> anyhow::Result<()> {
        let n_complete = self.n_with("manifest.json");
        let stalled = self.stall().await?;
        let first = id_of(&self.cluster, 0).await?.to_string();
        for partition in ["0", "1", "2"] {
            let line = ["partition", "transfer-leader", partition, "--to", &first];
            wait_until("the leadership to move", || async {
                (self.ctl.run(&line).ok()?.code == 0).then_some(())
            })
            .await?;
        }
        accept_in_time(&self.client, event("after-the-mark", "1", "seen")).await?;
        self.finish(stalled).await?;
        assert_eq!(self.n_with("manifest.json"), n_complete + 1);
        self.verify(CUSTOMERS + 1)?;
        wait_balanced(&self.cluster).await
    }

    async fn erase_during_a_backup(&self) -> anyhow::Result<()> {
        let stalled = self.stall().await?;
        self.ctl.json(&["customer", "erase", "c0", "--yes"])?;
        self.finish(stalled).await?;
        let line = ["customer", "erasures", "--backups", &self.place];
        wait_until("the erasure to finish", || async {
            (self.ctl.run(&line).ok()?.code == 0).then_some(())
        })
        .await
    }

    async fn cancel_and_lose_a_node(&mut self) -> anyhow::Result<()> {
        let n_complete = self.n_with("manifest.json");
        let Stalled { progress, key } = self.stall().await?;
        assert_eq!(self.n_with("cluster"), n_complete + 1);
        drop(progress);
        wait_until("the cancelled backup to be deleted", || async {
            (self.n_with("cluster") == n_complete).then_some(())
        })
        .await?;
        drop(key);

        let mut stalled = self.stall().await?;
        self.cluster.node(2).kill()?;
        let error = loop {
            match stalled.progress.next().await {
                Ok(progress) => assert!(progress.is_some_and(|it| it.backup.is_none())),
                Err(error) => break error.to_string(),
            }
        };
        assert!(
            error.contains("no backup was created: partition"),
            "{error}"
        );
        for file in ["cluster", "keys", "manifest.json"] {
            assert_eq!(self.n_with(file), n_complete, "{file}");
        }
        Ok(())
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_killed_coordinator_leaves_no_keys_for_the_files_of_its_backup() -> anyhow::Result<()> {
    if !tests::long_tests_wanted() {
        return Ok(());
    }
    let directory = tempfile::tempdir()?;
    let mut setup = Setup::start(directory.path()).await?;
    let _stalled = setup.stall().await?;
    wait_until("a complete partition file", || async {
        (0..3).find(|n| setup.n_with(&format!("partition-{n}.index")) == 1)
    })
    .await?;
    setup.cluster.node(0).kill()?;
    assert_eq!(setup.n_with("keys"), 0);
    assert_eq!(setup.n_with("manifest.json"), 0);
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn each_node_writes_its_share_of_a_backup() -> anyhow::Result<()> {
    if !tests::long_tests_wanted() {
        return Ok(());
    }
    let directory = tempfile::tempdir()?;
    let mut setup = Setup::start(directory.path()).await?;
    setup.write_shares_and_fall_back().await?;
    setup.change_leaders_during_a_backup().await?;
    setup.erase_during_a_backup().await?;
    setup.cancel_and_lose_a_node().await?;
    drop(setup.cluster);

    // The newest backup is the one that was running during the erasure.
    let data = directory.path().join("restored");
    let restored = restore(&setup.place, &setup.key, &data)?;
    assert_eq!(restored.code, 0, "{restored:?}");
    let programs = crate::world::programs();
    let node = NodeProcess::start(&programs, &data, &[])?;
    let client = Client::connect(node.address()).await?;
    for n in 1..CUSTOMERS {
        let again = accept_in_time(&client, event(&format!("c{n}"), "1", "seen")).await?;
        assert_eq!(again.status(), Status::Duplicate, "c{n}");
    }
    let ctl = Ctl::new(&programs, node.address());
    let has_event = |customer| -> anyhow::Result<bool> {
        let timeline = ctl.run(&["customer", "timeline", customer])?;
        Ok(timeline.stdout.contains("seen"))
    };
    assert_eq!((has_event("c0")?, has_event("c1")?), (false, true));
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_backup_succeeds_if_a_drain_removes_a_replica_that_it_reads() -> anyhow::Result<()> {
    // Each partition must be larger than the chunks that a stalled backup reads ahead.
    const LARGE_CUSTOMERS: usize = 300;
    if !tests::long_tests_wanted() {
        return Ok(());
    }
    let directory = tempfile::tempdir()?;
    let setup = Setup::start(directory.path()).await?;
    let traits = [("note", Value::text("x".repeat(16_000)))];
    for n in 0..LARGE_CUSTOMERS {
        let identify = event_with(&format!("large{n}"), "1", "identify", &traits);
        accept_in_time(&setup.client, identify).await?;
    }
    wait_balanced(&setup.cluster).await?;
    let last = id_of(&setup.cluster, 2).await?.to_string();
    let stalled = setup.stall().await?;
    let drain = ["node", "drain", &last, "--wait", "--yes"];
    let drained = setup.ctl.run(&drain)?;
    assert_eq!(drained.code, 0, "{drained:?}");
    setup.finish(stalled).await?;
    assert_eq!(setup.n_with("cluster"), 1, "the first attempt is deleted");
    setup.verify(CUSTOMERS + LARGE_CUSTOMERS)
}
