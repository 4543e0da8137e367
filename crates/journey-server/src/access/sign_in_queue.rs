//! Queues the sign-ins of unknown devices, so that a flood of them cannot delay a known device.

use journey_node::error::ServerError;
use tokio::sync::{Mutex, Semaphore, SemaphorePermit};

use crate::limits::SIGN_INS_WAITING_MAX;

/// Lets one sign-in at a time compete for the password hasher, which known devices use directly.
#[derive(Debug)]
pub(super) struct SignInQueue {
    places: Semaphore,
    turn: Mutex<()>,
}

/// A place in the queue.
#[derive(Debug)]
pub(super) struct Place<'a> {
    turn: &'a Mutex<()>,
    _permit: SemaphorePermit<'a>,
}

impl SignInQueue {
    pub(super) fn new() -> Self {
        Self {
            places: Semaphore::new(SIGN_INS_WAITING_MAX),
            turn: Mutex::new(()),
        }
    }

    /// Takes a place, unless the queue is full.
    pub(super) fn join(&self) -> Result<Place<'_>, ServerError> {
        let full = |_| ServerError::Unavailable {
            reason: "too many sign-ins are waiting; try again in a few seconds".to_owned(),
        };
        Ok(Place {
            turn: &self.turn,
            _permit: self.places.try_acquire().map_err(full)?,
        })
    }
}

impl Place<'_> {
    /// Runs the password check after those of all earlier places.
    pub(super) async fn run<F: Future>(self, check: F) -> F::Output {
        let _turn = self.turn.lock().await;
        check.await
    }
}

#[cfg(test)]
mod tests {
    use futures::FutureExt as _;

    use super::*;

    #[tokio::test]
    async fn one_check_runs_at_a_time_and_a_full_queue_rejects() {
        let queue = SignInQueue::new();
        let mut running = Box::pin(queue.join().unwrap().run(std::future::pending::<()>()));
        assert_eq!(running.as_mut().now_or_never(), None);
        assert_eq!(queue.join().unwrap().run(async { 1 }).now_or_never(), None);
        let waiting: Vec<_> = std::iter::from_fn(|| queue.join().ok()).collect();
        assert_eq!(waiting.len(), SIGN_INS_WAITING_MAX - 1);
        drop((running, waiting));
        assert_eq!(queue.join().unwrap().run(async { 1 }).await, 1);
    }
}
