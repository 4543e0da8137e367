//! Connects for hyper.

use std::future::Future;
use std::pin::Pin;
use std::task::{Context, Poll};

use http::Uri;
use hyper_util::rt::TokioIo;
use journey_transport::Proxy;
use tower_service::Service;

use crate::check::StageFailure;
use crate::connection::OpenConnection;
use crate::dialer::{ConnectFault, Dialer};

/// Connects for one HTTP client.
#[derive(Debug, Clone)]
pub(crate) struct GuardedConnector {
    dialer: Dialer,
    proxy: Proxy,
}

impl GuardedConnector {
    pub(crate) const fn new(dialer: Dialer, proxy: Proxy) -> Self {
        Self { dialer, proxy }
    }

    /// Opens a connection and closes it again.
    pub(crate) async fn check(&self, uri: &Uri) -> Result<(), StageFailure> {
        let connected = self.clone().connect(uri.clone()).await;
        connected
            .map(drop)
            .map_err(|fault| StageFailure::of_connection(&fault))
    }

    async fn connect(self, uri: Uri) -> Result<OpenConnection, ConnectFault> {
        let is_tls = uri.scheme_str() == Some("https");
        let host = host_of(&uri);
        let port = uri.port_u16().unwrap_or(if is_tls { 443 } else { 80 });
        let stream = if is_tls && self.proxy.applies_to(host, port) {
            self.dialer.tunnel(&self.proxy, host, port).await?
        } else {
            self.dialer.connect(host, port).await?
        };
        if is_tls {
            self.dialer.secure(host, stream).await
        } else {
            Ok(OpenConnection::Plain(stream))
        }
    }
}

/// The host without the brackets of an IPv6 address.
pub(crate) fn host_of(uri: &Uri) -> &str {
    let host = uri.host().unwrap_or_default();
    host.strip_prefix('[')
        .and_then(|host| host.strip_suffix(']'))
        .unwrap_or(host)
}

impl Service<Uri> for GuardedConnector {
    type Response = TokioIo<OpenConnection>;
    type Error = ConnectFault;
    type Future = Pin<Box<dyn Future<Output = Result<Self::Response, ConnectFault>> + Send>>;

    fn poll_ready(&mut self, _context: &mut Context<'_>) -> Poll<Result<(), ConnectFault>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, uri: Uri) -> Self::Future {
        let connector = self.clone();
        Box::pin(async move { connector.connect(uri).await.map(TokioIo::new) })
    }
}
