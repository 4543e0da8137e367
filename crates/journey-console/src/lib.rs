//! The web console: the information that `journeyctl` provides, as pages for marketers and
//! operators. Pages are rendered on the server, work without JavaScript and update live.
//!
//! This crate never bypasses the public API and never makes journey decisions. Apart from caches,
//! it keeps only the state that controls write access.
//!
//! ```text
//!   request ─► guard (host, origin, session) ─► view ─► API ─► Page ─► HTML or live updates
//! ```
//!
//! Entry point: [`Console`]. Each view is a function that returns a `Page`.

mod editors;
mod marketing;
mod operations;
mod routes;
mod shell;
mod widgets;

pub use shell::access::{Accounts, OpenIdOptions, SignInOptions};
pub use shell::console::{Console, ConsoleOptions};
