//! Runs an analysis of the archive on the leaders of all partitions.
//!
//! ```text
//!   client ─► coordinator ─► survey of each archive ─► tasks, each for some slots ─► merged result
//! ```
//!
//! A customer's events can be in several archives, after a resize or a split. The surveys find them,
//! so that one task gets all events of a customer. Tasks keep their events in memory, because
//! customer data is never written to a node's disk unencrypted.

mod chunks;
mod coordinator;
mod events;
mod kinds;
mod part;
mod replays;
mod studies;
mod task;

pub use self::chunks::Chunks;
pub use self::coordinator::coordinate;
pub use self::part::run_part;
