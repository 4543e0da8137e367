//! Carries the records of one source into the cluster, one batch after the other.
//!
//! ```text
//!   watermarks ─► survey ─► advance ─► read ─► decode ─► produce until all is answered ─┐
//!       ▲                      ▲         ▲──────────────────────────────────────────────┤
//!       └── any failure        └───────────── each second, or 2,000 events ─────────────┘
//! ```

mod delivery;
mod reorder;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use journey_types::{Backoff, Position, RejectedRecord, Timestamp, Watermark};
use tokio::time::{Instant, sleep, timeout};
use tokio_util::sync::CancellationToken;

use crate::connect::connect;
use crate::decode::{Item, decode};
use crate::error::SourceError;
use crate::limits::{
    ADVANCE_INTERVAL, FAILURE_PAUSE_FIRST, FAILURE_PAUSE_MAX, LAST_ADVANCE_MAX, RESEND_PAUSE,
    STALL_MAX, UNWATCHED_MAX, WATERMARK_LOOK_INTERVAL,
};
use crate::options::SourceOptions;
use crate::progress::{SharedProgress, State};
use crate::reader::{Bookmarks, Lag, Reader, Record, blocking, in_time};
use crate::resume::{beginning, known};
use crate::sink::Sink;

/// Reads a source until it is told to stop, over every failure.
///
/// # Cancel safety
/// Safe: whoever reads next sends some events again, which are known by their positions.
pub async fn run(
    options: &Arc<SourceOptions>,
    sink: &dyn Sink,
    progress: &SharedProgress,
    stop: &CancellationToken,
) {
    let mut backoff = Backoff::new(FAILURE_PAUSE_FIRST, FAILURE_PAUSE_MAX);
    loop {
        let mut pump = Pump::new(options, sink, progress);
        let ended = stop
            .run_until_cancelled(Box::pin(pump.connect_and_carry()))
            .await;
        drop(timeout(LAST_ADVANCE_MAX, pump.advance()).await);
        let Some(error) = ended else { return };
        if pump.has_carried {
            backoff.reset();
        }
        pump.tell_of(&error);
        let pause = backoff.next_delay();
        if stop.run_until_cancelled(sleep(pause)).await.is_none() {
            return;
        }
    }
}

/// One connection's worth of carrying.
struct Pump<'p> {
    options: &'p Arc<SourceOptions>,
    sink: &'p dyn Sink,
    progress: &'p SharedProgress,
    /// Everything before these has its final answer.
    answered: Bookmarks,
    /// What the cluster was told of that.
    advanced: Bookmarks,
    advanced_at: Instant,
    /// Items that lie between the two.
    n_between: usize,
    /// Those of them that gave no event.
    rejected: Vec<RejectedRecord>,
    /// The results of events that were sent before their turn: the reason, if one was rejected.
    sent_early: BTreeMap<Position, Option<String>>,
    /// Whether a read has gone all the way.
    has_carried: bool,
}

impl<'p> Pump<'p> {
    fn new(
        options: &'p Arc<SourceOptions>,
        sink: &'p dyn Sink,
        progress: &'p SharedProgress,
    ) -> Self {
        Self {
            options,
            sink,
            progress,
            answered: Bookmarks::new(),
            advanced: Bookmarks::new(),
            advanced_at: Instant::now(),
            n_between: 0,
            rejected: Vec::new(),
            sent_early: BTreeMap::new(),
            has_carried: false,
        }
    }

    async fn connect_and_carry(&mut self) -> SourceError {
        let Err(error) = match in_time(connect(self.options)).await {
            Ok(mut reader) => self.carry(reader.as_mut()).await,
            Err(error) => Err(error),
        };
        error
    }

