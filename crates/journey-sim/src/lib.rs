//! Simulation testing of a cluster, in virtual time and under seeded faults.
//!
//! [`simulate`] runs partitions with a model of the journal. It never uses threads, a real clock or
//! randomness other than its seed, so two runs of a seed produce identical facts. An oracle outside
//! the engine checks every guarantee against the responses that clients received.
//!
//! ```text
//!   seed ──► World ──► Partition: PartitionCore ──► JournalModel ──► Replicas on MemoryEngine
//!              │           ▲ Relay, Operator, Mover, jobs│               │
//!              └──► Oracle (client responses) ───────────┴─ invariants ──┴──► Summary or Violation
//! ```
//!
//! [`simulate_raft`] runs real openraft groups and the node's partitions on an in-memory network.
//! [`simulate_nodes`] runs whole nodes on that network, with their API and all their jobs. Both are
//! nearly deterministic. Every failure prints the command that runs the seed again.
#![expect(
    clippy::wildcard_enum_match_arm,
    reason = "each invariant looks at the few facts that concern it"
)]

mod options;

mod catalog;
mod deciding;
mod disk;
mod journal;
mod mover;
mod population;
mod slots;

mod oracle;
mod partition;
mod world;

mod operator;
mod producer;
mod relay;
mod source;
mod traffic;

mod invariants;
mod scenario;

mod network;
mod runtime;

mod nodes;
mod raft;

pub use nodes::simulate_nodes;
pub use options::{Fate, Faults, Flaw, SessionEnd, SimOptions, Storage, Workload};
pub use raft::simulate_raft;
pub use scenario::{Summary, Violation, simulate};

#[cfg(test)]
mod tests;
