//! Edits YAML documents in place, for the console's editors and the CLI.
//!
//! The text is the only source of truth. An editor reads a [`Document`], changes its [`Value`] and
//! calls [`replace`], which splices the difference into the text. Comments, order and style stay.
//! Every edit is parsed again, and is rejected unless it has exactly the intended meaning.
//!
//! [`journey`] builds the gestures of the canvas on top of that. This crate performs no I/O.
#![expect(
    clippy::wildcard_enum_match_arm,
    reason = "YAML values are matched for the few kinds that fit"
)]

mod document;
mod error;
mod id;
mod locate;
mod syntax;
mod value;

mod align;
mod render;
mod splice;

pub mod broadcast;
pub mod condition;
pub mod journey;

pub use document::{Document, append, document, documents, remove, replace};
pub use error::EditError;
pub use id::id_from_title;
pub use locate::{Location, locate};
pub use value::Value;

#[cfg(test)]
mod tests;
