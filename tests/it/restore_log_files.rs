//! The files of the restore log are written independently of each other.

use std::fs;
use std::path::{Path, PathBuf};

use journey_backup::BackupKey;
use tests::{Ctl, NodeProcess, wait_until};

use crate::world::programs;

/// Returns the log's directory if it has the files of both partitions.
fn complete_log(backups: &Path) -> Option<PathBuf> {
    let mut entries = fs::read_dir(backups).ok()?.flatten();
    let log = entries.find(|it| it.file_name().to_string_lossy().starts_with("log-"))?;
    let log = log.path();
    (log.join("partition-0").exists() && log.join("partition-1").exists()).then_some(log)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_restore_log_file_does_not_wait_for_lower_partitions() -> anyhow::Result<()> {
    let directory = tempfile::tempdir()?;
    let key = directory.path().join("backup.key").display().to_string();
    BackupKey::create(key.as_ref())?;
    let backups = directory.path().join("backups");
    let to = backups.display().to_string();
    let programs = programs()
        .with_environment("JOURNEY__BACKUP__KEY_FILE", &key)
        .with_environment("JOURNEY__BACKUP__TO", &to);
    let data = directory.path().join("data");
    let node = NodeProcess::start(&programs, &data, &["--partitions", "2"])?;
    let ctl = Ctl::new(&programs, node.address());
    ctl.json(&["backup", "create"])?;
    let log = wait_until("the restore log", || async { complete_log(&backups) }).await?;

    // A file cannot replace a directory.
    fs::remove_file(log.join("partition-0"))?;
    fs::create_dir(log.join("partition-0"))?;
    fs::remove_file(log.join("partition-1"))?;
    // A new backup refreshes all files.
    ctl.json(&["backup", "create"])?;
    wait_until("the second file", || async { complete_log(&backups) }).await?;
    Ok(())
}
