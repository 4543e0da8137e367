//! Deterministic simulation testing of one partition, with a virtual clock, an in-memory journal
//! that injects faults, and power failures that lose unsynced writes. An external oracle checks
//! every guarantee against the responses that clients received.
//!
//! This crate never uses threads, a real clock or randomness other than its seed. Two runs with the
//! same seed produce identical facts.
//!
//! ```text
//!   seed ──► World ──► PartitionCore ──► JournalModel ──► Replica on MemoryEngine
//!              │ traffic, faults, time        │              │
//!              └──► Oracle (client responses) ┴─ invariants ─┴──► Summary or Violation
//! ```
//!
//! Entry point: [`simulate`]. A failure prints the command that reproduces it.
#![expect(
    clippy::wildcard_enum_match_arm,
    reason = "each invariant looks at the few facts that concern it"
)]

mod catalog;
mod deciding;
mod invariants;
mod journal;
mod options;
mod oracle;
mod producer;
mod scenario;
mod traffic;
mod world;

pub use options::{Fate, Faults, Flaw, SessionEnd, SimOptions};
pub use scenario::{Summary, Violation, simulate};

#[cfg(test)]
mod tests;
