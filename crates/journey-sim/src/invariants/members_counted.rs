//! Each partition's count for a standing condition equals the number of customers who meet it. No
//! customer enters a journey twice for the same scheduled time.

use std::collections::{BTreeMap, BTreeSet};

use journey_customer::journeys::{EntrySource, InstanceFact};
use journey_customer::kernel::FactBody;
use journey_types::ConditionId;

use crate::oracle::Oracle;
use crate::world::World;

pub(super) fn check(world: &World, oracle: &Oracle) -> Result<(), String> {
    let states = world.states();
    for partition in &world.partitions {
        let mut met: BTreeMap<ConditionId, u64> = BTreeMap::new();
        let local = states.iter().filter(|(id, _)| *id == partition.id);
        for condition in local.flat_map(|(_, state)| &state.conditions.met) {
            *met.entry(*condition).or_default() += 1;
        }
        let counted = partition.replica.lock().control().met.clone();
        if counted != met {
            return Err(format!(
                "customers meet {met:?}, but {counted:?} are counted"
            ));
        }
    }
    let mut scheduled = BTreeSet::new();
    for journaled in &oracle.facts {
        if let FactBody::Instance(InstanceFact::Entered(entered)) = &journaled.fact.body
            && let EntrySource::Scheduled(at) = &entered.entry
            && !scheduled.insert((&journaled.customer, &entered.journey, *at))
        {
            return Err(format!(
                "{journaled}: a second entry by the schedule of {at}"
            ));
        }
    }
    Ok(())
}
