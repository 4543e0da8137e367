//! The components that pages are built from.

pub(crate) mod condition;
pub(crate) mod download;
pub(crate) mod duration;
pub(crate) mod email;
pub(crate) mod format;
pub(crate) mod graph;
pub(crate) mod links;
pub(crate) mod prose;
pub(crate) mod table;
pub(crate) mod ui;
