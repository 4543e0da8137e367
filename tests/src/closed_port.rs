//! A port that rejects connections, for tests of an unreachable server.

use std::net::{Ipv4Addr, SocketAddr};

use anyhow::Context as _;
use tokio::net::TcpSocket;

/// A loopback port that is bound but does not listen. Connections fail with "Connection refused",
/// and no other process can take the port until this value is dropped.
#[derive(Debug)]
pub struct ClosedPort {
    /// The standard library cannot bind without listening. This type needs no Tokio runtime.
    _socket: TcpSocket,
    address: String,
}

impl ClosedPort {
    /// Binds a port that the operating system chooses.
    ///
    /// # Errors
    /// When no port can be bound.
    pub fn bind() -> anyhow::Result<Self> {
        let socket = TcpSocket::new_v4().context("creating a socket")?;
        let any_port = SocketAddr::from((Ipv4Addr::LOCALHOST, 0));
        socket.bind(any_port).context("binding a closed port")?;
        let address = socket.local_addr()?.to_string();
        Ok(Self {
            _socket: socket,
            address,
        })
    }

    /// Returns the address as `127.0.0.1:PORT`.
    #[must_use]
    pub fn address(&self) -> &str {
        &self.address
    }
}
