//! Keeps the events that partitions accepted, in the order of their journals: compressed and sealed,
//! in segment files beside each replica.
//!
//! Never reads a clock, never asks another node, never syncs for a single batch: until the replica's
//! floor moves, its log holds the same events.
//!
//! ```text
//!   applier ─► Archive ─► block ─► segment file ─► Page ─► exports, replays, new aggregates
//!                 ▲                     ▲            └───► another replica that has a Gap
//!   checkpointer: sync, then floor      └─ expire: by age and by bytes
//! ```
//!
//! Start at [`Archives`], those of a node, and at [`Archive`], that of one replica.

mod archive;
mod archives;

mod page;
mod segment;

mod error;
mod limits;

pub use archive::{Archive, Gap, Reading, Retention};
pub use archives::Archives;
pub use error::ArchiveError;
pub use page::{ArchivedEvent, Page};
