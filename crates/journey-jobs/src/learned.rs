//! Shares the learned models of all partitions with the partitions of this node.

use std::sync::Arc;

use journey_node::job::{Job, JobSpec, Next};
use journey_node::learned::gather;
use journey_node::node::Node;
use tokio_util::sync::CancellationToken;

use crate::limits::LEARNED_SHARED_EVERY;

/// Aggregates the models. While a partition is unreachable, the previous models stay in effect.
#[derive(Clone)]
pub(crate) struct LearnedModels(pub(crate) Arc<Node>);

impl Job for LearnedModels {
    fn spec(&self) -> JobSpec {
        JobSpec::new("learned-models")
    }

    async fn step(&mut self, _: &CancellationToken) -> Next {
        let node = &self.0;
        if node.catalog().learns()
            && let Ok(learned) = gather(node).await.map(Arc::new)
        {
            for handle in node.partitions().values() {
                handle.offer_learned(Arc::clone(&learned));
            }
        }
        Next::After(LEARNED_SHARED_EVERY)
    }
}
