//! What a port does with a new connection before anybody reads it.

use std::io;
use std::sync::Arc;

use tokio::net::TcpStream;
use tokio::time::timeout;
use tokio_rustls::TlsAcceptor;

use crate::NetStream;
use crate::limits::HANDSHAKE_MAX;
use crate::node_tls::{NodeTls, TlsMode};
use crate::plain_text;

/// The first byte of a TLS connection; neither HTTP begins with it.
const HANDSHAKE: u8 = 0x16;

/// Which of a node's ports.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Port {
    /// For other nodes, which have to show their certificate.
    Peers,
    /// The API.
    Api,
    /// Health, metrics and the console.
    Http,
}

/// Takes connections of one port, with TLS or without.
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

    /// Whether a connection is there without a word of its client.
    #[must_use]
    pub const fn is_immediate(&self) -> bool {
        self.tls.is_none()
    }

    /// Shakes hands, where there is TLS.
    ///
    /// # Errors
    /// When the client speaks no TLS and has to, shows no certificate of a node and has to, or takes
    /// too long.
    ///
    /// # Cancel safety
    /// Dropping it closes the connection.
    pub async fn accept(&self, mut stream: TcpStream) -> io::Result<NetStream> {
        let Some((tls, port)) = &self.tls else {
            return Ok(NetStream::Plain(stream));
        };
        let shaken = async {
            let mut first = [0];
            if stream.peek(&mut first).await? == 0 {
                return Err(io::ErrorKind::UnexpectedEof.into());
            }
            if first[0] != HANDSHAKE {
                if tls.mode() == TlsMode::Allow {
                    return Ok(NetStream::Plain(stream));
                }
                // Whether it stays to read that changes nothing.
                drop(plain_text::refuse(&mut stream, first[0]).await);
                return Err(io::Error::other("it does not use TLS"));
            }
            let acceptor = TlsAcceptor::from(tls.server_config(*port));
            let stream = acceptor.accept(stream).await?;
            if *port == Port::Peers {
                let shown = stream.get_ref().1.peer_certificates();
                let shown = shown.and_then(<[_]>::first);
                if !shown.is_some_and(|certificate| tls.is_node(certificate)) {
                    return Err(io::Error::other(
                        "its certificate lacks the node name (tls.node-name)",
                    ));
                }
            }
            Ok(NetStream::Tls(Box::new(stream.into())))
        };
        let late = || io::Error::new(io::ErrorKind::TimedOut, "the TLS handshake timed out");
        timeout(HANDSHAKE_MAX, shaken)
            .await
            .unwrap_or_else(|_| Err(late()))
    }
}
