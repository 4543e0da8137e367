//! Catches a mistyped workspace in the form of a key. The API accepts any name, because a workspace
//! starts to exist with its first use.

use std::collections::BTreeSet;

use journey_client::{Pages, wire};
use journey_types::WorkspaceId;
use maud::{Html, html};

use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::limits::LISTED_AT_ONCE;
use crate::shell::visit::Sent;

const FIELD: &str = "new_workspace";

/// The checkbox that turns [`check`] off.
pub(crate) fn checkbox() -> Html {
    html! { label { input type="checkbox" name=(FIELD) value="true"; " Allow a new workspace" } }
}

/// Rejects a workspace that no customer, document or key uses yet.
pub(crate) async fn check(app: &App, sent: &Sent, names: &[String]) -> Result<(), Fault> {
    let default = WorkspaceId::default_workspace();
    let is_other = |name: &&String| !name.is_empty() && name.as_str() != default.as_str();
    let mut unknown = BTreeSet::from_iter(names.iter().filter(is_other));
    if unknown.is_empty() || sent.field(FIELD) == "true" {
        return Ok(());
    }
    let client = &app.client;
    let request = wire::ListWorkspacesRequest {
        page_size: LISTED_AT_ONCE,
        ..Default::default()
    };
    let listed = Pages::new(request, |it| client.list_workspaces(it));
    let workspaces = listed.all().await?.workspaces;
    let keys = client.list_write_keys(Default::default()).await?.keys;
    let tokens = client.list_tokens(Default::default()).await?.tokens;
    let catalog = app.published.compiled(client).await?.catalog;
    let owners = catalog.owners.workspaces();
    unknown.retain(|name| {
        !(workspaces.iter().any(|it| it.name == **name)
            || keys.iter().any(|it| it.workspace == **name)
            || tokens.iter().any(|it| it.workspaces.contains(name))
            || owners.iter().any(|it| it.as_str() == name.as_str()))
    });
    unknown.first().map_or(Ok(()), |name| {
        Err(Fault::bad_request(format!(
            "There is no workspace “{name}”. Correct the name, or select “Allow a new workspace”."
        )))
    })
}
