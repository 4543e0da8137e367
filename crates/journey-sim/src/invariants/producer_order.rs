//! For each customer, the events of an ordered producer take effect in the producer's order (G3).
//! In runs with injected panics, resent events are exempt.

use std::collections::BTreeMap;

use journey_customer::kernel::FactBody;
use journey_customer::profile::HistoryFact;

use crate::oracle::Oracle;
use crate::traffic::ORDERED_SOURCE;
use crate::world::World;

pub(super) fn check(world: &World, oracle: &Oracle) -> Result<(), String> {
    let mut last = BTreeMap::new();
    for journaled in &oracle.facts {
        let FactBody::History(HistoryFact::EventAccepted { event, .. }) = &journaled.fact.body
        else {
            continue;
        };
        if journaled.accepts.is_none() || event.source.as_str() != ORDERED_SOURCE {
            continue;
        }
        let serial = event.id.as_str().parse::<u64>();
        let serial = serial.map_err(|_| format!("{journaled}: the event has no number"))?;
        // An earlier attempt may have been rejected permanently, so that later events went ahead.
        if world.options.faults.panics && oracle.unheard.contains(&serial) {
            continue;
        }
        // Order holds for the events of one identifier, also where a merge forwards them.
        let stream = (&journaled.customer, &oracle.sent_for[&event.id]);
        let before = last.insert(stream, serial).unwrap_or_default();
        if serial <= before {
            return Err(format!(
                "{journaled}: event {serial} took effect after event {before}"
            ));
        }
    }
    Ok(())
}
