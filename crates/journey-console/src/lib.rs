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
//! Entry point: [`Console`]. Each section of the console is a directory, and each view is a
//! function that returns a `Page`.

mod access;
mod address;
mod app;
mod archive;
mod assets;
mod atlas;
mod cluster;
mod console;
mod customers;
mod discovery;
mod download;
mod email;
mod events;
mod fault;
mod format;
mod graph;
mod guard;
mod journeys;
mod limits;
mod links;
mod live;
mod messages;
mod notices;
mod page;
mod pages;
mod policies;
mod prose;
mod published;
mod segments;

mod privacy_page;

mod incidents;
mod queues;
mod sign_in;
mod sources;
mod visit;
mod write;
mod write_keys;

pub use console::{Console, ConsoleOptions};
