//! Reads and analyzes the event archives of all partitions.

pub mod analysis;
mod owners;
mod page;
pub mod reading;
