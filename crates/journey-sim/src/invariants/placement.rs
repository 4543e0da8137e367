//! Only the partition that owns a customer's slot journals and stores that customer.

use crate::oracle::Oracle;
use crate::world::World;

pub(super) fn check(world: &World, oracle: &Oracle) -> Result<(), String> {
    let states = world.states();
    let stored = states
        .iter()
        .map(|(partition, state)| (*partition, &state.key));
    let journaled = oracle
        .facts
        .iter()
        .map(|it| (it.at.partition, &it.customer));
    let mut all = stored.chain(journaled);
    match all.find(|(partition, customer)| world.slots.partition_of(customer) != *partition) {
        None => Ok(()),
        Some((partition, customer)) => {
            Err(format!("partition {partition} does not own {customer}"))
        }
    }
}
