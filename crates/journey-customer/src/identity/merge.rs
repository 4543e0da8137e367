//! Merges and splits of customers. Start at `join`, which selects the survivor. `unite` merges
//! the traits, the history and the consent.

mod assignments;
pub(crate) mod backfill;
pub(crate) mod by_address;
mod duplicates;
pub(crate) mod holdings;
mod join;
mod recent;
mod renumber;
pub(crate) mod share;
mod transfer;
mod unite;
pub(crate) mod unproved;
