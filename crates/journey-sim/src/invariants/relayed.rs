//! Every cross-partition message is received exactly once and in order, and is then confirmed. At
//! the end, the links of merged identifiers match the members of the surviving customers.

use std::collections::{BTreeMap, BTreeSet};

use journey_customer::identity::IdentityFact;
use journey_customer::kernel::{FactBody, RelayBody};
use journey_types::Fingerprint;

use crate::options::CLUSTER_KEY;
use crate::oracle::Oracle;
use crate::world::World;

pub(super) fn check(world: &World, oracle: &Oracle) -> Result<(), String> {
    let (mut unconfirmed, mut unreceived) = (BTreeMap::new(), BTreeMap::<_, BTreeMap<_, _>>::new());
    for journaled in &oracle.facts {
        let (customer, FactBody::Identity(fact)) = (&journaled.customer, &journaled.fact.body)
        else {
            continue;
        };
        match fact {
            IdentityFact::Sent(message) => {
                unconfirmed.insert((customer, message.number), journaled);
                // The status of an address has a version, and needs no deduplication.
                if !matches!(message.body, RelayBody::FromAddress(_)) {
                    let sender = Fingerprint::of_sender(&CLUSTER_KEY, customer.customer.as_str());
                    let queue = unreceived
                        .entry((sender, message.receiver(customer)))
                        .or_default();
                    queue.insert(message.number, journaled);
                }
            }
            IdentityFact::Received { sender, number } => {
                let queue = unreceived.entry((*sender, customer.clone())).or_default();
                if queue.pop_first().is_none_or(|(next, _)| next != *number) {
                    return Err(format!(
                        "{journaled}: a message arrived twice or out of order"
                    ));
                }
            }
            IdentityFact::Delivered { numbers } => {
                for number in numbers {
                    unconfirmed.remove(&(customer, *number));
                }
            }
            _ => {}
        }
    }
    if let Some(sent) = unreceived.values().flat_map(BTreeMap::values).next() {
        return Err(format!("{sent} was never received"));
    }
    if let Some(sent) = unconfirmed.values().next() {
        return Err(format!("{sent} was never confirmed"));
    }
    check_links(world)
}

fn check_links(world: &World) -> Result<(), String> {
    let states = world.states();
    let (mut links, mut members) = (BTreeMap::new(), BTreeSet::new());
    for (_, state) in &states {
        let id = &state.key.customer;
        if state.awaits_split() {
            return Err(format!("the split of {id} has not finished"));
        }
        links.extend(state.merged_into().map(|to| (id, to)));
        members.extend(state.identifiers().map(|member| (member, id)));
    }
    let person_of = |id| std::iter::successors(Some(id), |id| links.get(*id).copied()).last();
    let linked: BTreeSet<_> = links
        .keys()
        .filter_map(|id| Some((*id, person_of(*id)?)))
        .collect();
    match linked.symmetric_difference(&members).next() {
        None => Ok(()),
        Some((member, person)) => Err(format!(
            "only one of {member} and {person} knows their merge"
        )),
    }
}
