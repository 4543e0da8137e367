//! Incidents: what was set aside so that the customer can go on. Effects whose retry budget is used
//! up (dead letters) and commands whose deciding panicked (quarantined) are kept until someone
//! replays or discards them, or they expire.

mod apply;
pub(crate) mod fact;
mod state;

pub use self::state::{Closing, DeadLetter, IncidentRef, Incidents, Parking, QuarantinedCommand};
