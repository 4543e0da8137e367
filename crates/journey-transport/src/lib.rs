//! Connections between nodes and from clients: plaintext or TLS, with certificate hot reload and
//! the caller's token.
//!
//! This crate never authorizes a call. Any peer with a certificate from the cluster's certificate
//! authority is considered a node of the cluster.
//!
//! ```text
//!   files ─► NodeTls ─┬─► Acceptor ── TCP ──► NetStream       (incoming connections)
//!     ▲ reload        └─► Dialer ── Endpoint ─► CallChannel   (outgoing connections)
//! ```
//!
//! Entry points: [`NodeTls::load`] and [`Dialer`]. [`Authority`] issues certificates. [`Proxy`]
//! tunnels connections to external services.

mod acceptor;
mod authority;
mod call_channel;
mod dialer;
mod error;
mod fetch;
mod limits;
mod node_tls;
mod pem;
mod plain_text;
mod provider;
mod proxy;
mod stream;
mod trust;

pub use acceptor::{Acceptor, Port};
pub use authority::{Authority, IssuedCertificate};
pub use call_channel::{CLUSTER_HEADER, CallChannel};
pub use dialer::{Dialer, Network, client_tls};
pub use error::TlsError;
pub use fetch::fetch;
pub use node_tls::{NodeTls, TlsFiles, TlsMode};
pub use provider::crypto_provider;
pub use proxy::Proxy;
pub use stream::NetStream;
pub use trust::trusting;
