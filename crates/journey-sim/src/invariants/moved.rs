//! A slot move loses nothing. The target activates exactly the customers that the source froze. A
//! customer's stamps and catalog revisions never go back, and its last fact is stored at the end.
//! The position of a numbered event is taken once in the whole cluster.

use std::collections::BTreeMap;

use journey_customer::kernel::{FactBody, TurnFact};

use crate::options::CLUSTER_KEY;
use crate::oracle::{Oracle, RangeSnapshot};
use crate::world::World;

pub(super) fn check(world: &World, oracle: &Oracle) -> Result<(), String> {
    for (number, frozen) in &oracle.freezes {
        let activated = oracle.activations.get(number);
        let activated = activated.ok_or_else(|| format!("move {number} was never activated"))?;
        compare(frozen, activated).map_err(|reason| format!("move {number}: {reason}"))?;
    }
    if let Some((position, partitions)) = oracle.taken.iter().find(|(_, it)| it.len() > 1) {
        return Err(format!("{position:?} was taken in {partitions:?}"));
    }
    let mut last = BTreeMap::new();
    for journaled in &oracle.facts {
        // A turn that continues has the stamp at which it paused.
        if let Some(before) = last.insert(&journaled.customer, journaled)
            && (journaled.at.revisions[1] < before.at.revisions[0]
                || journaled.fact.stamp < before.fact.stamp
                    && journaled.fact.body != FactBody::Turn(TurnFact::Resumed))
        {
            let revisions = (journaled.at.revisions, before.at.revisions);
            return Err(format!(
                "{journaled} follows {before}; revisions {revisions:?}"
            ));
        }
    }
    let states = world.states();
    for (customer, journaled) in last {
        let keys = [customer.clone(), customer.pseudonym(&CLUSTER_KEY)];
        let stored = states.iter().filter(|(_, it)| keys.contains(&it.key));
        let stored = stored.map(|(_, it)| it.last_sequence).max();
        if stored != Some(journaled.fact.sequence) {
            return Err(format!("{journaled}: the stored state ends at {stored:?}"));
        }
    }
    Ok(())
}

fn compare(frozen: &RangeSnapshot, activated: &RangeSnapshot) -> Result<(), String> {
    for customer in frozen.customers.keys().chain(activated.customers.keys()) {
        let [before, after] = [frozen, activated].map(|it| it.customers.get(customer));
        if before.map(|(hash, _)| hash) != after.map(|(hash, _)| hash) {
            return Err(format!(
                "{customer} left as {before:?} and arrived as {after:?}"
            ));
        }
    }
    Ok(())
}
