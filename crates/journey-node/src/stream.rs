//! The outbound stream: reads across partitions, and consumers with durable cursors.
//!
//! ```text
//!   facts ─► each replica's stream archive ─► scan ─► partition leader ─► read ─► API, webhooks
//!                                                   consumers (metadata) ─┘
//! ```

pub mod consumers;
mod cursor;
pub mod lag;
pub mod limits;
pub mod partition;
mod read;
mod scan;

use journey_types::{Backoff, TimeSpan};

pub use self::cursor::Cursor;
pub use self::read::{Query, StreamPage, read, record_types, seek};

/// The settings of a webhook connector that receives the stream.
#[derive(Debug, Clone)]
pub struct StreamWebhook {
    /// The record types to send. Empty means all.
    pub types: Vec<String>,
    /// The maximum number of records in a request.
    pub batch_size: u32,
    /// The lag above which the cluster reports a finding.
    pub lag_max: TimeSpan,
    /// The delays between failed attempts.
    pub backoff: Backoff,
}
