//! In the whole cluster, an event ID takes effect once in 7 days, and an effect has one final
//! outcome.

use std::collections::BTreeMap;

use journey_types::limits::DEDUPE_WINDOW;

use crate::oracle::Oracle;
use crate::world::World;

pub(super) fn check(_: &World, oracle: &Oracle) -> Result<(), String> {
    let mut accepted = BTreeMap::new();
    for journaled in &oracle.facts {
        if let Some(id) = &journaled.accepts
            && let Some(first) = accepted.insert(id, journaled)
            && journaled.fact.stamp.since(first.fact.stamp) <= DEDUPE_WINDOW
            // An erasure deletes the IDs too. A device that is used again is a new customer.
            && !oracle.readmitted.contains(&oracle.sent_for[id])
        {
            return Err(format!(
                "event {id} took effect twice: {first}, and {journaled}"
            ));
        }
    }
    match oracle.terminal_outcomes().into_iter().find(|(_, n)| *n > 1) {
        None => Ok(()),
        Some((effect, n_outcomes)) => Err(format!("{effect:?} has {n_outcomes} final outcomes")),
    }
}
