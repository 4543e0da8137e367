//! Tests through the crate's public functions.

mod templates;
