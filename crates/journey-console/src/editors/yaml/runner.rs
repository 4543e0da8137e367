//! Runs what may take long where it holds nobody up: on threads of their own, few at a time, and
//! no longer than anybody waits.
//!
//! A journey may go round for ever, and the node that it is written on serves customers.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use journey_types::IsOver;
use tokio::sync::Semaphore;
use tokio::task::{JoinError, spawn_blocking};
use tokio::time::timeout;

use crate::shell::limits::DRY_RUN_STOP_MAX;

/// A place for work of one kind.
#[derive(Debug)]
pub(super) struct Runner {
    seats: Arc<Semaphore>,
    /// For how long a seat is waited for, and then the work.
    patience: Duration,
}

impl Runner {
    pub(super) fn new(seats: usize, patience: Duration) -> Self {
        Self {
            seats: Arc::new(Semaphore::new(seats)),
            patience,
        }
    }

    /// Runs work that asks now and then whether it is over, and ends soon when it is: when time is
    /// up, or nobody waits any more.
    pub(super) async fn run<T: Send + 'static>(
        &self,
        work: impl FnOnce(IsOver) -> T + Send + 'static,
    ) -> Result<T, String> {
        let seat = timeout(self.patience, Arc::clone(&self.seats).acquire_owned()).await;
        let Ok(Ok(seat)) = seat else {
            return Err("The node is busy with other tests or simulations. Try again.".into());
        };
        let waiting = Waiting::default();
        let is_over = waiting.is_over();
        let mut work = spawn_blocking(move || {
            let done = work(is_over);
            drop(seat);
            done
        });
        if let Ok(done) = timeout(self.patience, &mut work).await {
            return done.map_err(failed);
        }
        drop(waiting);
        match timeout(DRY_RUN_STOP_MAX, work).await {
            Ok(done) => done.map_err(failed),
            Err(_) => Err(format!("Timed out after {} s.", self.patience.as_secs())),
        }
    }
}

fn failed(error: JoinError) -> String {
    format!("Internal error: {error}")
}

/// Somebody waits, until this is dropped.
#[derive(Debug, Default)]
struct Waiting(Arc<AtomicBool>);

impl Waiting {
    fn is_over(&self) -> IsOver {
        let is_over = Arc::clone(&self.0);
        Arc::new(move || is_over.load(Ordering::Relaxed))
    }
}

impl Drop for Waiting {
    fn drop(&mut self) {
        self.0.store(true, Ordering::Relaxed);
    }
}

#[cfg(test)]
mod tests;
