//! The atlas: all journeys side by side, ranked for what to pause or restart, what to accelerate and
//! what to launch.
//!
//! ```text
//!   catalog, counts of all partitions, a sample of customers ─► Estate ─► a line for each journey
//!                                                                     └─► rankings
//! ```

mod emotion;
mod estate;
mod limits;
pub mod overview;
mod rankings;
mod relations;
pub mod touchpoint_maps;

#[cfg(test)]
mod tests;
