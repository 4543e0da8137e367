//! Reports the sign-ins without a password to the node, which audits them.

use std::net::IpAddr;

use journey_client::wire::{self, SignInMethod};

use crate::shell::callers::Pages;

/// Reports a sign-in with the token of its session, or a failed one without a token.
pub(super) async fn report(
    pages: &Pages,
    method: SignInMethod,
    client: Option<IpAddr>,
    token: Option<&str>,
) {
    let api = token.and_then(|token| pages.client_of(token).ok());
    let api = api.as_ref().unwrap_or_else(|| pages.client());
    let request = wire::SignInRequest {
        method: method.into(),
        ..Default::default()
    };
    // An operator must also be able to sign in while the cluster is down.
    drop(api.sign_in_for(client, request).await);
}
