//! The thread that drives one replica's state machine, so that neither Raft's runtime nor another
//! group ever waits for it.

mod thread;

use std::panic::AssertUnwindSafe;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use bytes::Bytes;
use journey_types::panic_words;
use tokio::sync::{mpsc, oneshot, watch};

use crate::GroupId;
use crate::limits::{APPLIER_QUEUE_JOBS_MAX, APPLY_BATCH_BYTES_MAX, APPLY_BATCH_ENTRIES_MAX};
use crate::raft_types::ApplyResponder;
use crate::state_machine::{CommittedEntry, OpenSnapshot, SnapshotSink, StateMachine};

/// A checkpoint's index and the encoded Raft position at that index.
pub(crate) type CheckpointPosition = (u64, Option<Bytes>);

/// A finished checkpoint.
pub(crate) struct Checkpointed {
    pub(crate) durable: CheckpointPosition,
    /// How far the state machine lets the log be purged.
    pub(crate) purge_limit: u64,
}

/// Handle of an applier thread; the thread ends when all handles are gone.
#[derive(Debug, Clone)]
pub(crate) struct Applier {
    queue: mpsc::Sender<Job>,
    applied: Arc<AtomicU64>,
}

/// An applier handle that does not keep the thread alive.
#[derive(Debug, Clone)]
pub(crate) struct WeakApplier {
    queue: mpsc::WeakSender<Job>,
    applied: Arc<AtomicU64>,
}

impl WeakApplier {
    /// The applier, while its group runs.
    pub(crate) fn upgrade(&self) -> Result<Applier, String> {
        let queue = self.queue.upgrade();
        let queue = queue.ok_or_else(|| "the group has stopped".to_owned())?;
        Ok(Applier {
            queue,
            applied: Arc::clone(&self.applied),
        })
    }
}

/// Entries to apply together, with their responders.
#[derive(Default)]
pub(crate) struct Batch {
    pub(crate) entries: Vec<CommittedEntry>,
    pub(crate) responders: Vec<Option<ApplyResponder>>,
    pub(crate) consensus: Bytes,
    size_bytes: usize,
}

/// A fully received snapshot, ready to be installed.
pub(crate) type Received = Box<dyn std::any::Any + Send>;

enum Job {
    /// Lets the thread end if it has had no other job since the previous check.
    IdleCheck,
    CheckpointPosition(oneshot::Sender<CheckpointPosition>),
    Apply(Batch, oneshot::Sender<Result<(), String>>),
    WriteCheckpoint(oneshot::Sender<Result<(), String>>),
    LastCheckpoint(oneshot::Sender<Result<Checkpointed, String>>),
    Open(oneshot::Sender<Result<OpenSnapshot, String>>),
    Receive(oneshot::Sender<Result<Box<dyn SnapshotSink>, String>>),
    Install(
        Received,
        oneshot::Sender<Result<CheckpointPosition, String>>,
    ),
}

impl Batch {
    pub(crate) fn push(&mut self, entry: CommittedEntry, responder: Option<ApplyResponder>) {
        let payload = entry.payload.as_ref();
        self.size_bytes += payload.map_or(0, |payload| payload.bytes.len());
        self.entries.push(entry);
        self.responders.push(responder);
    }

    pub(crate) fn is_full(&self) -> bool {
        self.entries.len() >= APPLY_BATCH_ENTRIES_MAX || self.size_bytes >= APPLY_BATCH_BYTES_MAX
    }
}

impl Applier {
    /// Runs the state machine on a thread of its own while it has work. The receiver turns `true`
    /// when the state machine has been dropped.
    pub(crate) fn spawn(
        group: GroupId,
        state_machine: Box<dyn StateMachine>,
    ) -> (Self, watch::Receiver<bool>) {
        let (queue, jobs) = mpsc::channel(APPLIER_QUEUE_JOBS_MAX);
        let (ended, has_ended) = watch::channel(false);
        let applied = Arc::new(AtomicU64::new(0));
        let worker = thread::Worker {
            state_machine,
            jobs,
            applied_index: Arc::clone(&applied),
            broken: None,
        };
        tokio::spawn(thread::host(group, worker, queue.downgrade(), ended));
        (Self { queue, applied }, has_ended)
    }

    /// Runs the state machine in a task of the current runtime, for a simulation: virtual time does
    /// not wait for a thread.
    pub(crate) fn spawn_task(
        mut state_machine: Box<dyn StateMachine>,
    ) -> (Self, watch::Receiver<bool>) {
        let (queue, mut jobs) = mpsc::channel(APPLIER_QUEUE_JOBS_MAX);
        let (ended, has_ended) = watch::channel(false);
        let applied = Arc::new(AtomicU64::new(0));
        let applied_index = Arc::clone(&applied);
        tokio::spawn(async move {
            let mut broken = None;
            while let Some(job) = jobs.recv().await {
                broken = perform(job, state_machine.as_mut(), broken, &applied_index);
            }
            drop(state_machine);
            ended.send_replace(true);
        });
        (Self { queue, applied }, has_ended)
    }

    pub(crate) fn downgrade(&self) -> WeakApplier {
        WeakApplier {
            queue: self.queue.downgrade(),
            applied: Arc::clone(&self.applied),
        }
    }

    /// Highest applied index. It advances before the entry's proposer is notified.
    pub(crate) fn applied(&self) -> Arc<AtomicU64> {
        Arc::clone(&self.applied)
    }

    /// Returns the position of the last durable checkpoint.
    pub(crate) async fn checkpoint_index(&self) -> Result<CheckpointPosition, String> {
        self.ask(Job::CheckpointPosition).await
    }

    /// Applies the batch and answers its responders.
    pub(crate) async fn apply(&self, batch: Batch) -> Result<(), String> {
        self.ask(|done| Job::Apply(batch, done)).await?
    }

