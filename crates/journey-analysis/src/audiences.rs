//! Counts audiences, and lists the fields that conditions can use.

pub mod archived_events;
pub mod count;
pub mod fields;
mod history;
mod limits;
