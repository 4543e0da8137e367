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
mod advice;
mod app;
mod archive;
mod assets;
mod atlas;
mod audit;
mod backups;
mod broadcasts;
mod canvas;
mod cluster;
mod condition;
mod console;
mod customers;
mod delivery;
mod discovery;
mod download;
mod drafts;
mod duration;
mod email;
mod events;
mod fault;
mod forecast;
mod format;
mod forms;
mod gallery;
mod graph;
mod guard;
mod home;
mod import;
mod incidents;
mod journeys;
mod keys;
mod limits;
mod links;
mod live;
mod lockout;
mod manual;
mod message_editor;
mod messages;
mod notices;
mod operations;
mod page;
mod pages;
mod panel;
mod paste;
mod policies;
mod privacy_page;
mod prose;
mod published;
mod queues;
mod review;
mod reviewed_addresses;
mod risks;
mod segment_builder;
mod segments;
mod settings;
mod sign_in;
mod sources;
mod trends;
mod ui;
mod visit;
mod write;
mod write_keys;

pub use access::{Accounts, OpenIdOptions, SignInOptions};
pub use console::{Console, ConsoleOptions};
