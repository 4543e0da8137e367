//! Measures the lag of the outbound stream's consumers, for metrics and health findings.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use journey_consensus::{MetadataState, SettingKind};
use journey_node::coordinator::SharedValue;
use journey_node::job::{Job, JobSpec, Next, StopStage, next_change};
use journey_node::node::Node;
use journey_node::stream::lag;
use journey_proto::internal::Topic;
use journey_proto::v1::ListStreamConsumersResponse;
use tokio_util::sync::CancellationToken;

use crate::parts::JobParts;

/// Interval between measurements. Each reads a page of every partition in which a consumer lags.
const MEASURE_INTERVAL: Duration = Duration::from_secs(10);

/// Measures the lag of the outbound stream's consumers. Runs on every node, because any node can be
/// asked for the cluster's status.
#[derive(Clone)]
pub(crate) struct StreamLag {
    node: Arc<Node>,
    lag: SharedValue,
    /// The number of consumers at the last step.
    n_consumers: usize,
}

impl Job for StreamLag {
    fn spec(&self) -> JobSpec {
        JobSpec {
            stop_stage: StopStage::BeforeTransfer,
            ..JobSpec::new("stream-lag")
        }
    }

    async fn step(&mut self, _: &CancellationToken) -> Next {
        let node = &*self.node;
        self.n_consumers = n_consumers(&node.metadata().current());
        if self.n_consumers == 0 {
            node.stream_consumers.lock().clear();
            return Next::OnChange;
        }
        let compute = Box::pin(async {
            let consumers = lag::measure(node, None).await;
            consumers.map(|consumers| ListStreamConsumersResponse { consumers })
        });
        let subjects = BTreeSet::new();
        let (measured, next) = tokio::select! {
            biased;
            result = self.lag.next(&subjects, compute) => result,
            () = consumers_changed(node, self.n_consumers) => return Next::After(Duration::ZERO),
        };
        match measured {
            Ok(measured) => *node.stream_consumers.lock() = measured.consumers,
            Err(status) => tracing::debug!(%status, "failed to measure the lag of the stream"),
        }
        next
    }

    async fn changed(&mut self) {
        consumers_changed(&self.node, self.n_consumers).await;
    }
}

impl StreamLag {
    pub(crate) fn new(parts: &JobParts) -> Self {
        Self {
            node: Arc::clone(&parts.node),
            lag: parts.coordinator.value(Topic::StreamLag, MEASURE_INTERVAL),
            n_consumers: 0,
        }
    }
}

/// Completes when a consumer is created or deleted.
async fn consumers_changed(node: &Node, n_known: usize) {
    let mut changes = node.metadata().watch();
    while n_consumers(&changes.borrow_and_update()) == n_known {
        next_change(&mut changes).await;
    }
}

fn n_consumers(metadata: &MetadataState) -> usize {
    let settings = metadata.settings();
    settings
        .filter(|it| it.0 == SettingKind::StreamConsumer)
        .count()
}
