//! The counts of the cluster match its journals and its customers. Every instance that moved has
//! arrived, and at the end every instance has ended.

use std::collections::{BTreeMap, BTreeSet};

use journey_customer::journeys::InstanceFact;
use journey_customer::kernel::{CustomerState, FactBody};
use journey_customer::reporting::JourneyCounts;

use super::erased::tombstones;
use crate::oracle::Oracle;
use crate::partition::Partition;
use crate::world::World;

pub(super) fn check(world: &World, oracle: &Oracle) -> Result<(), String> {
    let (states, mut sum) = (world.states(), JourneyCounts::default());
    for partition in &world.partitions {
        let local = states.iter().filter(|(id, _)| *id == partition.id);
        check_partition(partition, local.map(|(_, state)| &**state))?;
        partition
            .replica
            .lock()
            .counts()
            .values()
            .for_each(|it| sum.add(it));
    }
    let (mut n_entered, mut n_ended) = (0, 0);
    for journaled in &oracle.facts {
        match &journaled.fact.body {
            FactBody::Instance(InstanceFact::Entered(_)) => n_entered += 1,
            FactBody::Instance(InstanceFact::Ended { .. } | InstanceFact::HoldoutEnded { .. }) => {
                n_ended += 1
            }
            _ => {}
        }
    }
    let n_exited: u64 = sum.exited.values().sum();
    let n_counted = (sum.entered, sum.completed + sum.held_out + n_exited);
    if n_counted != (n_entered, n_ended) || n_entered != n_ended {
        return Err(format!(
            "the journals have {n_entered} entries and {n_ended} endings, the counts {n_counted:?}"
        ));
    }
    if sum.n_moved_in != sum.n_moved_out {
        return Err(format!(
            "{} instances left, {} arrived",
            sum.n_moved_out, sum.n_moved_in
        ));
    }
    check_usage(world, oracle)
}

fn check_partition<'s>(
    partition: &Partition,
    states: impl Iterator<Item = &'s CustomerState>,
) -> Result<(), String> {
    let mut held: BTreeMap<_, (u64, u64)> = BTreeMap::new();
    let instances = states.flat_map(|state| state.instances.values());
    for instance in instances.filter(|instance| !instance.held_out) {
        let (active, parked) = held
            .entry((instance.journey.clone(), instance.version))
            .or_default();
        *active += u64::from(instance.parked.is_none());
        *parked += u64::from(instance.parked.is_some());
    }
    let replica = partition.replica.lock();
    for (version, counts) in replica.counts() {
        let (active, parked) = held.remove(version).unwrap_or_default();
        let here: u64 = counts.steps.values().map(|step| step.now()).sum();
        if (counts.active(), counts.parked(), here) != (active, parked, active + parked) {
            return Err(format!(
                "{version:?}: customers hold {active} active, {parked} parked, but {counts:?}"
            ));
        }
    }
    if held.is_empty() {
        Ok(())
    } else {
        Err(format!("instances that nothing counts: {held:?}"))
    }
}

/// The usage job counts every identifier that exists and is not erased.
fn check_usage(world: &World, oracle: &Oracle) -> Result<(), String> {
    let mut existing: BTreeSet<_> = oracle.facts.iter().map(|it| &it.customer).collect();
    let erased = tombstones(oracle);
    existing.retain(|it| !it.is_address_record() && !erased.contains(it));
    let mut n_counted = 0;
    for partition in &world.partitions {
        let usages = partition.replica.lock().usage().cloned();
        let usages = usages.ok_or("the usage count has not finished")?;
        n_counted += usages.values().map(|it| it.n_customers).sum::<u64>();
    }
    if n_counted == existing.len() as u64 {
        Ok(())
    } else {
        Err(format!(
            "{} customers exist, the usage is {n_counted}",
            existing.len()
        ))
    }
}
