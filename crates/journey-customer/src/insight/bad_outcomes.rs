//! Learns which signals predict the bad outcomes of a policy.
//!
//! ```text
//!   event ─► case, open with its customer ─► window closes ─► one sum for each of its signals
//!                 ▲                                                        │
//!                 └── risk ◄── every node adds up the sums of all partitions
//! ```
//!
//! A closed case is a trial, so it is shared, restored and erased like the trials of decisions.

pub(crate) mod case;
mod observation;
pub(crate) mod report;
