//! The totals in each partition's control state equal a recount of its customers. The numbers of
//! created and erased customers add up over the cluster.

use journey_codec::Held;
use journey_customer::identity::IdentityFact;
use journey_customer::kernel::FactBody;

use crate::oracle::Oracle;
use crate::world::World;

pub(super) fn check(world: &World, oracle: &Oracle) -> Result<(), String> {
    let mut sums = (0, 0);
    for partition in &world.partitions {
        let mut recount = (Held::default(), Held::default(), 0);
        for state in partition.states() {
            let incidents = &state.incidents;
            for dead_letter in incidents.dead_letters.values() {
                recount.0.add(dead_letter.size_bytes);
            }
            for command in incidents.quarantined.values() {
                recount.1.add(command.size_bytes);
            }
            recount.2 += u64::from(incidents.parked.is_some());
        }
        let control = partition.replica.lock().control().clone();
        let totals = (control.dead_letters, control.quarantined, control.n_parked);
        if totals != recount {
            return Err(format!(
                "partition {} counts {totals:?} dead letters, quarantined commands and parked customers, \
                 but has {recount:?}",
                partition.id
            ));
        }
        sums = (sums.0 + control.n_customers, sums.1 + control.n_erased);
    }
    let (mut n_created, mut n_erased) = (0, 0);
    for journaled in &oracle.facts {
        match &journaled.fact.body {
            FactBody::Created { .. } if !journaled.customer.is_address_record() => n_created += 1,
            FactBody::Identity(IdentityFact::Pseudonymized(_)) => n_erased += 1,
            FactBody::Identity(IdentityFact::TombstoneSet(_)) => n_erased -= 1,
            _ => {}
        }
    }
    if sums == (n_created, n_erased) {
        Ok(())
    } else {
        Err(format!(
            "{n_created} customers were created and {n_erased} are erased, but the totals are {sums:?}"
        ))
    }
}
