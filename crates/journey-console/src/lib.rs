//! The web console: what `journeyctl` knows, as pages for marketers and operators.
//!
//! Reads and changes everything through the public API, decides nothing, keeps nothing but who may
//! change things. Pages are written here, work without script, and follow what happens by themselves.
//!
//! ```text
//!   request ─► guard (host, origin, session) ─► view ─► API ─► Page ─► HTML, or a stream of it while it changes
//! ```
//!
//! Start at [`Console`]; each section of the console is a folder, each view a function that returns
//! a `Page`.

mod access;
mod address;
mod app;
mod assets;
mod atlas;
mod cluster;
mod console;
mod customers;
mod discovery;
mod download;
mod fault;
mod format;
mod graph;
mod guard;
mod journeys;
mod limits;
mod links;
mod live;
mod notices;
mod page;
mod pages;
mod policies;
mod prose;
mod segments;

mod own_view;

mod queues;
mod set_aside;
mod sign_in;
mod sources;
mod visit;
mod write;

pub use console::{Console, ConsoleOptions};
