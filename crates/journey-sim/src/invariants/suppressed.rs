//! A complaint suppresses its address. No email goes to a suppressed address, except while the
//! notification of that customer is in transit. At the end, each address record lists exactly the
//! customers who have the address.

use std::collections::{BTreeMap, BTreeSet};

use journey_customer::identity::IdentityFact;
use journey_customer::kernel::FactBody;
use journey_customer::messaging::AddressFact;
use journey_customer::profile::HistoryFact;
use journey_types::Value;

use super::dispatches::Dispatch;
use crate::oracle::Oracle;
use crate::population::record_of;
use crate::traffic::COMPLAINT;
use crate::world::World;

pub(super) fn check(world: &World, oracle: &Oracle) -> Result<(), String> {
    let (mut complaints, mut suppressed) = (BTreeMap::new(), BTreeSet::new());
    // The receivers of the unconfirmed notifications, by record and message number.
    let mut notifying = BTreeMap::new();
    for journaled in &oracle.facts {
        let customer = &journaled.customer;
        match &journaled.fact.body {
            FactBody::History(HistoryFact::EventAccepted { event, .. })
                if event.name.as_str() == COMPLAINT =>
            {
                let address = event.properties.get("address").and_then(Value::as_text);
                complaints.extend(address.map(|it| (record_of(it), journaled)));
            }
            FactBody::Address(AddressFact::RecordSet(record))
                if !record.restrictions.suppressions.is_empty() =>
            {
                suppressed.insert(customer);
            }
            FactBody::Identity(IdentityFact::Sent(message)) if customer.is_address_record() => {
                notifying.insert((customer, message.number), &message.to);
            }
            FactBody::Identity(IdentityFact::Delivered { numbers }) => {
                for number in numbers {
                    notifying.remove(&(customer, *number));
                }
            }
            _ => {}
        }
        let email = Dispatch::of(oracle, journaled).filter(|it| it.channel == "email");
        if let Some(email) = email
            && let Some(address) = email.row.message().and_then(|it| it.address_id)
        {
            let record = address.record_key();
            let mut in_transit = notifying.iter();
            let is_excused =
                in_transit.any(|((from, _), to)| **from == record && **to == customer.customer);
            if suppressed.contains(&record) && !is_excused {
                return Err(format!("{email} went to a suppressed address"));
            }
        }
    }
    match complaints
        .iter()
        .find(|(record, _)| !suppressed.contains(record))
    {
        None => check_holders(world),
        Some((_, complaint)) => Err(format!("{complaint} did not suppress the address")),
    }
}

fn check_holders(world: &World) -> Result<(), String> {
    let (mut owners, mut holders) = (BTreeSet::new(), BTreeSet::new());
    for (_, state) in world.states() {
        let address = state.profile.traits.get("email").and_then(Value::as_text);
        owners.extend(address.map(|it| (record_of(it), state.key.customer.clone())));
        holders.extend(
            state
                .addresses
                .current_holders()
                .map(|it| (state.key.clone(), it.clone())),
        );
    }
    match owners.symmetric_difference(&holders).next() {
        None => Ok(()),
        Some((record, customer)) => Err(format!("{customer} and {record} disagree on the address")),
    }
}
