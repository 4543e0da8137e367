//! Reaches any customer from any node, and follows erasures.

pub mod backup_erasure;
pub mod delivery;
pub mod erased;
pub mod relay;
