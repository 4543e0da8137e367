//! A continuous event stream, which batches events and returns one result per event.

use std::sync::Arc;

use journey_proto::v1 as wire;
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc};

use super::dispatch::{Dispatch, DispatchOptions, EventNumber};
use super::nodes::Nodes;
use crate::error::ClientError;
use crate::limits::EVENTS_UNANSWERED_MAX;

/// The sending half of an event stream. Dropping it ends the stream once every event has a result.
#[derive(Debug)]
pub struct EventSender {
    events: mpsc::Sender<QueuedEvent>,
    room: Arc<Semaphore>,
    n_sent: EventNumber,
}

/// The receiving half of an event stream.
#[derive(Debug)]
pub struct EventAnswers {
    answers: mpsc::Receiver<Result<EventAnswer, ClientError>>,
}

/// The result of one event.
#[derive(Debug)]
pub struct EventAnswer {
    /// The number that [`EventSender::send`] returned.
    pub number: u64,
    /// The final result. `retry` is set after 30 seconds without progress, or for a
    /// [long-lasting rejection](crate::should_retry_now).
    pub result: wire::EventResult,
    _room: OwnedSemaphorePermit,
}

struct QueuedEvent {
    number: EventNumber,
    event: wire::CustomerEvent,
    room: OwnedSemaphorePermit,
}

/// Opens a stream and spawns its task.
pub(super) fn open(nodes: Arc<Nodes>, options: DispatchOptions) -> (EventSender, EventAnswers) {
    let (events, queue) = mpsc::channel(EVENTS_UNANSWERED_MAX);
    // The channel fits all pending results, so the task never blocks on the receiver.
    let (sender, answers) = mpsc::channel(EVENTS_UNANSWERED_MAX + 1);
    let room = Arc::new(Semaphore::new(EVENTS_UNANSWERED_MAX));
    tokio::spawn(run(nodes, options, queue, sender));
    let sender = EventSender {
        events,
        room,
        n_sent: 0,
    };
    (sender, EventAnswers { answers })
}

impl EventSender {
    /// Sends an event and returns its number, 1 for the first. Applies backpressure while too many
    /// results are pending or unread, so read results concurrently.
    ///
    /// # Errors
    /// [`ClientError::StreamEnded`]: the receiving half reports the cause.
    ///
    /// # Cancel safety
    /// Safe: the event was not sent.
    pub async fn send(&mut self, event: wire::CustomerEvent) -> Result<u64, ClientError> {
        let room = Arc::clone(&self.room).acquire_owned().await;
        let room = room.map_err(|_| ClientError::StreamEnded)?;
        let number = self.n_sent + 1;
        let added = QueuedEvent {
            number,
            event,
            room,
        };
        // The channel cannot be full: its capacity equals the number of permits.
        self.events
            .try_send(added)
            .map_err(|_| ClientError::StreamEnded)?;
        self.n_sent = number;
        Ok(number)
    }
}

impl EventAnswers {
    /// Waits for the next result. Returns `None` when the sender is dropped and every event has a
    /// result. Results of different partitions are unordered.
    ///
    /// # Errors
    /// A non-retryable error, which ends the stream.
    ///
    /// # Cancel safety
    /// Safe.
    pub async fn next(&mut self) -> Result<Option<EventAnswer>, ClientError> {
        self.answers.recv().await.transpose()
    }
}

async fn run(
    nodes: Arc<Nodes>,
    options: DispatchOptions,
    mut queue: mpsc::Receiver<QueuedEvent>,
    answers: mpsc::Sender<Result<EventAnswer, ClientError>>,
) {
    let mut dispatch = Dispatch::begin(nodes, options).await;
    let mut rooms = std::collections::BTreeMap::new();
    let mut goes_on = true;
    while goes_on || !rooms.is_empty() {
        tokio::select! {
            biased;
            added = queue.recv(), if goes_on => match added {
                None => goes_on = false,
                Some(QueuedEvent { number, event, room }) => {
                    rooms.insert(number, room);
                    dispatch.add(number, event);
                }
            },
            done = dispatch.next(), if !rooms.is_empty() => {
                let done = match done {
                    Ok(done) => done,
                    Err(error) => {
                        // Sending fails only if the receiver was dropped.
                        drop(answers.send(Err(error)).await);
                        return;
                    }
                };
                for (number, result) in done {
                    let Some(room) = rooms.remove(&number) else { continue };
                    let answer = EventAnswer { number, result, _room: room };
                    if answers.send(Ok(answer)).await.is_err() {
                        return;
                    }
                }
            }
        }
    }
}
