//! Translates the templates and campaigns of other tools, for the CLI and the console.
//!
//! A part without an exact equivalent becomes an `untranslated` tag or condition, which `check`
//! rejects. A result is therefore published only after a person has fixed every such part. Notes
//! report the differences that block nothing. This crate performs no I/O.
#![expect(
    clippy::wildcard_enum_match_arm,
    reason = "foreign values are matched for the few kinds that fit"
)]

mod campaign;
mod error;
pub mod limits;
mod template;

pub use campaign::{Campaign, CampaignProblem, Export, translate_campaigns};
pub use error::MigrateError;
pub use template::{Dialect, Problem, Translation, detect, is_valid, translate};

#[cfg(test)]
mod tests;
