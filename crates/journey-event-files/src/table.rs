//! Reads delimited text: events through a `map` document, lists of customers, and imports.
//!
//! ```text
//!   text ─► split: rows, columns ─► layout: delimiter, header, marks of this file ─► row ─► event
//! ```

mod customer_list;
mod import;
mod layout;
mod map_reader;
mod row;

pub use self::customer_list::CustomerListReader;
pub use self::import::{
    ImportColumn, ImportDoubt, ImportKind, ImportMapping, ImportOptions, ImportPlan, ImportRole,
    ImportScope, ImportTable,
};
pub use self::map_reader::MapReader;
pub use self::row::RowPlace;

#[cfg(test)]
mod tests;
