//! The page behind a restricted link, which is not signed with the current link key.
//!
//! Such a link may be forged, so it can only unsubscribe. Its page shows nothing of the customer, not
//! even the locale or the workspace, and contains no newly signed link.

use axum::body::Body;
use axum::http::Method;
use axum::http::request::Parts;
use axum::response::Response;
use journey_node::outgoing::LinkScope;
use journey_types::{Link, LinkKind};

use super::ConsentLink;
use super::choices::{Action, UNSUBSCRIBE_ALL};
use super::page::Page;
use crate::backend::Backend;
use crate::error::HttpError;

/// Returns `None` for an invalid link, and `Ok(None)` for a link that is no longer active.
pub(super) async fn serve(
    backend: &Backend,
    link: Link,
    request: &Parts,
    body: &mut Body,
) -> Option<Result<Option<Response>, HttpError>> {
    if matches!(link.kind, LinkKind::Confirm | LinkKind::Browser) {
        return Some(Ok(None));
    }
    Some(unsubscribe(backend, ConsentLink::of(link)?, request, body).await)
}

async fn unsubscribe(
    backend: &Backend,
    mut link: ConsentLink,
    request: &Parts,
    body: &mut Body,
) -> Result<Option<Response>, HttpError> {
    let mut is_done = false;
    if request.method == Method::POST {
        let (form, reservation) = backend.public_bodies.read(&request.headers, body).await?;
        if let Some(action) = opt_out_action(link.action, &form) {
            link.action = action;
            let posted = Some((form, reservation));
            // The page of an unrestricted link is discarded, because it shows the customer's consent.
            if link.apply(backend, request, posted).await?.is_none() {
                return Ok(None);
            }
            is_done = true;
        }
    }
    let catalog = backend.node.catalog();
    // Where workspaces have their own documents, the shared brand may not be the sender's.
    let is_shared = catalog.by_workspace.is_empty();
    let page = Page::new(
        &backend.node,
        is_shared.then_some(&*catalog),
        None,
        &request.headers,
    );
    let scope = LinkScope {
        channel: catalog.policies.resolve(&link.scope.channel).main(),
        purposes: link.scope.purposes,
    };
    Ok(Some(page.unsubscribe(&scope, is_done, "")))
}

/// The action for a posted form. It never opts in. `None` for the choices of a preference center
/// that was opened before the link became restricted: they do not ask to unsubscribe.
fn opt_out_action(action: Action, form: &[u8]) -> Option<Action> {
    if action == Action::Unsubscribe || form.is_empty() {
        return Some(Action::Unsubscribe);
    }
    // With this field, the preference center ignores all others.
    let is_for_all = form_urlencoded::parse(form).any(|(name, _)| name == UNSUBSCRIBE_ALL);
    is_for_all.then_some(Action::Preferences)
}
