//! Backups taken under load, and restored elsewhere.

mod erased_counts;
mod migration;
mod released;
mod resize;
pub(crate) mod shares;

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};

use journey_client::wire::event_result::Status;
use journey_client::wire::outcome::Result as Outcome;
use journey_client::{Client, WorkerMessage, wire};
use tests::{ClusterProcess, Ctl, CtlOutput, Programs, wait_until, wait_while_it_moves};

use crate::cluster_world::{HELLO, accept_in_time};
use crate::world::{accept, counts, event, programs, publish, send};

const PARTITIONS: u32 = 4;
/// Customers that have signed up before the backup.
const BEFORE: usize = 40;

/// Effects as a worker has seen them.
#[derive(Debug, Default)]
struct Seen {
    /// The id of each customer's message.
    by_customer: BTreeMap<String, String>,
    /// Those whose outcome the cluster has recorded.
    settled: BTreeSet<String>,
}

/// Acknowledges every message until it is told to stop.
async fn work(client: Client, seen: Arc<Mutex<Seen>>, stop: Arc<AtomicBool>) {
    while !stop.load(Ordering::SeqCst) {
        let Ok(mut session) = client.work(wire::Subscribe::default()).await else {
            continue;
        };
        while let Ok(message) = session.next().await {
            match message {
                WorkerMessage::Effect(effect) => {
                    let (customer, id) = (effect.customer_id.clone(), effect.effect_id.clone());
                    let before = seen
                        .lock()
                        .unwrap()
                        .by_customer
                        .insert(customer, id.clone());
                    assert!(
                        before.is_none_or(|before| before == id),
                        "a redelivery keeps its id"
                    );
                    let outcome = wire::Outcome {
                        effect_id: id,
                        attempt: effect.attempt,
                        result: Outcome::Sent.into(),
                        ..Default::default()
                    };
                    if session.settle(vec![outcome]).await.is_err() {
                        break;
                    }
                }
                WorkerMessage::Results(results) => {
                    let mut seen = seen.lock().unwrap();
                    seen.settled
                        .extend(results.into_iter().map(|result| result.effect_id));
                }
            }
        }
    }
}

/// Lets one customer after the other sign up until it is told to stop; tells who was acknowledged.
async fn sign_up(client: Client, acknowledged: Arc<Mutex<Vec<String>>>, stop: Arc<AtomicBool>) {
    for n in 0.. {
        if stop.load(Ordering::SeqCst) {
            return;
        }
        let customer = format!("c{n}");
        let result = send(&client, event(&customer, "1", "signed_up")).await;
        if result.is_ok_and(|result| result.status() == Status::Accepted) {
            acknowledged.lock().unwrap().push(customer);
        }
    }
}

/// [`HELLO`] with a message that reaches every customer who has not opted out.
pub(crate) fn marketing_hello() -> String {
    let journey = HELLO.replace("entry:", "policy: { purpose: marketing }\nentry:");
    format!("{journey}---\npolicy: house\npurposes: {{ marketing: {{ default: granted }} }}\n")
}

pub(crate) fn with_key(directory: &Path) -> anyhow::Result<(Programs, String)> {
    let key = directory.join("backup.key").display().to_string();
    let made = Ctl::new(&programs(), "127.0.0.1:1").run(&["backup", "new-key", &key])?;
    assert_eq!(made.code, 0, "{made:?}");
    let programs = programs().with_environment("JOURNEY__BACKUP__KEY_FILE", &key);
    Ok((programs, key))
}

/// `journeyd restore`.
pub(crate) fn restore(from: &str, key: &str, data_dir: &Path) -> anyhow::Result<CtlOutput> {
    restore_with(from, key, data_dir, &[])
}

