//! The IP address of a call's client.

use std::net::IpAddr;

use journey_node::node::Node;
use tonic::Request;
use tonic::codegen::http::HeaderMap;

use crate::connections::CallConnection;

/// The extension that names the client of a call that has not arrived on the gRPC port.
#[derive(Debug, Clone, Copy)]
pub struct ClientAddress(pub Option<IpAddr>);

pub(super) fn client_of<M>(node: &Node, request: &Request<M>) -> Option<IpAddr> {
    if let Some(ClientAddress(address)) = request.extensions().get::<ClientAddress>() {
        return *address;
    }
    let connection = request.extensions().get::<CallConnection>()?;
    let headers: &HeaderMap = request.metadata().as_ref();
    let (proxies, peer) = (node.access().trusted_proxies(), connection.peer?);
    // The node's own console is a proxy for its browsers, whatever is configured.
    Some(if connection.is_same_machine {
        proxies.client_behind(peer, headers)
    } else {
        proxies.client_address(peer, headers)
    })
}
