//! Messages as workers were handed them, in the order of the journal.
//!
//! The moment of a dispatch is the stamp of its claim, for which the rules are asked. It is what
//! the leader's clock says, unless an earlier stamp is later: stamps never go back, also from one
//! leader to the next, so one whose clock is behind stands still until it has caught up. The
//! message leaves when the claim is applied, at most `DISPATCH_AFTER_TURN_MAX` later: what the
//! customer says in that time comes too late. Both are looked at where they happen, in
//! `world/watch.rs`.

use std::collections::BTreeMap;
use std::fmt;

use journey_customer::{EffectFact, Fact, FactBody, MessageGranted};
use journey_types::{CustomerKey, EffectKey, Timestamp};

use crate::world::World;

/// A message that a worker was handed.
#[derive(Clone, Copy)]
pub(super) struct Dispatch<'w> {
    pub(super) customer: &'w CustomerKey,
    pub(super) effect: EffectKey,
    pub(super) attempt: u32,
    pub(super) at: Timestamp,
    pub(super) message: &'w MessageGranted,
}

impl fmt::Display for Dispatch<'_> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (customer, effect, at) = (&self.customer.customer, self.effect, self.at);
        let (purpose, channel) = (&self.message.purpose, &self.message.channel);
        write!(
            formatter,
            "effect {effect} of {customer} ({purpose}, {channel}) at {at}"
        )
    }
}

/// Shows each dispatch with what the journal says of its customer before it.
pub(super) fn look_at_each<'w>(
    world: &'w World,
    mut look: impl FnMut(Dispatch<'w>, &[&'w Fact]) -> Result<(), String>,
) -> Result<(), String> {
    let mut before: BTreeMap<&CustomerKey, Vec<&Fact>> = BTreeMap::new();
    let mut granted = BTreeMap::new();
    for (_, customer, fact) in &world.oracle.facts {
        let before = before.entry(customer).or_default();
        if let FactBody::Effect(EffectFact::MessageGranted(message)) = &fact.body {
            granted.insert((customer, EffectKey::from(fact.sequence)), message);
        }
        if let FactBody::Effect(EffectFact::Claimed {
            effect, attempt, ..
        }) = &fact.body
            && let Some(message) = granted.get(&(customer, *effect))
            && went_out(world, customer, *effect, *attempt)
        {
            let dispatch = Dispatch {
                customer,
                effect: *effect,
                attempt: *attempt,
                at: fact.stamp,
                message,
            };
            look(dispatch, before)?;
        }
        before.push(fact);
    }
    Ok(())
}

/// Whether an attempt was handed to a worker.
pub(super) fn went_out(
    world: &World,
    customer: &CustomerKey,
    effect: EffectKey,
    attempt: u32,
) -> bool {
    let attempts = world.oracle.dispatches.get(&(customer.clone(), effect));
    attempts.is_some_and(|attempts| attempts.contains(&attempt))
}
