//! Tests through the crate's public functions.

mod campaigns;
mod templates;
