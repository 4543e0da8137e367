//! One connection to a node. It sends batches on schedule over the scenario's transport, and
//! records every response in the ledger.

mod calls;
mod stream;
mod tracking;

use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::{Duration, Instant};

use journey_client::Client;
use journey_node::clock::monotonic_now;

use crate::ledger::{Ledger, phase_at};
use crate::limits::DRAIN_MAX;
use crate::scenario::Transport;
use crate::schedule::{LoopKind, Pacer, Segment};
use crate::traffic::{EventGenerator, PlannedEvent, Run};

pub(crate) use self::tracking::TrackingClient;

/// A connection that is reused across all phases.
#[derive(Debug)]
pub(crate) struct Connection {
    pub(crate) client: Client,
    /// Set if the events go over HTTP.
    pub(crate) tracking: Option<TrackingClient>,
    pub(crate) run: Arc<Run>,
    pub(crate) ledger: Arc<Ledger>,
    pub(crate) generator: EventGenerator,
    pub(crate) number: u32,
    pub(crate) settings: ConnectionSettings,
}

/// Settings that all connections of a run share.
#[derive(Debug, Clone, Copy)]
pub(crate) struct ConnectionSettings {
    pub(crate) form: Transport,
    pub(crate) n_connections: u32,
    pub(crate) batch: u32,
    pub(crate) in_flight: u32,
    /// Whether rejected events are dropped instead of retried.
    pub(crate) gives_up: bool,
}

/// Where events come from.
#[derive(Debug, Clone)]
pub(crate) enum Source {
    /// The traffic of the scenario.
    Traffic,
    /// Start events for the customers from the shared counter `next` up to `to`, exclusive.
    Start { next: Arc<AtomicU32>, to: u32 },
}

/// A batch in flight.
#[derive(Debug)]
struct Batch {
    events: Vec<PlannedEvent>,
    /// The scheduled send time.
    at: Instant,
    /// The actual send time of the latest attempt.
    left: Instant,
}

/// A call or request that failed as a whole.
#[derive(Debug)]
pub(crate) enum CallError {
    /// A retry can succeed. With `is_uncertain`, some events may have been accepted.
    Temporary { reason: String, is_uncertain: bool },
    /// The run cannot continue.
    Fatal(anyhow::Error),
}

impl Connection {
    /// Sends this connection's share of the segment and waits for every response.
    pub(crate) async fn drive(self, segment: Arc<Segment>, source: Source) -> anyhow::Result<Self> {
        match self.settings.form {
            Transport::Stream => self.drive_stream(segment, source).await,
            Transport::Calls | Transport::Http => self.drive_calls(segment, source).await,
        }
    }

    fn pacer(&self, segment: &Arc<Segment>) -> Pacer {
        let settings = self.settings;
        Pacer::new(
            Arc::clone(segment),
            self.number,
            settings.n_connections,
            settings.batch,
        )
    }

    /// Generates the next batch and records it as sent. It is empty if no events are left.
    fn make(&mut self, segment: &Segment, source: &Source, at: Instant) -> Vec<PlannedEvent> {
        let sent_us = self.run.micros(at);
        let batch = self.settings.batch;
        let events = match source {
            Source::Traffic => self.generator.batch(segment.allot(batch), sent_us),
            Source::Start { next, to } => {
                let from = next.fetch_add(batch, Ordering::Relaxed).min(*to);
                let customers = from..from.saturating_add(batch).min(*to);
                customers
                    .map(|customer| self.run.start_of(customer, sent_us))
                    .collect()
            }
        };
        self.ledger.sent(&events);
        if let (LoopKind::Open(_), Some(phase)) =
            (&segment.loop_kind, phase_at(&segment.windows, at))
        {
            let lag = since(at, monotonic_now());
            self.ledger.left(phase, events.len(), lag);
        }
        events
    }

    /// Remembers accepted events, so that the generator can resend them as duplicates.
    fn remember(&mut self, events: &[PlannedEvent], results: &[journey_client::wire::EventResult]) {
        use journey_client::wire::event_result::Status;
        for (planned, result) in events.iter().zip(results) {
            if result.status() == Status::Accepted {
                self.generator.accepted(planned);
            }
        }
    }
}

/// The deadline for outstanding responses.
fn drain_deadline(segment: &Segment) -> tokio::time::Instant {
    let end = segment.end().unwrap_or_else(monotonic_now);
    tokio::time::Instant::from_std(end + DRAIN_MAX)
}

/// Sleeps until then, or returns at once for a time that has passed. Tokio's timer alone would wait
/// for its next millisecond, which delays every call of a closed loop.
async fn sleep_until(instant: Instant) {
    if instant > monotonic_now() {
        tokio::time::sleep_until(tokio::time::Instant::from_std(instant)).await;
    }
}

fn since(at: Instant, now: Instant) -> Duration {
    now.saturating_duration_since(at)
}

#[cfg(test)]
mod tests {
    use futures::FutureExt as _;

    use super::*;

    #[tokio::test]
    async fn only_a_send_that_is_not_due_waits() {
        let now = monotonic_now();
        assert_eq!(sleep_until(now).now_or_never(), Some(()));
        assert_eq!(sleep_until(now + DRAIN_MAX).now_or_never(), None);
    }
}
