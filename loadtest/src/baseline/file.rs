//! Group commit to one file: a single thread writes all queued appends with one fsync.

use std::fs::{File, OpenOptions};
use std::io::Write as _;
use std::path::Path;

use anyhow::Context as _;
use tokio::sync::{mpsc, oneshot};
use tonic::Status;

use crate::limits::BASELINE_QUEUE_MAX;

/// The bytes to append, and the channel that signals when they are durable.
type Append = (Vec<u8>, oneshot::Sender<()>);

/// Appends durably. Clones share the file.
#[derive(Debug, Clone)]
pub(crate) struct BaselineFile {
    queue: mpsc::Sender<Append>,
}

impl BaselineFile {
    pub(crate) fn open(path: &Path) -> anyhow::Result<Self> {
        let file = OpenOptions::new()
            .create(true)
            .append(true)
            .open(path)
            .with_context(|| format!("opening {}", path.display()))?;
        let (queue, waiting) = mpsc::channel(BASELINE_QUEUE_MAX);
        std::thread::Builder::new()
            .name("floor-file".to_owned())
            .spawn(move || write_all(file, waiting))
            .context("starting the baseline writer")?;
        Ok(Self { queue })
    }

    /// Queues bytes for the writer. The receiver resolves when they are durable.
    pub(crate) async fn append(&self, bytes: Vec<u8>) -> Result<oneshot::Receiver<()>, Status> {
        let (done, on_disk) = oneshot::channel();
        self.queue
            .send((bytes, done))
            .await
            .map_err(|_| Status::unavailable("the baseline file failed"))?;
        Ok(on_disk)
    }
}

/// Runs until the queue is closed or a write fails. After a failure, waiting callers see their
/// channel close.
fn write_all(mut file: File, mut waiting: mpsc::Receiver<Append>) {
    let mut bytes = Vec::new();
    while let Some(first) = waiting.blocking_recv() {
        bytes.clear();
        let mut group = vec![first.1];
        bytes.extend_from_slice(&first.0);
        while let Ok((more, done)) = waiting.try_recv() {
            bytes.extend_from_slice(&more);
            group.push(done);
        }
        let written = file.write_all(&bytes).and_then(|()| file.sync_data());
        if let Err(error) = written {
            eprintln!("floor: {error}");
            return;
        }
        for done in group {
            if done.send(()).is_err() {
                // The caller is no longer waiting.
                continue;
            }
        }
    }
}
