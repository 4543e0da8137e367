//! An acknowledged erasure reaches every identifier of the person. An erased identifier accepts no
//! event, enters no journey and gets no message. After shredding, no row of any replica is stored
//! under its ID or contains data from its events.

use std::collections::{BTreeMap, BTreeSet};

use journey_customer::identity::IdentityFact;
use journey_customer::journeys::InstanceFact;
use journey_customer::kernel::FactBody;
use journey_customer::messaging::EffectFact;
use journey_customer::profile::HistoryFact;
use journey_partition::SharedReplica;
use journey_storage::{Scan, Table};
use journey_types::CustomerKey;

use crate::oracle::Oracle;
use crate::population::personal_data;
use crate::world::World;

pub(super) fn check(world: &World, oracle: &Oracle) -> Result<(), String> {
    let mut must_be_erased = oracle.erasures_acknowledged.clone();
    let mut is_erased = BTreeMap::new();
    // The members of each customer before and after its latest change.
    let mut members: BTreeMap<_, [Vec<CustomerKey>; 2]> = BTreeMap::new();
    for journaled in &oracle.facts {
        let customer = &journaled.customer;
        match &journaled.fact.body {
            FactBody::Identity(IdentityFact::HoldingsSet { holdings, .. }) => {
                let ids = holdings.merges.members.keys().map(|id| customer.beside(id));
                let [before, after] = members.entry(customer).or_default();
                *before = std::mem::replace(after, ids.collect());
            }
            FactBody::Identity(IdentityFact::ErasureSet(erasure)) => {
                is_erased.insert(customer, erasure.is_tombstone);
                if erasure.is_tombstone {
                    let [before, _] = members.remove(customer).unwrap_or_default();
                    must_be_erased.extend(before);
                }
            }
            FactBody::History(HistoryFact::EventAccepted { .. })
            | FactBody::Instance(InstanceFact::Entered(_))
            | FactBody::Effect(EffectFact::Claimed { .. })
                if is_erased.get(customer) == Some(&true) =>
            {
                return Err(format!("{journaled}: the customer is erased"));
            }
            _ => {}
        }
    }
    if let Some(missed) = must_be_erased.difference(&oracle.erased).next() {
        return Err(format!("the erasure has not reached {missed}"));
    }
    let erased = tombstones(oracle);
    let mut replicas = world.partitions.iter().flat_map(|it| it.replicas());
    replicas.try_for_each(|replica| check_rows(replica, &erased))
}

/// The identifiers that are erased at the end of the run.
pub(super) fn tombstones(oracle: &Oracle) -> BTreeSet<&CustomerKey> {
    let mut tombstones = BTreeSet::new();
    for journaled in &oracle.facts {
        if let FactBody::Identity(IdentityFact::ErasureSet(erasure)) = &journaled.fact.body {
            if erasure.is_tombstone {
                tombstones.insert(&journaled.customer)
            } else {
                tombstones.remove(&journaled.customer)
            };
        }
    }
    tombstones
}

/// The bytes by which a row key names its customer.
pub(super) fn address_of(customer: &CustomerKey) -> Vec<u8> {
    let key = Table::Customer.key().address(customer).finish();
    key[1..].to_vec()
}

pub(super) fn contains(bytes: &[u8], part: &[u8]) -> bool {
    bytes.windows(part.len()).any(|it| it == part)
}

fn check_rows(replica: &SharedReplica, erased: &BTreeSet<&CustomerKey>) -> Result<(), String> {
    if erased.is_empty() {
        return Ok(());
    }
    let options = replica.lock().options();
    for row in Scan::prefix(options.tree.as_ref(), b"") {
        let (key, value) = row.map_err(|error| error.to_string())?;
        for customer in erased {
            if contains(&key, &address_of(customer))
                || contains(&value, personal_data(customer).as_bytes())
            {
                return Err(format!(
                    "partition {} still has data of {customer} in row {}: {}",
                    options.partition,
                    key.escape_ascii(),
                    value.escape_ascii()
                ));
            }
        }
    }
    Ok(())
}
