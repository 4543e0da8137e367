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
mod order;
pub mod partition;
mod read;
mod scan;

pub use self::cursor::Cursor;
pub use self::read::{Query, StreamPage, read, record_types, seek};
