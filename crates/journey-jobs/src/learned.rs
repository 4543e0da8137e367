//! Shares the learned models of all partitions with the partitions of this node.

use std::sync::Arc;
use std::time::Duration;

use journey_customer::insight::Learned;
use journey_node::coordinator::SharedValue;
use journey_node::job::{Job, JobSpec, Next, next_change};
use journey_node::learned::{gather, models};
use journey_node::node::Node;
use journey_node::router::scope::RequestScope;
use journey_proto::internal::{GetSumsResponse, Topic};
use tokio::sync::watch;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use crate::limits::LEARNED_SHARED_EVERY;
use crate::parts::JobParts;

/// Interval at which unchanged models are offered again, for a partition that has restarted.
const REPEAT_INTERVAL: Duration = Duration::from_secs(30);

/// Distributes the models for decisions, predictions and risk signals to the partitions. While a
/// partition is unreachable, the previous models stay in effect.
#[derive(Clone)]
pub(crate) struct LearnedModels {
    node: Arc<Node>,
    sums: SharedValue,
    catalogs: watch::Receiver<()>,
    leaders: watch::Receiver<u64>,
    /// The sums that the partitions got last, and when.
    offered: Option<(GetSumsResponse, Instant)>,
    /// The models of those sums, whose fits are reused.
    learned: Arc<Learned>,
}

impl Job for LearnedModels {
    fn spec(&self) -> JobSpec {
        JobSpec::new("learned-models")
    }

    async fn step(&mut self, _: &CancellationToken) -> Next {
        let node = &*self.node;
        self.catalogs.mark_unchanged();
        if !node.catalog().learns() {
            self.sums.clear();
            return Next::OnChange;
        }
        let all = RequestScope::default();
        let compute = Box::pin(gather(node, &all));
        let (sums, next) = self.sums.next_or_last(compute).await;
        let Some(sums) = sums else { return next };
        let has_new_leader = self.leaders.has_changed().unwrap_or(false);
        let offered = self.offered.as_ref().filter(|_| !has_new_leader);
        if offered.is_some_and(|(known, at)| *known == sums && at.elapsed() < REPEAT_INTERVAL) {
            return next;
        }
        self.leaders.mark_unchanged();
        self.offered = Some((sums.clone(), Instant::now()));
        let previous = Arc::clone(&self.learned);
        let fit = move || models(sums).map(|it| Arc::new(it.with_purchase_models(&previous)));
        if let Ok(Ok(learned)) = tokio::task::spawn_blocking(fit).await {
            self.learned = Arc::clone(&learned);
            for handle in node.partitions().values() {
                handle.offer_learned(Arc::clone(&learned));
            }
        }
        next
    }

    async fn changed(&mut self) {
        next_change(&mut self.catalogs).await;
    }
}

impl LearnedModels {
    pub(crate) fn new(parts: &JobParts) -> Self {
        let coordinator = &parts.coordinator;
        Self {
            node: Arc::clone(&parts.node),
            sums: coordinator.value(Topic::LearnedModels, LEARNED_SHARED_EVERY),
            catalogs: parts.node.hosted().watch_catalog(),
            leaders: parts.partitions.watch_leaders(),
            offered: None,
            learned: Arc::default(),
        }
    }
}
