//! Incidents: failures that are isolated so that the customer can continue. Effects that exhaust
//! their retry budget are dead-lettered, and commands that panic are quarantined. Both are kept
//! until they are replayed, are discarded or expire.

mod apply;
pub(crate) mod fact;
mod state;

pub use self::state::{Closing, DeadLetter, IncidentRef, Incidents, Parking, QuarantinedCommand};
