//! Records when event summaries began in a cluster whose data is older than stored format 5.

use std::sync::Arc;
use std::time::Duration;

use journey_consensus::{MetadataError, SettingKind};
use journey_node::archive::summaries_start::{SUMMARIES_START, is_unrecorded};
use journey_node::job::{Job, JobSpec, Next, StopStage};
use journey_node::node::Node;
use tokio_util::sync::CancellationToken;

/// Delay before a failed write is retried.
const RETRY_DELAY: Duration = Duration::from_secs(1);

/// Records when event summaries began, once after an upgrade or a restore of older data.
#[derive(Clone)]
pub(crate) struct SummariesStart(Arc<Node>);

impl SummariesStart {
    /// Returns the job, unless the cluster has nothing to record.
    pub(crate) fn of(node: Arc<Node>) -> Option<Self> {
        is_unrecorded(&node.metadata().current()).then_some(Self(node))
    }

    /// Only the first node's write succeeds, because it expects that the setting is absent.
    async fn record(&self) -> Result<(), MetadataError> {
        let metadata = self.0.metadata();
        let latest = metadata.latest().await?;
        if is_unrecorded(&latest) {
            let now = Some(self.0.now().to_string());
            metadata
                .set_setting(SettingKind::FeatureGate, SUMMARIES_START, 0, now)
                .await?;
        }
        Ok(())
    }
}

impl Job for SummariesStart {
    fn spec(&self) -> JobSpec {
        JobSpec {
            stop_stage: StopStage::BeforeTransfer,
            ..JobSpec::new("summaries-start")
        }
    }

    async fn step(&mut self, _: &CancellationToken) -> Next {
        match self.record().await {
            Ok(()) => Next::Done,
            Err(error) => {
                tracing::debug!(%error, "the start of event summaries was not recorded; retrying");
                Next::After(RETRY_DELAY)
            }
        }
    }
}
