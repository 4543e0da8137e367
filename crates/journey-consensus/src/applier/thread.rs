//! Gives a state machine a thread while it has work, so that an idle group has none.

use std::sync::Arc;
use std::sync::atomic::AtomicU64;

use tokio::sync::{mpsc, oneshot, watch};
use tokio::time::{sleep, timeout};

use super::{Job, perform};
use crate::GroupId;
use crate::limits::{APPLIER_IDLE_CHECK_INTERVAL, APPLIER_SPAWN_RETRY_DELAY};
use crate::state_machine::StateMachine;

/// A state machine and its queue, which pass from one thread to the next.
pub(super) struct Worker {
    pub(super) state_machine: Box<dyn StateMachine>,
    pub(super) jobs: mpsc::Receiver<Job>,
    pub(super) applied_index: Arc<AtomicU64>,
    /// Why the state machine is no longer called, after a call has failed or panicked.
    pub(super) broken: Option<String>,
}

impl Worker {
    /// Performs jobs until two idle checks arrive in a row. Returns `None` if the queue has closed.
    fn work(mut self, mut next: Option<Job>) -> Option<Self> {
        let mut was_idle = false;
        loop {
            let job = next?;
            let is_idle = matches!(job, Job::IdleCheck);
            if is_idle && was_idle {
                return Some(self);
            }
            was_idle = is_idle;
            let (state_machine, broken) = (self.state_machine.as_mut(), self.broken.take());
            self.broken = perform(job, state_machine, broken, &self.applied_index);
            next = self.jobs.blocking_recv();
        }
    }
}

/// Starts a thread whenever a job arrives and none runs. Sets `ended` once the queue has closed and
/// the state machine has been dropped.
pub(super) async fn host(
    group: GroupId,
    mut worker: Worker,
    queue: mpsc::WeakSender<Job>,
    ended: watch::Sender<bool>,
) {
    loop {
        // A closed queue gets a thread too, because dropping a state machine can take long.
        let first = worker.jobs.recv().await;
        let (done, mut returned) = oneshot::channel();
        let work = Box::new(move || drop(done.send(worker.work(first))));
        run_on_new_thread(group, work).await;
        let outcome = loop {
            if let Ok(outcome) = timeout(APPLIER_IDLE_CHECK_INTERVAL, &mut returned).await {
                break outcome;
            }
            // A queue that is full or closed needs no check.
            drop(queue.upgrade().map(|queue| queue.try_send(Job::IdleCheck)));
        };
        match outcome {
            Ok(Some(idle)) => worker = idle,
            Ok(None) => {
                ended.send_replace(true);
                return;
            }
            // The thread has panicked, which the closed `ended` reports.
            Err(_) => return,
        }
    }
}

type Work = Box<dyn FnOnce() + Send>;

/// Retries while the system has no thread to spare. The health check reports the stalled group.
async fn run_on_new_thread(group: GroupId, work: Work) {
    loop {
        let (give, take) = oneshot::channel::<Work>();
        let thread = std::thread::Builder::new().name(format!("apply-{group}"));
        let spawned = thread.spawn(move || {
            if let Ok(work) = take.blocking_recv() {
                work();
            }
        });
        match spawned {
            Ok(_) => return drop(give.send(work)),
            Err(error) => {
                tracing::warn!(group_id = %group, %error, "failed to start an applier thread; retrying");
                sleep(APPLIER_SPAWN_RETRY_DELAY).await;
            }
        }
    }
}
