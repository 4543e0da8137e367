//! Connections between nodes and with their clients: plain or with TLS, whose certificates are
//! renewed while the node runs, and the token that a caller shows.
//!
//! Never decides what a caller may do; whoever has a certificate of the cluster's authority is a
//! node of it.
//!
//! ```text
//!   files ─► NodeTls ─┬─► Acceptor ── TCP ──► NetStream       (what a port takes)
//!     ▲ reload        └─► Dialer ── Endpoint ─► CallChannel   (what a node or client opens)
//! ```
//!
//! Start at [`NodeTls::load`] and [`Dialer`]; [`Authority`] makes certificates.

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
mod stream;

pub use acceptor::{Acceptor, Port};
pub use authority::{Authority, IssuedCertificate};
pub use call_channel::CallChannel;
pub use dialer::{Dialer, client_tls};
pub use error::TlsError;
pub use fetch::fetch;
pub use node_tls::{NodeTls, TlsFiles, TlsMode};
pub use provider::crypto_provider;
pub use stream::NetStream;
