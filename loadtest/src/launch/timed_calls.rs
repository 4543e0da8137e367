//! Scheduled calls, whose latency is measured from the scheduled start time.

use std::time::Duration;

use hdrhistogram::Histogram;
use tokio::task::JoinSet;
use tokio::time::Instant;

pub(super) struct TimedCalls {
    under_way: JoinSet<anyhow::Result<Duration>>,
    took_us: Histogram<u64>,
    n_begun: u64,
}

impl TimedCalls {
    pub(super) fn new() -> anyhow::Result<Self> {
        Ok(Self {
            under_way: JoinSet::new(),
            took_us: Histogram::new(3)?,
            n_begun: 0,
        })
    }

    pub(super) const fn n_begun(&self) -> u64 {
        self.n_begun
    }

    pub(super) fn begin(
        &mut self,
        due: Instant,
        call: impl Future<Output = anyhow::Result<()>> + Send + 'static,
    ) -> anyhow::Result<()> {
        self.n_begun += 1;
        self.under_way
            .spawn(async move { call.await.map(|()| due.elapsed()) });
        // Reap finished tasks now. Otherwise memory grows, and allocation adds to the latencies.
        while let Some(took) = self.under_way.try_join_next() {
            self.record(took??)?;
        }
        Ok(())
    }

    /// Waits for the last responses, and returns the latencies in microseconds.
    pub(super) async fn end(mut self) -> anyhow::Result<Histogram<u64>> {
        while let Some(took) = self.under_way.join_next().await {
            self.record(took??)?;
        }
        Ok(self.took_us)
    }

    fn record(&mut self, took: Duration) -> anyhow::Result<()> {
        Ok(self.took_us.record(u64::try_from(took.as_micros())?)?)
    }
}
