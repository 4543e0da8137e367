//! The event archive: stores each partition's accepted events in journal order, in compressed and
//! encrypted segment files next to each replica. A second archive of each replica stores the
//! records of the outbound stream in the same way.
//!
//! This crate never reads a clock, calls another node or syncs after a single batch. Until the
//! replica's checkpoint index advances, the Raft log holds the same events.
//!
//! ```text
//!   applier ─► Archive ─► block ─► segment file ─► Page ─► exports, replays, backfills
//!                 ▲                     ▲            └───► another replica that has a Gap
//!                 │                     └─ retention by age and size
//!   checkpointer: sync, then advance the checkpoint index
//! ```
//!
//! Entry points: [`Archives`] holds the archives of a node, and [`Archive`] is the archive of one
//! replica.

mod archive;
mod archives;
mod moved;

mod page;
mod segment;
mod stream;

mod error;
mod limits;

pub use archive::{Archive, ArchiveKind, Gap, NextRange, Reading, Retention};
pub use archives::Archives;
pub use error::ArchiveError;
pub use moved::{MovedErasures, MovedSlots};
pub use page::{ArchivedEvent, Page};
pub use stream::{RecordType, StreamRecord};
