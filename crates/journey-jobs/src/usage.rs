//! Counts in the background what customers take, and adds it up for workspaces that have a quota.

use std::sync::Arc;
use std::time::Duration;

use journey_node::job::{Job, JobSpec, Next};
use journey_node::limits::PAGE_SIZE_MAX;
use journey_node::node::Node;
use journey_node::quotas::Quota;
use journey_node::router::scope::RequestScope;
use journey_node::work_budget::WorkKind;
use journey_node::workspaces;
use journey_partition::{Usage, Usages};
use journey_proto::v1 as wire;
use journey_types::WorkspaceId;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;
use tonic::Status;

use crate::limits::{CUSTOMERS_COUNTED_AT_ONCE, QUOTA_CHECK_INTERVAL, UNBOUNDED_COUNT_INTERVAL};

/// Counts the customers of the partitions that this node leads, and enforces quotas.
#[derive(Clone)]
pub(crate) struct UsageCount {
    node: Arc<Node>,
    counted_at: Option<Instant>,
    checked_at: Option<Instant>,
}

impl Job for UsageCount {
    fn spec(&self) -> JobSpec {
        JobSpec::new("usage")
    }

    async fn step(&mut self, _: &CancellationToken) -> Next {
        let node = &*self.node;
        // Sizes change slowly, so only a quota needs a continuous count.
        let is_due = !node.quotas().all().is_empty()
            || leads_uncounted(node)
            || self
                .counted_at
                .is_none_or(|at| at.elapsed() >= UNBOUNDED_COUNT_INTERVAL);
        let has_more = is_due && count_on(node).await;
        if is_due && !has_more {
            self.counted_at = Some(Instant::now());
        }
        if self
            .checked_at
            .is_none_or(|at| at.elapsed() >= QUOTA_CHECK_INTERVAL)
        {
            // While a partition has no leader, the previous result stays in effect.
            if let Err(error) = look_at_limited(node).await {
                tracing::debug!(%error, "failed to check quotas");
            }
            let full = node.quotas().full();
            for handle in node.partitions().values().filter(|it| it.leads()) {
                handle.refuse_new_customers(Arc::clone(&full));
            }
            self.checked_at = Some(Instant::now());
        }
        Next::After(if has_more {
            Duration::ZERO
        } else {
            QUOTA_CHECK_INTERVAL
        })
    }
}

impl UsageCount {
    pub(crate) const fn new(node: Arc<Node>) -> Self {
        Self {
            node,
            counted_at: None,
            checked_at: None,
        }
    }
}

/// Whether this node has begun to lead a partition of whose customers it knows nothing yet.
fn leads_uncounted(node: &Node) -> bool {
    let partitions = node.partitions();
    let mut led = partitions.values().filter(|it| it.leads());
    led.any(|it| !it.is_counted())
}

/// Counts the next customers of each partition. Returns whether any are left.
async fn count_on(node: &Node) -> bool {
    let mut has_more = false;
    for handle in node.partitions().values().filter(|it| it.leads()) {
        let kind = if handle.is_counted() {
            WorkKind::Recount
        } else {
            WorkKind::Maintenance
        };
        let work = node.work_budget().begin(kind);
        match handle.measure_on(CUSTOMERS_COUNTED_AT_ONCE) {
            Ok(more) => has_more |= more,
            // Requests to the partition report the error.
            Err(error) => tracing::debug!(%error, "failed to count the customers of a partition"),
        }
        work.rest().await;
    }
    has_more
}

/// Adds up what workspaces with a quota take in the whole cluster.
async fn look_at_limited(node: &Node) -> Result<(), Status> {
    let quotas = node.quotas().all();
    let is_limited = |quota: &Quota| quota.customers.is_some() || quota.size_bytes.is_some();
    let limited = quotas.iter().filter(|(_, quota)| is_limited(quota));
    let names: Vec<String> = limited
        .map(|(workspace, _)| workspace.to_string())
        .collect();
    let mut taken = Usages::new();
    let mut page_token = String::new();
    while !names.is_empty() {
        let request = wire::ListWorkspacesRequest {
            page_size: u32::try_from(PAGE_SIZE_MAX).unwrap_or(u32::MAX),
            page_token,
            names: names.clone(),
        };
        let page = workspaces::list(node, &RequestScope::default(), &request).await?;
        for listed in &page.workspaces {
            let Ok(workspace) = WorkspaceId::new(&listed.name) else {
                continue;
            };
            let mut usage = Usage {
                n_customers: listed.customers,
                size_bytes: listed.size_bytes,
            };
            // Until everybody is counted nobody takes less than before.
            let before = node.quotas().taken(&workspace);
            if let Some(before) = before.filter(|_| page.partitions_counting > 0) {
                usage.n_customers = usage.n_customers.max(before.n_customers);
                usage.size_bytes = usage.size_bytes.max(before.size_bytes);
            }
            taken.insert(workspace, usage);
        }
        page_token = page.next_page_token;
        if page_token.is_empty() {
            break;
        }
    }
    node.quotas().note_taken(taken);
    Ok(())
}
