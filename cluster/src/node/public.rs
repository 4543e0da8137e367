//! Starts the tracking API on the public listener, and on the console's port of a development node.

use std::net::{SocketAddr, TcpListener};

use journey_http::{HttpOptions, HttpServer, JsonAccess};
use journey_node::access::AccessMode;
use journey_node::node_error::NodeError;
use journey_transport::{Acceptor, Port};

use super::security::Security;
use crate::config::{Config, webhook_endpoints};
use crate::files::Ports;

/// The acceptor of the public listener; `None` if the listener is off.
pub(super) fn acceptor(config: &Config, security: &Security) -> Option<Acceptor> {
    config.public.listen.address()?;
    let tls = security.public_tls.as_ref();
    Some(tls.map_or_else(Acceptor::default, |tls| tls.acceptor(Port::Http)))
}

/// Starts the server, and returns it with the address of the public listener.
pub(super) fn start(
    config: &Config,
    security: &Security,
    ports: &Ports,
) -> Result<(HttpServer, Option<SocketAddr>), NodeError> {
    let bound = config.public.listen.address().map(bind).transpose()?;
    let (listener, address) = bound.unzip();
    let console = config.http_listen.address();
    let is_local = console.is_some_and(|address| address.ip().is_loopback());
    let options = HttpOptions {
        url: config.public.parsed_url(),
        has_tls: security.public_tls.is_some(),
        allows_erasure: config.public.allow_erasure,
        webhooks: webhook_endpoints(&config.inbound_webhooks)
            .map_err(|problems| NodeError::Config(problems.join("; ").into()))?,
        is_console_open: security.access.mode == AccessMode::Open && is_local,
        json_access: match security.access.mode {
            AccessMode::Require => JsonAccess::Tokens,
            AccessMode::Open | AccessMode::Allow if is_local => JsonAccess::Local,
            AccessMode::Open | AccessMode::Allow => JsonAccess::Off,
        },
    };
    let server = HttpServer::start(listener.zip(ports.public.clone()), options)
        .map_err(|error| NodeError::Task(format!("the tracking API: {error}")))?;
    Ok((server, address))
}

fn bind(address: SocketAddr) -> Result<(TcpListener, SocketAddr), NodeError> {
    let bind = || {
        let listener = TcpListener::bind(address)?;
        listener.set_nonblocking(true)?;
        let bound = listener.local_addr()?;
        Ok((listener, bound))
    };
    bind().map_err(|reason| NodeError::BindPublic { address, reason })
}
