//! What bounds the share of the machine that reads of the archive take, however many ask.

use std::sync::Arc;

use journey_archive::ArchiveError;
use journey_types::with_sources;
use tokio::sync::{Mutex, oneshot};
use tokio::time::Instant;

use crate::error::ServerError;

/// Reads one page at a time, and rests as long as that took: half of one core at most.
#[derive(Debug, Default)]
pub struct PacedReader(Arc<Mutex<()>>);

impl PacedReader {
    pub async fn read<T: Send + 'static>(
        &self,
        read: impl FnOnce() -> Result<T, ArchiveError> + Send + 'static,
    ) -> Result<T, ServerError> {
        let turn = Arc::clone(&self.0).lock_owned().await;
        let (answer, answered) = oneshot::channel();
        // The turn goes with the work: a caller who leaves does not cut the rest short.
        tokio::task::spawn_blocking(move || {
            let began = Instant::now();
            drop(answer.send(read()));
            std::thread::sleep(began.elapsed());
            drop(turn);
        });
        let reason = match answered.await {
            Ok(Ok(read)) => return Ok(read),
            Ok(Err(error)) => with_sources(&error),
            Err(_) => "a read of the event archive was interrupted".to_owned(),
        };
        tracing::error!(reason, "the event archive cannot be read");
        Err(ServerError::Internal { reason })
    }
}
