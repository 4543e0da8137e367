//! As many customers meet each standing condition as the partition has counted, and nobody entered
//! twice by one instant of a schedule.

use std::collections::{BTreeMap, BTreeSet};

use journey_customer::{EntrySource, FactBody, InstanceFact};
use journey_types::ConditionId;

use super::customers;
use crate::world::World;

pub(super) fn check(world: &World) -> Result<(), String> {
    let customers = customers(world)?;
    let mut replica = world.replica.lock();
    let mut met: BTreeMap<ConditionId, u64> = BTreeMap::new();
    for customer in customers {
        let state = replica
            .customer(&customer)
            .map_err(|error| error.to_string())?;
        for condition in state.iter().flat_map(|state| &state.standing.met) {
            *met.entry(*condition).or_default() += 1;
        }
    }
    let counted = &replica.control().met;
    if *counted != met {
        return Err(format!(
            "customers meet {met:?}, but {counted:?} are counted"
        ));
    }
    let mut scheduled = BTreeSet::new();
    for (_, customer, fact) in &world.oracle.facts {
        if let FactBody::Instance(InstanceFact::Entered(entered)) = &fact.body
            && let EntrySource::Scheduled(at) = &entered.entry
            && !scheduled.insert((customer, entered.journey.clone(), *at))
        {
            return Err(format!("{customer} entered twice by the schedule of {at}"));
        }
    }
    Ok(())
}
