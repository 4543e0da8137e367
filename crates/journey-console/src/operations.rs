//! The pages for operators.

pub(crate) mod audit;
pub(crate) mod backups;
pub(crate) mod bulk;
pub(crate) mod cluster;
pub(crate) mod delivery;
pub(crate) mod events;
pub(crate) mod incidents;
pub(crate) mod keys;
mod parts;
pub(crate) mod policies;
pub(crate) mod recommendations;
pub(crate) mod sources;
pub(crate) mod write_keys;
