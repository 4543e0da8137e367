//! What a release stored, and what its binary said of it: a data directory with customers in every
//! situation, left by `kill -9`, which every later release must open whole.
//!
//! ```text
//!   binary of the release ──► record_release ──► tests/folders/<release>/ node.tar.gz, report.json, journal.gz
//!   today's binary        ──► ReleaseDirectory  ──► the same report, and on it goes
//! ```
//!
//! Start at [`record_release`] and [`ReleaseDirectory`].

mod cluster;
mod contacts;
mod directory;
mod journal;
mod record;
mod report;
mod situations;

pub use directory::ReleaseDirectory;
pub use journal::replay;
pub use record::record_release;
pub use report::{differences, report};
pub use situations::{BUSY, IDS_REMEMBERED, LAPS, LAPS_AT_ONCE, WAITING};
