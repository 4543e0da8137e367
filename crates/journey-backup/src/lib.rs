//! The files of a backup: what lies in them, where they lie, and whether they are whole.
//!
//! Never knows a node: it takes and gives the records of snapshots. Never writes what a customer is
//! or did without sealing it under her own key of this backup.
//!
//! ```text
//!   <place>/<backup>/keys            the keys of this backup, sealed under the key file
//!                    cluster         who the cluster is, documents, settings
//!                    partition-0 …   one snapshot each, exact at the backup's mark, or what of it has changed
//!                    manifest.json   written last: without it there is no backup
//!
//!   snapshots ──► BackupWriter ──► Store (a folder, or a bucket) ──► BackupReader ──► restore, verify
//! ```
//!
//! Start at [`Store`] and [`BackupWriter`]; [`verify`] reads a backup as a restore does.

pub mod limits;

mod erasure;
mod error;
mod key_file;
mod location;

mod cluster_state;
mod frames;
mod manifest;

mod folder;
mod s3;
mod store;

mod file_reader;
mod partition_reader;
mod reader;
mod retention;
mod verify;
mod writer;

pub use cluster_state::{AuditRecord, ClusterRecords, ClusterState, Document, NamedSetting};
pub use erasure::erase_from;
pub use error::BackupError;
pub use key_file::BackupKey;
pub use location::Location;
pub use manifest::{BackupFile, BackupName, Manifest, MarkedPartition};
pub use partition_reader::PartitionReader;
pub use reader::BackupReader;
pub use retention::{chain_len, too_old};
pub use s3::S3Options;
pub use store::Store;
pub use verify::{Verified, verify};
pub use writer::{BackupWriter, PartitionWriter};
