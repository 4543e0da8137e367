//! Keeps bytes: named ordered trees over sled, a write-ahead log or memory, durable when it says so.
//!
//! Never knows what a customer, a journey or a Raft entry is; holds no cache and no queue of its
//! own; gives no promise before [`Engine::flush_durable`] has returned.
//!
//! ```text
//!                      ┌ log:   one commit thread: put_ordered … flush_durable ─► acknowledge
//!   DataFolder::open ──┤
//!                      └ state: checkpointer: put_ordered (new rows, then the row that names them),
//!                               put_ordered (floor), flush_durable ─► the log may be purged
//!
//!   Put, bounds ──► Engine / Tree ──► log: a frame at the end of a file ─► fsync
//!                                 ├─► sled: write ─► sled flush ─► fsync of its file
//!                                 └─► memory: written ─► flushed; crash() keeps flushed + a prefix of the rest
//! ```
//!
//! What callers build on: after any crash the surviving state is a *prefix* of all writes in the
//! order in which they were made, over all trees of a database, and holds at least what a finished
//! flush covered. So plain [`Tree::put_ordered`] is enough wherever the row that makes others count
//! is written last.
//!
//! What belongs to a customer is sealed on its way to the disk, his id included, under keys that lie
//! in a file of their own ([`SealingKeys`]): whoever loses his key there can be read in no other file
//! any more, nor named.
//!
//! Start at [`Engine`] and [`Tree`]; [`DataFolder`] opens a node's two databases, [`MemoryEngine`]
//! stands in for them in tests and simulation. [`tables`] and [`keys`] build keys, [`chunked`]
//! stores what is longer than a row, [`Scan`] reads any number of rows. The tests in `conformance`
//! check every engine against this contract.

mod engine;
mod error;
pub mod limits;

mod data_folder;
mod files;
mod memory;
mod sled;
mod wal;
mod witness;

mod backup_keys;
mod customer_row;
mod earlier_row;
mod key_tree;
mod sealed;
mod sealing_key;
mod sealing_keys;

pub mod keys;
pub mod tables;

pub mod chunked;
mod scan;

#[cfg(test)]
mod conformance;
#[cfg(test)]
mod crash_tests;

pub use backup_keys::{BACKUP_ADDRESS_SIZE_BYTES, BackupAddress, BackupKeys};
pub use data_folder::{DataFolder, DataFolderOptions, FORMAT_VERSION};
pub use engine::{Engine, Put, Row, Tree};
pub use error::StorageError;
pub use files::{create_folder, sync_folder};
pub use keys::{KeyReader, KeyWriter, MalformedKey};
pub use memory::{CrashPoint, Fault, MemoryEngine};
pub use scan::Scan;
pub use sealed::{SealedEngine, SealingPass};
pub use sealing_key::{SEAL_SIZE_BYTES, SEALED, SealingKey};
pub use sealing_keys::SealingKeys;
pub use sled::{
    SledEngine, SledOptions, is_engine_thread, panic_is_contained, panic_stops_flushes,
};
pub use tables::{IndexPlace, Table};
pub use wal::{WalEngine, WalOptions};