/// `journeyd restore` with further flags.
pub(crate) fn restore_with(
    from: &str,
    key: &str,
    data_dir: &Path,
    flags: &[&str],
) -> anyhow::Result<CtlOutput> {
    let output = programs()
        .command("journeyd")
        .args(["restore", "--from", from, "--key-file", key, "--data-dir"])
        .arg(data_dir)
        .args(flags)
        .output()?;
    Ok(CtlOutput {
        code: output.status.code().unwrap_or(-1),
        stdout: String::from_utf8_lossy(&output.stdout).into_owned(),
        stderr: String::from_utf8_lossy(&output.stderr).into_owned(),
    })
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn backup_under_load_is_restored_into_a_cluster_of_another_size() -> anyhow::Result<()> {
    if !tests::long_tests_wanted() {
        return Ok(());
    }
    let directory = tempfile::tempdir()?;
    let (programs, key) = with_key(directory.path())?;
    let place = directory.path().join("backups").display().to_string();
    let mut former = ClusterProcess::start(&programs, 3, PARTITIONS).await?;
    let client = Client::connect(former.nodes()[0].address()).await?;
    publish(&client, HELLO).await?;

    let (stop, seen) = (Arc::<AtomicBool>::default(), Arc::<Mutex<Seen>>::default());
    let acknowledged = Arc::<Mutex<Vec<String>>>::default();
    let worker = work(client.clone(), Arc::clone(&seen), Arc::clone(&stop));
    let worker = tokio::spawn(worker);
    let producer = sign_up(client, Arc::clone(&acknowledged), Arc::clone(&stop));
    let producer = tokio::spawn(producer);
    wait_while_it_moves("customers to sign up", || async {
        let n_acknowledged = acknowledged.lock().unwrap().len();
        Some(BEFORE.saturating_sub(n_acknowledged) as u64)
    })
    .await?;
    wait_while_it_moves("customers to be greeted", || async {
        let n_settled = seen.lock().unwrap().settled.len();
        Some((BEFORE / 2).saturating_sub(n_settled) as u64)
    })
    .await?;

    let ctl = Ctl::new(&programs, former.nodes()[1].address());
    let create = |flags: &[&str]| {
        let line = [&["backup", "create", "--to", &place], flags].concat();
        tokio::task::block_in_place(|| ctl.json(&line))
    };
    let full = create(&[])?;
    let before = acknowledged.lock().unwrap().clone();
    let settled_before = seen.lock().unwrap().settled.clone();
    let created = create(&["--incremental"])?;
    assert_eq!(created["base"], full["name"], "{created}");
    let n_in_backup: usize = created["customers"].as_str().unwrap_or("0").parse()?;
    assert!(n_in_backup >= before.len(), "{created}");
    wait_until("the load to go on", || async {
        (acknowledged.lock().unwrap().len() > n_in_backup).then_some(())
    })
    .await?;
    stop.store(true, Ordering::SeqCst);
    for at in 0..3 {
        former.node(at).kill()?;
    }
    producer.await?;
    worker.await?;

    let verified = ctl.run(&["backup", "verify", &place, "--key-file", &key])?;
    assert!(verified.stdout.contains(" is intact: "), "{verified:?}");
    let restored_to = tempfile::tempdir()?;
    let restored = restore(&place, &key, &restored_to.path().join("node1"))?;
    assert_eq!(restored.code, 0, "{restored:?}");
    let cluster = ClusterProcess::start_together(&programs, 2, PARTITIONS, restored_to)?;
    cluster.wait_whole().await?;

    let client = Client::connect(cluster.nodes()[1].address()).await?;
    for customer in &before {
        let again = accept_in_time(&client, event(customer, "1", "signed_up")).await?;
        assert_eq!(
            again.status(),
            Status::Duplicate,
            "{customer} was acknowledged"
        );
    }
    let (stop, now) = (Arc::<AtomicBool>::default(), Arc::<Mutex<Seen>>::default());
    accept_in_time(&client, event("new", "1", "signed_up")).await?;
    let ctl = Ctl::new(&programs, cluster.nodes()[1].address());
    tokio::task::block_in_place(|| ctl.json(&["restore", "release", "--send-duplicates"]))?;
    let worker = work(client.clone(), Arc::clone(&now), Arc::clone(&stop));
    let worker = tokio::spawn(worker);
    wait_while_it_moves("everybody to be greeted", || async {
        Some(counts(&client, "hello").await.ok()?.active)
    })
    .await?;
    worker.abort();

    let (former, now) = (seen.lock().unwrap(), now.lock().unwrap());
    let again: Vec<_> = now.by_customer.values().collect();
    let sent_twice = again.iter().find(|id| settled_before.contains(**id));
    assert_eq!(sent_twice, None, "what was settled before stays settled");
    for (customer, id) in &now.by_customer {
        // Greeted before or not: a worker knows the message again.
        let known = former.by_customer.get(customer);
        assert!(
            known.is_none_or(|known| known == id),
            "{customer}: {known:?}, {id}"
        );
    }
    let incarnation = |customer: &str| {
        now.by_customer[customer]
            .split('~')
            .nth(2)
            .map(str::to_owned)
    };
    assert_ne!(incarnation("new").as_deref(), Some("1"));
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn running_backup_shows_its_progress() -> anyhow::Result<()> {
    let directory = tempfile::tempdir()?;
    // This bucket never responds, so a backup to it keeps running.
    let bucket = std::net::TcpListener::bind("127.0.0.1:0")?;
    let programs = (with_key(directory.path())?.0)
        .with_environment(
            "AWS_ENDPOINT_URL",
            &format!("http://{}", bucket.local_addr()?),
        )
        .with_environment("AWS_ACCESS_KEY_ID", "tester")
        .with_environment("AWS_SECRET_ACCESS_KEY", "of no use elsewhere");
    let data = directory.path().join("data");
    let node = tests::NodeProcess::start(&programs, &data, &["--partitions", "2"])?;
    let client = Client::connect(node.address()).await?;
    accept(&client, event("ann", "1", "seen")).await?;
    let ctl = Ctl::new(&programs, node.address());
    let place = directory.path().join("backups").display().to_string();
    let created = ctl.run(&["backup", "create", "--to", &place])?;
    let last = created.stderr.lines().last().unwrap_or_default();
    assert!(
        last.starts_with("100%, ") && last.ends_with(", 2 of 2 partitions written"),
        "{created:?}"
    );

    let request = wire::CreateBackupRequest {
        to: "s3://backups".to_owned(),
        incremental: false,
    };
    let mut running = client.create_backup(request).await?;
    running.next().await?;
    let status = || anyhow::Ok(ctl.run(&["cluster", "status"])?.stdout);
    let line = "\nbackup      running on node 1: 0 of 2 partitions written\n";
    assert!(status()?.contains(line), "{}", status()?);
    drop(running);
    wait_until("the cancelled backup to leave the status", || async {
        (!status().ok()?.contains("\nbackup ")).then_some(())
    })
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn schedule_takes_a_backup_where_there_is_none() -> anyhow::Result<()> {
    let directory = tempfile::tempdir()?;
    let (programs, key) = with_key(directory.path())?;
    let place = directory.path().join("backups").display().to_string();
    let programs = programs
        .with_environment("JOURNEY__BACKUP__TO", &place)
        .with_environment("JOURNEY__BACKUP__EVERY", "1h");
    let data = directory.path().join("data");
    let node = tests::NodeProcess::start(&programs, &data, &["--partitions", "2"])?;
    let client = Client::connect(node.address()).await?;
    let name = wait_until("a backup to be taken", || async {
        let listed = client.list_backups(wire::ListBackupsRequest::default());
        listed.await.ok()?.backups.pop().map(|backup| backup.name)
    })
    .await?;
    let request = wire::ListBackupsRequest {
        place: place.clone(),
    };
    assert_eq!(client.list_backups(request).await?.backups[0].name, name);
    let ctl = Ctl::new(&programs, node.address());
    let verified = ctl.run(&["backup", "verify", &place, "--key-file", &key])?;
    assert!(verified.stdout.contains(&name), "{verified:?}");
    wait_until("the metric to tell when", || async {
        let taken_at = tests::metric(&node, "journey_backup_last_success_timestamp_seconds");
        taken_at.ok().filter(|at| *at > 0.0)
    })
    .await?;
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn backup_age_survives_a_restart_with_a_broken_destination() -> anyhow::Result<()> {
    const LAST_SUCCESS: &str = "journey_backup_last_success_timestamp_seconds";
    let directory = tempfile::tempdir()?;
    let (programs, key) = with_key(directory.path())?;
    let place = directory.path().join("backups").display().to_string();
    let data = directory.path().join("data");
    let mut node = tests::NodeProcess::start(&programs, &data, &["--partitions", "2"])?;
    Ctl::new(&programs, node.address()).json(&["backup", "create", "--to", &place])?;
    let before = tests::metric(&node, LAST_SUCCESS)?;
    assert!(before > 0.0);

    node.kill()?;
    node.set_environment("JOURNEY__BACKUP__TO", &format!("{key}/not-a-directory"));
    node.set_environment("JOURNEY__BACKUP__EVERY", "1h");
    node.restart()?;
    wait_until("the schedule to fail", || async {
        let n_failures = tests::metric(&node, "journey_backup_failures_total");
        n_failures.ok().filter(|n| *n > 0.0)
    })
    .await?;
    assert!((tests::metric(&node, LAST_SUCCESS)? - before).abs() < 0.001);
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_backup_does_not_open_the_files_of_all_partitions_at_once() -> anyhow::Result<()> {
    let directory = tempfile::tempdir()?;
    let programs = with_key(directory.path())?.0.with_files_at_most(160);
    let data = directory.path().join("data");
    let node = tests::NodeProcess::start(&programs, &data, &["--partitions", "256"])?;
    let client = Client::connect(node.address()).await?;
    accept_in_time(&client, event("ann", "1", "seen")).await?;

    let place = directory.path().join("backups").display().to_string();
    let created =
        Ctl::new(&programs, node.address()).json(&["backup", "create", "--to", &place])?;

    assert_eq!(created["partitions"], 256);
    assert_eq!(created["customers"], "1");
    Ok(())
}
