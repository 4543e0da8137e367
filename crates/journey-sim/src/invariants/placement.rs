//! At any time, at most one partition journals a customer: the owner of its slot, or none between
//! the freeze and the activation of a move. At the end, only the owner has the customer, and no
//! other partition has a row of it.

use journey_partition::SharedReplica;
use journey_storage::Scan;
use journey_types::{CustomerKey, PartitionId, SlotMap};

use super::erased::{address_of, contains};
use crate::oracle::Oracle;
use crate::population::stored_keys;
use crate::slots::slot;
use crate::world::World;

pub(super) fn check(world: &World, oracle: &Oracle) -> Result<(), String> {
    let founded = SlotMap::founded(world.options.n_partitions);
    for (idx, journaled) in oracle.facts.iter().enumerate() {
        let owner = owner_at(oracle, &founded, &journaled.customer, idx);
        if owner != Some(journaled.at.partition) {
            return Err(format!("{journaled}: the slot's owner is {owner:?}"));
        }
    }
    for (partition, state) in world.states() {
        if world.layout.partition_of(&state.key) != partition {
            return Err(format!("partition {partition} does not own {}", state.key));
        }
    }
    for partition in &world.partitions {
        let mut foreign = stored_keys(&world.options);
        foreign.retain(|it| world.layout.partition_of(it) != partition.id);
        for replica in partition.replicas() {
            check_rows(replica, &foreign)?;
        }
    }
    Ok(())
}

/// The partition that served the customer when the fact with this index was applied.
fn owner_at(
    oracle: &Oracle,
    founded: &SlotMap,
    customer: &CustomerKey,
    idx: usize,
) -> Option<PartitionId> {
    let slot = slot(customer);
    let mut freezes = oracle.freezes.iter();
    match freezes.rfind(|(_, it)| it.n_facts <= idx && it.slots.contains(slot)) {
        None => Some(founded.partition_of(slot)),
        Some((number, _)) => {
            let activation = oracle.activations.get(number)?;
            (activation.n_facts <= idx).then_some(activation.partition)
        }
    }
}

fn check_rows(replica: &SharedReplica, foreign: &[CustomerKey]) -> Result<(), String> {
    let options = replica.lock().options();
    let partition = options.partition;
    if replica.lock().has_released_rows() {
        return Err(format!("partition {partition} still has released rows"));
    }
    if foreign.is_empty() {
        return Ok(());
    }
    let addresses: Vec<_> = foreign.iter().map(|it| (it, address_of(it))).collect();
    for row in Scan::prefix(options.tree.as_ref(), b"") {
        let (key, _) = row.map_err(|error| error.to_string())?;
        if let Some((customer, _)) = addresses.iter().find(|(_, it)| contains(&key, it)) {
            let key = key.escape_ascii();
            return Err(format!("partition {partition} has row {key} of {customer}"));
        }
    }
    Ok(())
}
