//! The unsubscribe page for a recipient who is not the message's customer, such as an invitee. It
//! opts out the address, and neither shows nor changes the customer's consent.

use std::sync::Arc;

use axum::http::Method;
use axum::http::request::Parts;
use axum::response::Response;
use journey_customer::kernel::RelayBody;
use journey_customer::messaging::{AddressChange, AddressRequest, ConsentScope};
use journey_node::outgoing::LinkScope;
use journey_types::MessageToken;

use super::page::Page;
use crate::backend::Backend;
use crate::error::HttpError;
use crate::message;

/// Returns `None` if the address is unknown. The link outlasts the erasure of the customer.
pub(super) async fn serve(
    backend: &Backend,
    request: &Parts,
    token: &str,
    scope: &LinkScope,
) -> Result<Option<Response>, HttpError> {
    let token = MessageToken::decode(backend.node.cluster_key(), token);
    let Some(id) = token.and_then(|it| it.lookup.address()) else {
        return Ok(None);
    };
    let node = Arc::clone(&backend.node);
    let read = async move { node.identifier(&id.record_key()).await };
    let found = message::read(backend, Box::pin(read)).await?;
    let Some(record) = found.and_then(|it| it.state.addresses.record.clone()) else {
        return Ok(None);
    };
    let catalog = backend.node.catalog();
    let catalog = catalog.within(&record.workspace);
    let all = scope.purposes.is_empty().then_some(None);
    let purposes = scope.purposes.iter().cloned().map(Some).chain(all);
    let scopes = purposes.map(|purpose| ConsentScope {
        purpose,
        channel: Some(catalog.policies.resolve(&scope.channel).main()),
        is_implicit: false,
    });
    let scopes: Vec<_> = scopes.collect();
    let is_post = request.method == Method::POST;
    let opt_outs = &record.restrictions.opt_outs;
    let is_done = is_post || scopes.iter().all(|it| opt_outs.contains_key(it));
    if is_post {
        let node = Arc::clone(&backend.node);
        let opt_out = RelayBody::ToAddress(Box::new(AddressRequest {
            id,
            workspace: record.workspace.clone(),
            address: None,
            change: AddressChange::OptOut {
                scopes,
                at: node.now(),
                unless_shared: false,
            },
        }));
        let ask = async move { node.ask(&id.record_key(), opt_out).await };
        message::read(backend, Box::pin(ask)).await?;
    }
    let page = Page::new(&backend.node, Some(catalog), None, &request.headers);
    Ok(Some(page.unsubscribe(scope, is_done, "")))
}
