//! The peer of an HTTP request, and the client behind it.

use std::net::IpAddr;

use axum::extract::ConnectInfo;
use axum::http::request::Parts;
use journey_transport::TrustedProxies;

/// The address of the connection's other end, unless it has already disconnected.
pub(crate) fn peer_of(request: &Parts) -> Option<IpAddr> {
    request.extensions.get::<ConnectInfo<Option<IpAddr>>>()?.0
}

/// The address of the client, which differs from the peer behind a trusted proxy.
pub(crate) fn client_address(proxies: &TrustedProxies, request: &Parts) -> Option<IpAddr> {
    Some(proxies.client_address(peer_of(request)?, &request.headers))
}
