//! Enforces the quotas of workspaces on their usage in the whole cluster.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use journey_node::coordinator::SharedValue;
use journey_node::job::{Job, JobSpec, Next};
use journey_node::limits::PAGE_SIZE_MAX;
use journey_node::node::Node;
use journey_node::quotas::Quota;
use journey_node::router::scope::RequestScope;
use journey_node::workspaces;
use journey_partition::{Usage, Usages};
use journey_proto::internal::Topic;
use journey_proto::v1 as wire;
use journey_types::WorkspaceId;
use tokio_util::sync::CancellationToken;
use tonic::Status;

use crate::limits::QUOTA_CHECK_INTERVAL;
use crate::parts::JobParts;

/// Enforces quotas on the usage of the whole cluster. Passes the workspaces that have reached a
/// quota to this node's partitions.
#[derive(Clone)]
pub(crate) struct QuotaCheck {
    node: Arc<Node>,
    usage: SharedValue,
    /// The quotas at the last step.
    quotas: Arc<BTreeMap<WorkspaceId, Quota>>,
    /// Whether the partitions may know of a full workspace.
    was_full: bool,
}

impl Job for QuotaCheck {
    fn spec(&self) -> JobSpec {
        JobSpec::new("quotas")
    }

    async fn step(&mut self, _: &CancellationToken) -> Next {
        let node = &*self.node;
        self.quotas = node.quotas().all();
        let limited = self.quotas.iter().filter(|(_, it)| it.limits_usage());
        let names: Vec<String> = limited.map(|(name, _)| name.to_string()).collect();
        let next = if names.is_empty() {
            node.quotas().note_taken(Usages::new());
            self.usage.clear();
            Next::OnChange
        } else {
            let compute = Box::pin(sum_usage(node, names));
            let (usage, next) = tokio::select! {
                biased;
                result = self.usage.next_or_last(compute) => result,
                () = node.quotas().changed(&self.quotas) => return Next::After(Duration::ZERO),
            };
            if let Some(usage) = usage {
                note_usage(node, &usage);
            }
            next
        };
        let full = node.quotas().full();
        // A full workspace is repeated, because a partition that restarts forgets it.
        if std::mem::replace(&mut self.was_full, !full.is_empty()) || !full.is_empty() {
            for handle in node.partitions().values() {
                handle.refuse_new_customers(Arc::clone(&full));
            }
        }
        next
    }

    async fn changed(&mut self) {
        self.node.quotas().changed(&self.quotas).await;
    }
}

impl QuotaCheck {
    pub(crate) fn new(parts: &JobParts) -> Self {
        Self {
            node: Arc::clone(&parts.node),
            usage: parts.coordinator.value(Topic::Usage, QUOTA_CHECK_INTERVAL),
            quotas: Arc::default(),
            was_full: true,
        }
    }
}

/// Sums the usage of these workspaces over all partitions.
async fn sum_usage(
    node: &Node,
    names: Vec<String>,
) -> Result<wire::ListWorkspacesResponse, Status> {
    let mut all = wire::ListWorkspacesResponse::default();
    let mut request = wire::ListWorkspacesRequest {
        page_size: u32::try_from(PAGE_SIZE_MAX).unwrap_or(u32::MAX),
        names,
        ..Default::default()
    };
    loop {
        let page = workspaces::list(node, &RequestScope::default(), &request).await?;
        all.workspaces.extend(page.workspaces);
        all.partitions_counting = all.partitions_counting.max(page.partitions_counting);
        if page.next_page_token.is_empty() {
            return Ok(all);
        }
        request.page_token = page.next_page_token;
    }
}

fn note_usage(node: &Node, listed: &wire::ListWorkspacesResponse) {
    let taken = listed.workspaces.iter().filter_map(|it| {
        let workspace = WorkspaceId::new(&it.name).ok()?;
        // While a partition is being counted, the sum is too low, so the usage does not decrease.
        let before = node.quotas().taken(&workspace);
        let minimum = before.filter(|_| listed.partitions_counting > 0);
        let minimum = minimum.unwrap_or_default();
        let usage = Usage {
            n_customers: it.customers.max(minimum.n_customers),
            size_bytes: it.size_bytes.max(minimum.size_bytes),
        };
        Some((workspace, usage))
    });
    node.quotas().note_taken(taken.collect());
}
