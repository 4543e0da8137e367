//! Opens connections: resolves the name, checks every address, connects to exactly a checked one.

use std::io;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;

use journey_transport::Proxy;
use tokio::net::{TcpStream, lookup_host};
use tokio::time::timeout;
use tokio_rustls::TlsConnector;
use tokio_rustls::rustls::ClientConfig;
use tokio_rustls::rustls::pki_types::ServerName;

use crate::address::AddressGuard;
use crate::connection::OpenConnection;
use crate::limits::{ADDRESSES_TRIED_MAX, CONNECT_SPAN_MAX, PROXIED_LOOKUP_SPAN_MAX};

/// Why there is no connection.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ConnectFault {
    #[error("{host} does not resolve: {source}")]
    Resolve { host: String, source: io::Error },
    #[error("every address of {host} is refused: {reason}")]
    AddressRefused { host: String, reason: String },
    #[error("connecting to {address}: {source}")]
    Connect {
        address: SocketAddr,
        source: io::Error,
    },
    #[error("{0}")]
    Proxy(io::Error),
    #[error("TLS with {host}: {}", tls_reason(source))]
    Tls { host: String, source: io::Error },
}

/// Explains a certificate that is its own CA, which rustls reports only by an internal name.
fn tls_reason(error: &io::Error) -> String {
    let reason = error.to_string();
    if reason.contains("CaUsedAsEndEntity") {
        return "the server's certificate is self-signed; to trust it, set `ca-file` to it"
            .to_owned();
    }
    reason
}

/// Connects for one endpoint.
#[derive(Debug, Clone)]
pub(crate) struct Dialer {
    guard: AddressGuard,
    tls: Arc<ClientConfig>,
}

impl Dialer {
    pub(crate) const fn new(guard: AddressGuard, tls: Arc<ClientConfig>) -> Self {
        Self { guard, tls }
    }

    /// A connection to one of the host's addresses, as the guard allows.
    pub(crate) async fn connect(&self, host: &str, port: u16) -> Result<TcpStream, ConnectFault> {
        let addresses = self.checked_addresses(host, port).await?;
        connect_to_first(&addresses).await
    }

    /// Opens a tunnel through the proxy, which resolves the name itself and may pick any address.
    /// Therefore the guard must allow every address that the node can find. A name that does not
    /// resolve here is left to the proxy, because such networks often have no public DNS.
    pub(crate) async fn tunnel(
        &self,
        proxy: &Proxy,
        host: &str,
        port: u16,
    ) -> Result<TcpStream, ConnectFault> {
        if let Ok(Ok(mut found)) = timeout(PROXIED_LOOKUP_SPAN_MAX, lookup_host((host, port))).await
            && let Some(reason) = found.find_map(|address| self.guard.refusal(address.ip()))
        {
            let host = host.to_owned();
            return Err(ConnectFault::AddressRefused { host, reason });
        }
        proxy.connect(host, port).await.map_err(ConnectFault::Proxy)
    }

    /// Runs the TLS handshake and verifies the certificate for `host`.
    pub(crate) async fn secure(
        &self,
        host: &str,
        stream: TcpStream,
    ) -> Result<OpenConnection, ConnectFault> {
        let fault = |source| ConnectFault::Tls {
            host: host.to_owned(),
            source,
        };
        let name = ServerName::try_from(host.to_owned())
            .map_err(|error| fault(io::Error::new(io::ErrorKind::InvalidInput, error)))?;
        let stream = TlsConnector::from(Arc::clone(&self.tls))
            .connect(name, stream)
            .await
            .map_err(fault)?;
        Ok(OpenConnection::Tls(Box::new(stream)))
    }

    /// The host's addresses that may be connected to; at least one.
    async fn checked_addresses(
        &self,
        host: &str,
        port: u16,
    ) -> Result<Vec<SocketAddr>, ConnectFault> {
        let resolved: Vec<SocketAddr> = match host.parse::<IpAddr>() {
            Ok(address) => vec![SocketAddr::new(address, port)],
            Err(_) => lookup_host((host, port))
                .await
                .map_err(|source| ConnectFault::Resolve {
                    host: host.to_owned(),
                    source,
                })?
                .collect(),
        };
        let mut refusal = "it has none".to_owned();
        let mut allowed = Vec::new();
        for address in resolved {
            match self.guard.refusal(address.ip()) {
                None => allowed.push(address),
                Some(reason) => refusal = reason,
            }
        }
        if allowed.is_empty() {
            return Err(ConnectFault::AddressRefused {
                host: host.to_owned(),
                reason: refusal,
            });
        }
        allowed.truncate(ADDRESSES_TRIED_MAX);
        Ok(allowed)
    }
}

async fn connect_to_first(addresses: &[SocketAddr]) -> Result<TcpStream, ConnectFault> {
    let mut fault = None;
    for address in addresses {
        let connected = timeout(CONNECT_SPAN_MAX, TcpStream::connect(address)).await;
        let source = match connected {
            Ok(Ok(stream)) => {
                // Requests are written whole; waiting for more would only delay them.
                drop(stream.set_nodelay(true));
                return Ok(stream);
            }
            Ok(Err(source)) => source,
            Err(_) => io::Error::new(io::ErrorKind::TimedOut, "no answer"),
        };
        fault = Some(ConnectFault::Connect {
            address: *address,
            source,
        });
    }
    Err(fault.expect("the caller passes at least one address"))
}
