//! Reads events and customer lists from files: any layout of JSON, XES, or delimited text with a
//! map. Files can be compressed with gzip and can use any common encoding. A customer list can also
//! be a ZIP archive.
//!
//! This crate never prints: it returns warnings to the caller. An unreadable line never stops the
//! read, and is returned with its line number.
//!
//! ```text
//!   InputFile ─► Window of text ─┬► JSON values or rows ─► JsonEventReader, MapReader ─► events
//!                                └► XML elements ────────► traces ─────────────────────► events
//! ```
//!
//! Entry points: [`read_events`], [`read_customers`], [`read_import_list`], [`read_send_log`] and
//! [`read_table`]. [`read_text`] reads any other text file, such as a document, and
//! [`read_bytes`] a binary file. Both have a size limit.

mod encoding;
mod input_file;
mod whole_file;

mod events;
mod format;

mod customers;
mod send_logs;
mod table_rows;

mod error;
mod remark;

mod equal_rows;
mod json_extent;
mod sorter;
mod table;
mod texts;
mod window;
mod xes;
mod zip_file;

pub use customers::{Listed, read_customers, read_import_list};
pub use encoding::decode_text;
pub use error::ReadError;
pub use events::{BadLine, read_events, read_events_with_defaults};
pub use format::{LineFormat, MapError};
pub use input_file::{InputFile, ensure_readable, size_bytes};
pub use remark::Remark;
pub use send_logs::read_send_log;
pub use sorter::{Sortable, Sorted, Sorter};
pub use table::{
    CustomerListReader, ImportColumn, ImportDoubt, ImportFiles, ImportKind, ImportMapping,
    ImportOptions, ImportPlan, ImportRole, ImportScope, ImportTable, LoggedSend, MapReader,
    Refusal, RowPlace, RowTest, find_address_column,
};
pub use table_rows::{TableRow, read_table};
pub use whole_file::{read_bytes, read_text};

#[cfg(test)]
mod tests;
