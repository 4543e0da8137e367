//! Reads delimited text: events through a `map` document, lists of customers, and imports.
//!
//! ```text
//!   text ─► split: rows, columns ─► layout: delimiter, header, marks of this file ─► row ─► event
//! ```

mod address_column;
mod customer_list;
mod import;
mod layout;
mod map_reader;
mod refusal;
mod row;
mod send_log;
mod send_outcome;
mod start;

pub use self::address_column::find_address_column;
pub use self::customer_list::CustomerListReader;
pub(crate) use self::import::ContactStatus;
pub use self::import::{
    ImportColumn, ImportDoubt, ImportFiles, ImportKind, ImportMapping, ImportOptions, ImportPlan,
    ImportRole, ImportScope, ImportTable,
};
pub use self::map_reader::MapReader;
pub use self::refusal::Refusal;
pub use self::row::RowPlace;
pub use self::send_log::LoggedSend;
pub(crate) use self::send_log::SendLogReader;
pub(crate) use self::send_outcome::SendOutcome;
pub use self::start::RowTest;
pub(crate) use self::start::TableStart;

#[cfg(test)]
mod tests;
