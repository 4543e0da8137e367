//! A database whose flush is slow or hangs as a file says: a disk that does not answer, seen from
//! inside the process.
//!
//! Where the file is empty flushes hang until it is gone; a number in it is the milliseconds that
//! each one takes longer. A flush that hangs shows itself by a file of its own. Where it says
//! `panic` a thread that is named as sled's own are panics first, as one that was writing would.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use journey_storage::{Engine, StorageError, Tree};

/// How often a hanging flush looks whether it may go on.
const LOOK_INTERVAL: Duration = Duration::from_millis(5);

/// The node of that data directory hangs while this file is there.
#[must_use]
pub fn hang_file(data_dir: &Path) -> PathBuf {
    with_ending(data_dir, ".hang")
}

/// This file is there once a flush of that node has hung.
#[must_use]
pub fn held_file(data_dir: &Path) -> PathBuf {
    with_ending(data_dir, ".held")
}

fn with_ending(data_dir: &Path, ending: &str) -> PathBuf {
    let mut name = data_dir.as_os_str().to_owned();
    name.push(ending);
    PathBuf::from(name)
}

/// Wraps an engine.
#[derive(Debug)]
pub struct HangingEngine {
    inner: Arc<dyn Engine>,
    hang: PathBuf,
    held: PathBuf,
}

impl HangingEngine {
    /// Its flushes do as the file beside that data directory says.
    #[must_use]
    pub fn new(inner: Arc<dyn Engine>, data_dir: &Path) -> Self {
        Self {
            inner,
            hang: hang_file(data_dir),
            held: held_file(data_dir),
        }
    }
}

impl Engine for HangingEngine {
    fn tree(&self, name: &str) -> Result<Arc<dyn Tree>, StorageError> {
        self.inner.tree(name)
    }

    fn tree_names(&self) -> Vec<String> {
        self.inner.tree_names()
    }

    fn remove_tree(&self, name: &str) -> Result<bool, StorageError> {
        self.inner.remove_tree(name)
    }

    fn flush_durable(&self) -> Result<(), StorageError> {
        while let Ok(text) = std::fs::read_to_string(&self.hang) {
            if text.trim() == "panic" {
                let thread = std::thread::Builder::new().name("sled-io-0".to_owned());
                let panicked = thread.spawn(|| panic!("told to by a test"));
                drop(panicked.map(std::thread::JoinHandle::join));
            }
            if let Ok(ms) = text.trim().parse() {
                std::thread::sleep(Duration::from_millis(ms));
                break;
            }
            if std::fs::write(&self.held, "").is_err() {
                // Whoever looks for it finds that nothing was held.
                break;
            }
            std::thread::sleep(LOOK_INTERVAL);
        }
        self.inner.flush_durable()
    }

    fn size_bytes(&self) -> Result<u64, StorageError> {
        self.inner.size_bytes()
    }

    fn verify(&self) -> Result<(), StorageError> {
        self.inner.verify()
    }
}
