//! Performs the TLS handshake on incoming connections.

use std::io;
use std::sync::Arc;

use tokio::net::TcpStream;
use tokio::time::timeout;
use tokio_rustls::TlsAcceptor;

use crate::NetStream;
use crate::limits::HANDSHAKE_MAX;
use crate::node_tls::{NodeTls, TlsMode};
use crate::plain_text;

/// The first byte of a TLS connection. Neither HTTP/1 nor HTTP/2 starts with it.
const HANDSHAKE: u8 = 0x16;

/// A listening port of a node.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Port {
    /// For other nodes, which must present a client certificate.
    Peers,
    /// The API.
    Api,
    /// Health, metrics and the console.
    Http,
}

/// Accepts the connections of one port, with or without TLS.
#[derive(Debug, Clone, Default)]
pub struct Acceptor {
    tls: Option<(Arc<NodeTls>, Port)>,
}

impl Acceptor {
    pub(crate) const fn new(tls: Arc<NodeTls>, port: Port) -> Self {
        Self {
            tls: Some((tls, port)),
        }
    }

    /// Whether [`Self::accept`] returns without waiting for data from the client.
    #[must_use]
    pub const fn is_immediate(&self) -> bool {
        self.tls.is_none()
    }

    /// Performs the TLS handshake, if TLS is configured.
    ///
    /// # Errors
    /// If the client does not use required TLS, lacks a required node certificate, or times out.
    ///
    /// # Cancel safety
    /// Dropping the future closes the connection.
    pub async fn accept(&self, mut stream: TcpStream) -> io::Result<NetStream> {
        let Some((tls, port)) = &self.tls else {
            return Ok(NetStream::Plain(stream));
        };
        let handshake = async {
            let mut first = [0];
            if stream.peek(&mut first).await? == 0 {
                return Err(io::ErrorKind::UnexpectedEof.into());
            }
            if first[0] != HANDSHAKE {
                if tls.mode() == TlsMode::Allow {
                    return Ok(NetStream::Plain(stream));
                }
                // The connection is rejected even if the client does not read the response.
                drop(plain_text::reject(&mut stream, first[0]).await);
                return Err(io::Error::other("it does not use TLS"));
            }
            let acceptor = TlsAcceptor::from(tls.server_config(*port));
            let stream = acceptor.accept(stream).await?;
            if *port == Port::Peers {
                let chain = stream.get_ref().1.peer_certificates();
                let leaf = chain.and_then(<[_]>::first);
                if !leaf.is_some_and(|certificate| tls.is_node(certificate)) {
                    return Err(io::Error::other(
                        "its certificate lacks the node name (tls.node-name)",
                    ));
                }
            }
            Ok(NetStream::Tls(Box::new(stream.into())))
        };
        let timed_out = || io::Error::new(io::ErrorKind::TimedOut, "the TLS handshake timed out");
        timeout(HANDSHAKE_MAX, handshake)
            .await
            .unwrap_or_else(|_| Err(timed_out()))
    }
}