    async fn carry(
        &mut self,
        reader: &mut dyn Reader,
    ) -> Result<std::convert::Infallible, SourceError> {
        let known = patiently(|| known(self.sink)).await?;
        let statuses = in_time(reader.poll_status(&known)).await?;
        self.answered = beginning(self.options, &statuses, &known)?;
        // Also what is known: a partition may lack it.
        self.advance().await?;
        let mut read = self.answered.clone();
        let mut looked_at = Instant::now();
        loop {
            let reading = in_time(reader.read(&mut read, self.sink.now())).await?;
            let read_at = Instant::now();
            if !reading.records.is_empty() {
                if let Some(lag) = &reading.lag {
                    self.progress.lock().lag = lag.n_records + reading.records.len() as u64;
                }
                let now = self.sink.now();
                let mut items = self.decode(reading.records, now).await?;
                // A watermark may lie among the events of one record.
                let answered =
                    |source_partition| self.answered.get(&source_partition).map(|it| it.next);
                items.retain(|item| answered(item.source_partition) <= Some(item.position));
                if reading.needs_reordering {
                    self.send_early(&items, now, reader).await?;
                }
                self.deliver(&items, reader).await?;
                looked_at = read_at;
            }
            self.answered.clone_from(&read);
            if reading.needs_advance || self.advanced_at.elapsed() >= ADVANCE_INTERVAL {
                self.advance().await?;
            }
            self.tell_of_reading(reading.lag);
            if self.options.kind.is_local() {
                continue;
            }
            if read_at.elapsed() > UNWATCHED_MAX {
                return Err(SourceError::Changed);
            }
            if looked_at.elapsed() >= WATERMARK_LOOK_INTERVAL {
                self.look_at_epochs().await?;
                looked_at = Instant::now();
            }
        }
    }

    async fn decode(&self, records: Vec<Record>, now: Timestamp) -> Result<Vec<Item>, SourceError> {
        let options = Arc::clone(self.options);
        blocking(move || decode(&options.format, records, now)).await
    }

    /// Tells the cluster what has its final answer.
    async fn advance(&mut self) -> Result<(), SourceError> {
        let moved = self.answered.values();
        let moved = moved.filter(|it| self.advanced.get(&it.source_partition) != Some(it));
        let moved: Vec<Watermark> = moved.map(Watermark::from).collect();
        if moved.is_empty() {
            return Ok(());
        }
        patiently(|| async {
            let advanced = self.sink.advance(moved.clone(), self.rejected.clone());
            advanced.await.map_err(SourceError::Failed)
        })
        .await?;
        if let Some(first) = self.rejected.first() {
            tracing::warn!(
                source = %self.options.name,
                n_records = self.rejected.len(),
                first = first.place,
                reason = first.reason,
                "records dead-lettered; `journeyctl source show` lists them"
            );
        }
        self.progress.lock().n_rejected += self.rejected.len() as u64;
        self.rejected.clear();
        self.n_between = 0;
        self.advanced.clone_from(&self.answered);
        self.advanced_at = Instant::now();
        Ok(())
    }

    /// Who sends nothing is not told by a refusal that an operator has begun another epoch.
    async fn look_at_epochs(&self) -> Result<(), SourceError> {
        // A cluster that cannot be asked is found out by the next event.
        let Ok(known) = known(self.sink).await else {
            return Ok(());
        };
        let is_same = self.answered.values().all(|own| {
            let known = known.get(&own.source_partition);
            known.is_some_and(|known| known.next.epoch == own.next.epoch)
        });
        is_same.then_some(()).ok_or(SourceError::Changed)
    }

    fn tell_of_reading(&mut self, lag: Option<Lag>) {
        self.has_carried = true;
        let mut progress = self.progress.lock();
        if progress.state != State::Reading {
            tracing::info!(source = %self.options.name, "reading source");
            progress.state = State::Reading;
            progress.problem.clear();
        }
        if let Some(lag) = lag {
            progress.lag = lag.n_records;
            (progress.held_back, progress.problem) = lag.held_back.unwrap_or_default();
        }
    }

    fn tell_of(&self, error: &SourceError) {
        let mut progress = self.progress.lock();
        let state = match error {
            SourceError::Changed if self.has_carried => return,
            SourceError::Taken => return progress.stand_by(),
            SourceError::Failed(_) | SourceError::Changed => State::Failing,
            SourceError::Broken(_) => State::Waiting,
        };
        let (source, problem) = (&self.options.name, error.to_string());
        if state == State::Failing {
            progress.n_errors += 1;
            progress.last_error.clone_from(&problem);
        }
        if progress.state != state && state == State::Failing {
            tracing::warn!(%source, problem, "source failed; retrying");
        } else if progress.state != state {
            tracing::error!(%source, problem, "source stopped until an operator acts");
        }
        progress.state = state;
        progress.problem = problem;
        progress.held_back = Duration::ZERO;
    }
}

/// Asks the cluster until it answers, for as long as an election may take.
async fn patiently<T, F>(ask: impl Fn() -> F) -> Result<T, SourceError>
where
    F: Future<Output = Result<T, SourceError>>,
{
    let began = Instant::now();
    loop {
        match ask().await {
            Err(_) if began.elapsed() < STALL_MAX => sleep(RESEND_PAUSE).await,
            answered => return answered,
        }
    }
}

#[cfg(test)]
mod tests;
