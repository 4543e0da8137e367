//! A suppression outlives the erasure of its customer, as a hash.

use std::ops::Bound::Unbounded;
use std::path::Path;

use journey_client::Client;
use journey_storage::{DataDirectory, DataDirectoryOptions, Scan};
use tests::{Ctl, NodeProcess};

use super::{NEWS, identify, list, send_news, wait_holders, wait_suppressed};
use crate::at_rest::{expect_silent_files, holds};
use crate::backup::with_key;
use crate::identities::{said, tell};
use crate::world::{programs, publish};

/// The customer id and both addresses contain this text.
const PLANTED: &str = "quetzal";
const CUSTOMER: &str = "quetzal-7";
const ADDRESS: &str = "ann@quetzal.example";

/// Whether a row contains the planted text after decryption. No file may contain it as it is.
fn is_readable(data_dir: &Path) -> anyhow::Result<bool> {
    expect_silent_files(data_dir, &[PLANTED])?;
    let data = DataDirectory::open(DataDirectoryOptions {
        path: data_dir.to_owned(),
        log_cache_bytes: 1 << 24,
        state_cache_bytes: 1 << 24,
    })?;
    for name in data.state().tree_names() {
        for row in Scan::new(data.state().tree(&name)?.as_ref(), Unbounded, Unbounded) {
            let (key, value) = row?;
            if holds(&key, PLANTED) || holds(&value, PLANTED) {
                eprintln!("tree {name}, key {}", key.escape_ascii());
                return Ok(true);
            }
        }
    }
    Ok(false)
}

/// The list shows only the hash, and a new customer with the address gets no e-mail.
async fn expect_hashed_suppression(node: &NodeProcess) -> anyhow::Result<()> {
    let client = Client::connect(node.address()).await?;
    let ctl = Ctl::new(&programs(), node.address());
    let listed = said(&ctl, &["suppression", "list"]).await?;
    assert!(listed.contains("(hashed)  email    complained"), "{listed}");
    assert!(list(&ctl, &[ADDRESS])?[0]["customerIds"].is_null());
    identify(&client, "newcomer", "Ann@Quetzal.example").await?;
    assert_eq!(
        send_news(&client, &ctl, "newcomer").await?["channel"],
        "push"
    );
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_suppression_survives_an_erasure_and_a_restore_as_a_hash() -> anyhow::Result<()> {
    let directory = tempfile::tempdir()?;
    let (with_backups, key) = with_key(directory.path())?;
    let backups = directory.path().join("backups").display().to_string();
    let with_backups = with_backups.with_environment("JOURNEY__BACKUP__TO", &backups);
    let data = directory.path().join("data");
    let mut node = NodeProcess::start(&with_backups, &data, &["--partitions", "4"])?;
    let client = Client::connect(node.address()).await?;
    let ctl = Ctl::new(&with_backups, node.address());
    let restore = |backup: &str, name: &str| {
        let data = directory.path().join(name);
        let mut command = programs().command("journeyd");
        command.args(["restore", "--from", &backups, "--key-file", &key]);
        let restored = command
            .args(["--no-hold", "--backup", backup, "--data-dir"])
            .arg(&data)
            .output()?;
        anyhow::ensure!(restored.status.success(), "{restored:?}");
        anyhow::Ok(data)
    };
    let back_up = || {
        let created = ctl.json(&["backup", "create"])?;
        anyhow::Ok(created["name"].as_str().unwrap().to_owned())
    };
    publish(&client, NEWS).await?;
    identify(&client, CUSTOMER, "former@quetzal.example").await?;
    identify(&client, CUSTOMER, ADDRESS).await?;
    wait_holders(&ctl, ADDRESS, &[CUSTOMER]).await?;
    tell(
        &client,
        CUSTOMER,
        "message_complained",
        r#"{"channel": "email"}"#,
    )
    .await?;
    wait_suppressed(&client, CUSTOMER, true).await?;
    let is_listed = || async { list(&ctl, &[]).ok()?.pop() };
    tests::wait_until("the suppression to be listed", is_listed).await?;
    let before = back_up()?;
    assert!(
        is_readable(&restore(&before, "control")?)?,
        "the search works"
    );

    said(&ctl, &["customer", "erase", CUSTOMER, "--yes"]).await?;
    let status = said(&ctl, &["customer", "erasures", "--wait"]).await?;
    // The customer id, and the `email:` id of the address.
    assert!(status.starts_with("2 identifiers erased; "), "{status}");
    let after = back_up()?;
    node.kill()?;
    assert!(!is_readable(&data)?, "in the node's data directory");

    for (backup, name) in [(before, "before"), (after, "after")] {
        let data = restore(&backup, name)?;
        assert!(
            !is_readable(&data)?,
            "in the backup from {name} the erasure"
        );
        expect_hashed_suppression(&NodeProcess::start(&programs(), &data, &[])?).await?;
    }
    // Last, because the new customer's address enters the restore log.
    node.restart()?;
    expect_hashed_suppression(&node).await
}