    /// Makes the state durable. No entry is applied meanwhile.
    pub(crate) async fn write_checkpoint(&self) -> Result<(), String> {
        self.ask(Job::WriteCheckpoint).await?
    }

    /// Returns the last checkpoint, which the state machine may have written in the background.
    pub(crate) async fn last_checkpoint(&self) -> Result<Checkpointed, String> {
        self.ask(Job::LastCheckpoint).await?
    }

    /// Opens a snapshot as of the last entry applied.
    pub(crate) async fn open_snapshot(&self) -> Result<OpenSnapshot, String> {
        self.ask(Job::Open).await?
    }

    /// Begins to receive a snapshot.
    pub(crate) async fn receive_snapshot(&self) -> Result<Box<dyn SnapshotSink>, String> {
        self.ask(Job::Receive).await?
    }

    /// Installs a received snapshot and returns its position.
    pub(crate) async fn install(&self, received: Received) -> Result<CheckpointPosition, String> {
        self.ask(|done| Job::Install(received, done)).await?
    }

    async fn ask<T>(&self, job: impl FnOnce(oneshot::Sender<T>) -> Job) -> Result<T, String> {
        let ended = || "the applier thread has exited".to_owned();
        let (done, answer) = oneshot::channel();
        self.queue.send(job(done)).await.map_err(|_| ended())?;
        answer.await.map_err(|_| ended())
    }
}

/// Performs one job. Returns the reason why the state machine is broken, if it is.
fn perform(
    job: Job,
    state_machine: &mut dyn StateMachine,
    mut broken: Option<String>,
    applied_index: &AtomicU64,
) -> Option<String> {
    match job {
        Job::IdleCheck => {}
        Job::CheckpointPosition(done) => {
            let durable = state_machine.applied();
            applied_index.store(durable.0, Ordering::Release);
            answer(done, durable);
        }
        Job::Apply(batch, done) => {
            let applied = refuse_if(broken.as_ref());
            let applied = applied.and_then(|()| apply(state_machine, batch, applied_index));
            broken = broken.or_else(|| applied.as_ref().err().cloned());
            answer(done, applied);
        }
        Job::WriteCheckpoint(done) => {
            let checkpointed = refuse_if(broken.as_ref());
            let checkpointed = checkpointed.and_then(|()| checkpoint(state_machine));
            broken = broken.or_else(|| checkpointed.as_ref().err().cloned());
            answer(done, checkpointed);
        }
        Job::LastCheckpoint(done) => {
            let last = refuse_if(broken.as_ref()).map(|()| Checkpointed {
                durable: state_machine.applied(),
                purge_limit: state_machine.purge_limit(),
            });
            answer(done, last);
        }
        Job::Open(done) => {
            let opened = refuse_if(broken.as_ref());
            let opened = opened
                .and_then(|()| guarded("opening a snapshot", || state_machine.open_snapshot()));
            answer(done, opened);
        }
        Job::Receive(done) => {
            let sink = refuse_if(broken.as_ref());
            let sink = sink.and_then(|()| {
                guarded("beginning to receive a snapshot", || {
                    state_machine.receive_snapshot()
                })
            });
            answer(done, sink);
        }
        Job::Install(received, done) => {
            let installed = refuse_if(broken.as_ref());
            let installed =
                installed.and_then(|()| install(state_machine, received, applied_index));
            broken = broken.or_else(|| installed.as_ref().err().cloned());
            answer(done, installed);
        }
    }
    broken
}

fn refuse_if(broken: Option<&String>) -> Result<(), String> {
    broken.map_or(Ok(()), |reason| Err(reason.clone()))
}

fn apply(
    state_machine: &mut dyn StateMachine,
    batch: Batch,
    applied_index: &AtomicU64,
) -> Result<(), String> {
    let Batch {
        entries,
        responders,
        consensus,
        ..
    } = batch;
    let outcomes = guarded("applying", || state_machine.apply(&entries, consensus))?;
    if outcomes.len() != entries.len() {
        return Err(format!(
            "it returned {} outcomes for {} entries",
            outcomes.len(),
            entries.len()
        ));
    }
    if let Some(last) = entries.last() {
        applied_index.store(last.index, Ordering::Release);
    }
    for (responder, outcome) in responders.into_iter().zip(outcomes) {
        if let Some(responder) = responder {
            responder.send(outcome);
        }
    }
    Ok(())
}

fn install(
    state_machine: &mut dyn StateMachine,
    received: Received,
    applied_index: &AtomicU64,
) -> Result<CheckpointPosition, String> {
    guarded("installing a snapshot", || state_machine.install(received))?;
    let durable = state_machine.applied();
    applied_index.store(durable.0, Ordering::Release);
    Ok(durable)
}

fn checkpoint(state_machine: &mut dyn StateMachine) -> Result<(), String> {
    let index = guarded("writing a checkpoint", || state_machine.checkpoint())?;
    let durable = state_machine.applied();
    if durable.0 != index {
        return Err(format!(
            "it wrote a checkpoint at index {index} and reports that {} is durable",
            durable.0
        ));
    }
    Ok(())
}

/// A panic in the state machine stops this group with a reason, not the process.
fn guarded<T>(attempt: &str, call: impl FnOnce() -> Result<T, String>) -> Result<T, String> {
    std::panic::catch_unwind(AssertUnwindSafe(call)).unwrap_or_else(|panic| {
        let text = panic_words(panic.as_ref());
        Err(format!("it panicked while {attempt}: {text}"))
    })
}

fn answer<T>(done: oneshot::Sender<T>, value: T) {
    if done.send(value).is_err() {
        tracing::debug!("group stopped before its state machine responded");
    }
}
