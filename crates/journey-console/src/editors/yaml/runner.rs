//! Runs slow work on blocking threads, with a concurrency limit and a timeout.
//!
//! A journey can loop forever, and the node also serves customers.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use journey_types::IsOver;
use tokio::sync::Semaphore;
use tokio::task::{JoinError, spawn_blocking};
use tokio::time::timeout;

use crate::shell::limits::DRY_RUN_STOP_MAX;

/// Limits one kind of work.
#[derive(Debug)]
pub(super) struct Runner {
    permits: Arc<Semaphore>,
    /// Applies to the wait for a permit, and again to the work.
    time_limit: Duration,
}

impl Runner {
    pub(super) fn new(n_permits: usize, time_limit: Duration) -> Self {
        Self {
            permits: Arc::new(Semaphore::new(n_permits)),
            time_limit,
        }
    }

    /// The work must poll its `IsOver`, which becomes true after the timeout or when the caller is
    /// dropped.
    pub(super) async fn run<T: Send + 'static>(
        &self,
        work: impl FnOnce(IsOver) -> T + Send + 'static,
    ) -> Result<T, String> {
        let permit = timeout(self.time_limit, Arc::clone(&self.permits).acquire_owned()).await;
        let Ok(Ok(permit)) = permit else {
            return Err("The node is busy with other tests or simulations. Try again.".into());
        };
        let guard = CancelGuard::default();
        let is_over = guard.is_over();
        let mut work = spawn_blocking(move || {
            let done = work(is_over);
            drop(permit);
            done
        });
        if let Ok(done) = timeout(self.time_limit, &mut work).await {
            return done.map_err(failed);
        }
        drop(guard);
        match timeout(DRY_RUN_STOP_MAX, work).await {
            Ok(done) => done.map_err(failed),
            Err(_) => Err(format!("Timed out after {} s.", self.time_limit.as_secs())),
        }
    }
}

fn failed(error: JoinError) -> String {
    format!("Internal error: {error}")
}

/// Cancels the work when it is dropped.
#[derive(Debug, Default)]
struct CancelGuard(Arc<AtomicBool>);

impl CancelGuard {
    fn is_over(&self) -> IsOver {
        let is_over = Arc::clone(&self.0);
        Arc::new(move || is_over.load(Ordering::Relaxed))
    }
}

impl Drop for CancelGuard {
    fn drop(&mut self) {
        self.0.store(true, Ordering::Relaxed);
    }
}

#[cfg(test)]
mod tests;
