//! The domain core: processes one command for one customer, across all of the customer's journeys,
//! in one turn.
//!
//! This crate never reads a clock, uses a random number generator, performs I/O or accesses another
//! customer.
//!
//! ```text
//!   state + command + context ──► decide ──► facts + reply   (can reject)
//!   state + fact              ──► apply  ──► state           (cannot fail)
//! ```
//!
//! The [`kernel`] has both entry points, [`kernel::decide()`] and [`kernel::apply()`], and the order
//! of a turn (`kernel/phases.rs`). The features are in six areas, lowest first: [`profile`],
//! [`insight`], [`journeys`], [`messaging`], [`identity`] and [`reporting`]. Other crates import a
//! name through its area, such as [`messaging::Outbox`].
//!
//! An area uses only the kernel and lower areas, through the names in their root files. Upward calls
//! go through `kernel/hooks.rs`. Each topic has one directory in its area, with its part of the
//! state, its facts (`fact.rs`) and its turn logic.

pub mod identity;
pub mod insight;
pub mod journeys;
pub mod kernel;
pub mod messaging;
pub mod profile;
pub mod reporting;

#[cfg(test)]
mod tests;
