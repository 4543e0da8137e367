//! Releases the claims of connectors that have died with their node.
//!
//! A connector claims effects only in the partitions that its node leads. A new leader therefore
//! asks all nodes whether they are still working on the claims that it has inherited.

use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use journey_node::job::{Job, JobSpec, Next};
use journey_node::node::Node;
use journey_types::{TimeSpan, Timestamp};
use tokio_util::sync::CancellationToken;

/// Interval between checks for inherited claims.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);
/// A connector starts an attempt within 2 seconds of its claim, or never.
const START_DELAY_MAX: TimeSpan = TimeSpan::from_secs(3);

/// Releases the claims of connectors whose node has restarted or does not respond.
#[derive(Clone)]
pub(crate) struct AbandonedClaims(pub(crate) Arc<Node>);

impl Job for AbandonedClaims {
    fn spec(&self) -> JobSpec {
        JobSpec::new("abandoned-claims")
    }

    async fn step(&mut self, _: &CancellationToken) -> Next {
        let partitions = self.0.partitions();
        let heirs: Vec<_> = partitions
            .values()
            .filter(|it| it.has_inherited_claims())
            .collect();
        if !heirs.is_empty() {
            let before = self.idle_before().await;
            heirs.iter().for_each(|it| it.release_claims(before));
        }
        Next::After(CHECK_INTERVAL)
    }
}

impl AbandonedClaims {
    /// No connector of a responding node is working on a claim from before this time.
    async fn idle_before(&self) -> Timestamp {
        let (source, metadata) = (self.0.status_source(), self.0.metadata().current());
        let started_before = self.0.now().minus(START_DELAY_MAX);
        let own = source.own();
        let others = metadata
            .nodes()
            .filter(|it| it.is_member() && it.id.get() != own.node);
        let asks: Vec<_> = others
            .map(|it| source.ask(it.place.peer_address.clone()))
            .collect();
        let reports = join_all(asks).await.into_iter().flatten().chain([own]);
        reports
            .filter_map(|report| report.connectors_idle_before_ms)
            .map(Timestamp::from_unix_ms)
            .fold(started_before, Timestamp::min)
    }
}
