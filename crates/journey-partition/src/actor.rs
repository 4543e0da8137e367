//! The ractor drivers: a supervisor, one actor per partition, and the handle that the rest of the
//! node holds.
//!
//! ```text
//!   PartitionHandle ─ permit ─► PartitionActor (owns PartitionCore) ─► Journal
//!         ▲                          ▲        │ Output: replies, dispatches, wake-ups
//!         └───────── answers ────────┘        └─► callers, workers, its own timer
//!   PartitionSupervisor: restarts a failed actor, and gives up after repeated failures
//! ```

mod admission;
mod awaited_mark;
mod handle;
mod instance_metrics;
pub mod limits;
mod message;
mod partition_actor;
mod senders;
mod supervisor;
mod timed_reader;

pub use admission::{AdmissionStatus, Intake, SubmitError};
pub use awaited_mark::AwaitedMark;
pub use handle::{Closed, LookupRecovery, MemberCount, PartitionHandle, SweepProgress};
pub use instance_metrics::InstanceMetrics;
pub use senders::RelaySender;
pub use supervisor::PartitionOptions;

#[cfg(test)]
mod tests;
