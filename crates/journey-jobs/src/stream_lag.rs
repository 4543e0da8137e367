//! Measures the lag of the outbound stream's consumers, for metrics and health findings.

use std::sync::Arc;
use std::time::Duration;

use journey_consensus::{MetadataState, SettingKind};
use journey_node::job::{Job, JobSpec, Next, StopStage, next_change};
use journey_node::node::Node;
use journey_node::stream::lag;
use tokio_util::sync::CancellationToken;

/// Interval between measurements. Each reads a page of every partition in which a consumer lags.
const MEASURE_INTERVAL: Duration = Duration::from_secs(10);

/// Runs on every node, because any node can be asked for the cluster's status.
#[derive(Clone)]
pub(crate) struct StreamLag(pub(crate) Arc<Node>);

impl Job for StreamLag {
    fn spec(&self) -> JobSpec {
        JobSpec {
            stop_stage: StopStage::BeforeTransfer,
            ..JobSpec::new("stream-lag")
        }
    }

    async fn step(&mut self, _: &CancellationToken) -> Next {
        match lag::measure(&self.0, None).await {
            Ok(consumers) => *self.0.stream_consumers.lock() = consumers,
            Err(status) => tracing::debug!(%status, "failed to measure the lag of the stream"),
        }
        Next::After(MEASURE_INTERVAL)
    }

    /// Completes when a consumer is created or deleted.
    async fn changed(&mut self) {
        let count = |metadata: &MetadataState| {
            let settings = metadata.settings();
            settings
                .filter(|it| it.0 == SettingKind::StreamConsumer)
                .count()
        };
        let mut changes = self.0.metadata().watch();
        let n_before = count(&changes.borrow_and_update());
        while count(&changes.borrow_and_update()) == n_before {
            next_change(&mut changes).await;
        }
    }
}
