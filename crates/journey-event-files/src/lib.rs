//! Events and lists of customers out of files as people have them: JSON in any form, delimited text
//! with a map, gzip of either, in any usual encoding.
//!
//! Never prints: what there is to remark on a file is returned. A line that cannot be read is given
//! to the caller with its number, and does not stop the rest.
//!
//! ```text
//!   InputFile ─► Window of text ─► texts: JSON values, rows ─► JsonEventReader, MapReader ─► events
//! ```
//!
//! Start at [`read_events`] and [`read_customers`].

mod input_file;

mod events;
mod format;

mod customers;

mod error;
mod remark;

mod equal_rows;
mod json_extent;
mod sorter;
mod texts;
mod window;

pub use customers::{Listed, read_customers};
pub use error::ReadError;
pub use events::{BadLine, read_events};
pub use format::{LineFormat, MapError};
pub use input_file::{InputFile, IsOver, ensure_readable, size_bytes};
pub use remark::Remark;
pub use sorter::{Sortable, Sorted, Sorter};

#[cfg(test)]
mod tests;
