//! The demo's files in the data directory.
//!
//! ```text
//!   <data>/generating/   the data directory of an unfinished history, which the next start deletes
//!   <data>/generated/    the same when it is finished; the next start moves its content to <data>
//!   <data>/demo/         the backup, its key, a directory source and the shop's upcoming events
//! ```

use std::fs::{self, File, TryLockError};
use std::path::{Path, PathBuf};

use anyhow::Context as _;
use journey_backup::BackupKey;
use journey_client::wire;
use toml::{Table, Value};

use crate::config::Config;

const GENERATING: &str = "generating";
const GENERATED: &str = "generated";
const OWN: &str = "demo";
const BACKUPS: &str = "demo/backups";
const BACKUP_KEY: &str = "demo/backup.key";
const STORE_EXPORTS: &str = "demo/store-exports";
const AGENDA: &str = "demo/agenda.json";

/// A data directory that no other demo uses.
#[derive(Debug)]
pub(super) struct DemoDirectory {
    path: PathBuf,
    _lock: File,
}

impl DemoDirectory {
    /// Locks the directory, deletes an unfinished history and moves a finished one into place.
    pub(super) fn open(path: &Path) -> anyhow::Result<Self> {
        let opened = fs::create_dir_all(path).and_then(|()| File::open(path));
        let lock = opened.with_context(|| format!("opening the directory {}", path.display()))?;
        match lock.try_lock() {
            Ok(()) => {}
            Err(TryLockError::WouldBlock) => anyhow::bail!(
                "another demo is using {}; stop it, or choose another directory with --data-dir",
                path.display()
            ),
            Err(TryLockError::Error(error)) => {
                return Err(error).with_context(|| format!("locking {}", path.display()));
            }
        }
        let path = std::path::absolute(path)?;
        let directory = Self { path, _lock: lock };
        let unfinished = directory.generating();
        if unfinished.join(OWN).exists() {
            let removed = fs::remove_dir_all(&unfinished);
            removed.with_context(|| format!("deleting {}", unfinished.display()))?;
        }
        directory.move_history_into_place()?;
        Ok(directory)
    }

    /// Can be interrupted and repeated. Never replaces a file.
    fn move_history_into_place(&self) -> anyhow::Result<()> {
        let generated = self.path.join(GENERATED);
        if !generated.exists() || !(generated.join(OWN).exists() || self.is_generated()) {
            return Ok(());
        }
        let names = fs::read_dir(&generated)?.map(|entry| Ok(entry?.file_name()));
        let names = names.collect::<std::io::Result<Vec<_>>>()?;
        anyhow::ensure!(
            names.iter().all(|name| !self.path.join(name).exists()),
            "{} has data of another node next to the generated history; delete {} to keep that data",
            self.path.display(),
            generated.display()
        );
        for name in names {
            fs::rename(generated.join(&name), self.path.join(&name))?;
        }
        fs::remove_dir(&generated)?;
        Ok(File::open(&self.path)?.sync_all()?)
    }

    /// Whether the directory can take a history. Existing data is never backdated.
    pub(super) fn is_empty(&self) -> anyhow::Result<bool> {
        for entry in fs::read_dir(&self.path)? {
            if entry?.file_name() != "lost+found" {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// Whether the data began with a generated history.
    pub(super) fn is_generated(&self) -> bool {
        self.path.join(OWN).exists()
    }

    fn generating(&self) -> PathBuf {
        self.path.join(GENERATING)
    }

    /// Returns the data directory for the node that generates the history.
    pub(super) fn begin_history(&self) -> anyhow::Result<PathBuf> {
        let path = self.generating();
        fs::create_dir_all(path.join(STORE_EXPORTS))?;
        BackupKey::create(&path.join(BACKUP_KEY))?;
        Ok(path)
    }

    /// Commits the history, with the events that the shop has planned for later.
    pub(super) fn finish_history(
        &self,
        agenda: &[wire::CustomerEvent],
        store_export: &str,
    ) -> anyhow::Result<()> {
        let path = self.generating();
        fs::write(path.join(STORE_EXPORTS).join("sales.jsonl"), store_export)?;
        fs::write(path.join(AGENDA), serde_json::to_vec(agenda)?)?;
        Ok(fs::rename(path, self.path.join(GENERATED))?)
    }

    /// Returns the events that the history has left for later, on the first start only.
    pub(super) fn take_agenda(&self) -> anyhow::Result<Option<Vec<wire::CustomerEvent>>> {
        let path = self.path.join(AGENDA);
        if !path.exists() {
            return Ok(None);
        }
        let text = fs::read(&path)?;
        fs::remove_file(&path)?;
        // A power failure can truncate the file, and the shop works without it.
        Ok(Some(serde_json::from_slice(&text).unwrap_or_default()))
    }

    /// Whether the configuration sends backups to the demo's own directory.
    pub(super) fn receives_backups(&self, config: &Config) -> bool {
        config.backup.to == Some(self.text_of(BACKUPS))
    }

    /// Adds a backup destination and a directory source to a generated demo that has none.
    pub(super) fn configure(&self, config: &mut Config) -> anyhow::Result<()> {
        if !self.is_generated() {
            return Ok(());
        }
        if config.backup.to.is_none() && config.backup.key_file.is_none() {
            config.backup.to = Some(self.text_of(BACKUPS));
            config.backup.key_file = Some(self.path.join(BACKUP_KEY));
        }
        if config.sources.is_empty() {
            let source = Table::from_iter([
                ("kind".to_owned(), Value::from("folder")),
                ("path".to_owned(), Value::from(self.text_of(STORE_EXPORTS))),
            ]);
            (config.sources).insert("store-exports".to_owned(), source.try_into()?);
        }
        Ok(())
    }

    fn text_of(&self, name: &str) -> String {
        self.path.join(name).display().to_string()
    }
}

#[cfg(test)]
mod tests;
