//! The usage of workspaces, summed over the cluster.

pub mod deletion;

use std::collections::BTreeMap;

use journey_partition::{Usage, Usages};
use journey_proto::v1 as wire;
use journey_proto::v1::workspace_service_client::WorkspaceServiceClient;
use journey_types::WorkspaceId;
use tonic::Status;

use crate::node::Node;
use crate::paging::{Page, page_size, token_parts, token_text};
use crate::quotas::Quota;
use crate::router::scope::RequestScope;

/// Returns one page of workspaces, with their usage summed over the partitions of the scope.
///
/// # Errors
/// When the page size or token is invalid, or a leader is unavailable.
pub async fn list(
    node: &Node,
    scope: &RequestScope,
    request: &wire::ListWorkspacesRequest,
) -> Result<wire::ListWorkspacesResponse, Status> {
    let scatter = node.scatter(scope).await?;
    let n_max = page_size(request.page_size)?;
    let after = token_parts(&request.page_token)?.map(|(_, last)| last);
    let is_meant = |workspace: &WorkspaceId| {
        let name = workspace.as_str();
        after.as_deref().is_none_or(|after| name > after)
            && (request.names.is_empty() || request.names.iter().any(|only| only == name))
            && scope.workspaces.admit(workspace).is_ok()
    };
    let quotas = node.quotas().all();
    let mut found: BTreeMap<String, Usage> = BTreeMap::new();
    let mut add = |name: &str, taken: Usage| {
        let usage = found.entry(name.to_owned()).or_default();
        usage.n_customers += taken.n_customers;
        usage.size_bytes += taken.size_bytes;
    };
    let catalog = node.catalog();
    let deleting = catalog.deletions.iter().filter(|(_, it)| it.is_running());
    let named = quotas
        .keys()
        .chain(deleting.map(|(workspace, _)| workspace));
    for workspace in named.filter(|it| is_meant(it)) {
        add(workspace.as_str(), Usage::default());
    }
    let counted: Vec<Option<Usages>> = scatter.here.iter().map(|it| it.usage()).collect();
    let n_counting = counted.iter().filter(|it| it.is_none()).count();
    let mut n_counting = u32::try_from(n_counting).unwrap_or(u32::MAX);
    for (workspace, taken) in counted.into_iter().flatten().flatten() {
        if is_meant(&workspace) {
            add(workspace.as_str(), taken);
        }
    }
    let call = |channel, request| async move {
        let mut service = WorkspaceServiceClient::new(channel);
        service.list_workspaces(request).await
    };
    let elsewhere: Vec<wire::ListWorkspacesResponse> = scatter.ask(node, request, call).await?;
    // Of what lies behind the end of another node's page nobody knows all yet.
    let mut known_to: Option<String> = None;
    for page in elsewhere {
        n_counting += page.partitions_counting;
        let last = page.workspaces.last().map(|last| last.name.clone());
        let end = last.filter(|_| !page.next_page_token.is_empty());
        known_to = known_to.into_iter().chain(end).min();
        for other in page.workspaces {
            let taken = Usage {
                n_customers: other.customers,
                size_bytes: other.size_bytes,
            };
            add(&other.name, taken);
        }
    }
    let mut page = Page::new(n_max);
    let is_whole = found.into_iter().all(|(name, taken)| {
        let is_known = known_to.as_ref().is_none_or(|end| name <= *end);
        is_known && page.push(workspace_to_wire(node, name, taken))
    });
    let last = page.last().filter(|_| !is_whole || known_to.is_some());
    Ok(wire::ListWorkspacesResponse {
        next_page_token: last.map_or_else(String::new, |last| token_text(0, &last.name)),
        workspaces: page.into_items(),
        partitions_counting: n_counting,
        partitions_missing: Vec::new(),
    })
}

fn workspace_to_wire(node: &Node, name: String, taken: Usage) -> wire::Workspace {
    let quota = node.quotas().all().get(name.as_str()).copied();
    let catalog = node.catalog();
    let running = catalog.deletions.get(name.as_str());
    let running = running.filter(|it| it.is_running());
    wire::Workspace {
        name,
        customers: taken.n_customers,
        size_bytes: taken.size_bytes,
        quota: Some(quota_to_wire(quota.unwrap_or_default())),
        deletion: running.map(|it| deletion::to_wire(node, it)),
    }
}

/// Converts a quota for the API.
pub const fn quota_to_wire(quota: Quota) -> wire::Quota {
    wire::Quota {
        customers: quota.customers,
        size_bytes: quota.size_bytes,
        events_per_second: quota.events_per_second,
    }
}
