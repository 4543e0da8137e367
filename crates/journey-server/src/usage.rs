//! Counts in the background what customers take, and adds it up for workspaces that have a quota.

use std::sync::Arc;
use std::time::Duration;

use journey_node::limits::PAGE_SIZE_MAX;
use journey_node::node::Node;
use journey_node::quotas::Quota;
use journey_node::router::scope::RequestScope;
use journey_partition::{Usage, Usages};
use journey_proto::v1 as wire;
use journey_types::WorkspaceId;
use tokio::time::{Instant, sleep};
use tonic::Status;

use crate::limits::{
    CUSTOMERS_COUNTED_AT_ONCE, QUOTA_LOOK_INTERVAL, REST_PER_FIRST_COUNT, REST_PER_LATER_COUNT,
    UNBOUNDED_COUNT_INTERVAL,
};
use journey_node::workspaces;

/// Counts on in the partitions that this node leads, and tells them who has reached a quota. Ends with
/// the node's services.
pub async fn follow_usage(node: Arc<Node>) {
    let mut looked_at: Option<Instant> = None;
    let mut counted_at: Option<Instant> = None;
    loop {
        // Sizes change slowly: once known, nobody waits for them where they are not bounded.
        let is_bounded = !node.quotas().all().is_empty();
        let is_due = is_bounded
            || leads_uncounted(&node)
            || counted_at.is_none_or(|at| at.elapsed() >= UNBOUNDED_COUNT_INTERVAL);
        let rest = match is_due {
            true => count_on(&node).await,
            false => None,
        };
        if is_due && rest.is_none() {
            counted_at = Some(Instant::now());
        }
        if looked_at.is_none_or(|at| at.elapsed() >= QUOTA_LOOK_INTERVAL) {
            // While some partition has no leader, what was found before holds.
            if let Err(error) = look_at_limited(&node).await {
                tracing::debug!(%error, "failed to check quotas");
            }
            let full = node.quotas().full();
            for handle in node.partitions().values().filter(|it| it.leads()) {
                handle.refuse_new_customers(Arc::clone(&full));
            }
            looked_at = Some(Instant::now());
        }
        tokio::select! {
            biased;
            () = node.stopping().cancelled() => return,
            () = sleep(rest.unwrap_or(QUOTA_LOOK_INTERVAL)) => {}
        }
    }
}

/// Whether this node has begun to lead a partition of whose customers it knows nothing yet.
fn leads_uncounted(node: &Node) -> bool {
    let partitions = node.partitions();
    let mut led = partitions.values().filter(|it| it.leads());
    led.any(|it| !it.is_counted())
}

/// Looks at the next customers of each partition; answers how long to rest then, `None` where all were
/// looked at.
async fn count_on(node: &Node) -> Option<Duration> {
    let mut rest: Option<Duration> = None;
    for handle in node.partitions().values().filter(|it| it.leads()) {
        let rest_per_count = match handle.is_counted() {
            false => REST_PER_FIRST_COUNT,
            true => REST_PER_LATER_COUNT,
        };
        let began = Instant::now();
        match handle.measure_on(CUSTOMERS_COUNTED_AT_ONCE) {
            Ok(true) => *rest.get_or_insert_default() += began.elapsed() * rest_per_count,
            Ok(false) => {}
            // Whoever needs the partition tells of it.
            Err(error) => tracing::debug!(%error, "failed to count the customers of a partition"),
        }
        tokio::task::yield_now().await;
    }
    rest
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
