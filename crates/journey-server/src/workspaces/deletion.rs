//! `DeleteWorkspace` and `GetWorkspaceDeletion`. The job `workspace-deletion` does the work.

use journey_node::catalogs;
use journey_node::error::ServerError;
use journey_node::node::Node;
use journey_node::workspaces::deletion;
use journey_proto::v1 as wire;
use journey_types::WorkspaceId;

/// Returns once every partition rejects input for the workspace.
pub(super) async fn start(node: &Node, name: &str) -> Result<wire::WorkspaceDeletion, ServerError> {
    let workspace = workspace_of(name)?;
    node.metadata().latest().await?;
    deletion::start(node, &workspace).await?;
    catalogs::adopt(node, node.metadata().current().revision()).await?;
    progress(node, name).await
}

/// Reports a deletion as finished only when every partition accepts input again.
pub(super) async fn progress(
    node: &Node,
    name: &str,
) -> Result<wire::WorkspaceDeletion, ServerError> {
    let workspace = workspace_of(name)?;
    node.metadata().latest().await?;
    let (metadata, catalog) = catalogs::current(node).await?;
    let found = catalog.deletions.get(&workspace);
    let found = found.ok_or_else(|| ServerError::NotFound {
        kind: "deletion of workspace",
        name: name.to_owned(),
        hint: "`journeyctl workspace delete` starts one",
    })?;
    if !found.is_running() {
        catalogs::adopt(node, metadata.revision()).await?;
    }
    Ok(deletion::to_wire(node, found))
}

fn workspace_of(name: &str) -> Result<WorkspaceId, ServerError> {
    let workspace = WorkspaceId::new(name)
        .map_err(|error| ServerError::invalid("workspace", error.to_string()))?;
    if workspace.is_reserved() {
        Err(ServerError::invalid(
            "workspace",
            "is reserved for addresses",
        ))
    } else {
        Ok(workspace)
    }
}
