//! Every effect was dispatched at least once, or withdrawn with a journaled reason. Its ID is
//! stable: every attempt has the ID of the fact that emitted the effect, also after a merge or a
//! split.

use std::collections::{BTreeMap, BTreeSet};

use journey_customer::messaging::EffectFact;

use crate::oracle::Oracle;
use crate::world::World;

pub(super) fn check(_: &World, oracle: &Oracle) -> Result<(), String> {
    let (mut emitted, mut withdrawn) = (BTreeMap::new(), BTreeSet::new());
    for (effect, fact, journaled) in oracle.effect_facts() {
        let (journey, step) = match fact {
            EffectFact::MessageGranted(it) => (&it.journey, &it.step),
            EffectFact::WorkEmitted(it) => (&it.journey, &it.step),
            EffectFact::Withdrawn { .. } => {
                withdrawn.insert(effect);
                continue;
            }
            _ => continue,
        };
        emitted.insert(effect, ((journey, step, journaled.fact.stamp), journaled));
    }
    for (effect, (_, journaled)) in &emitted {
        if !oracle.dispatches.contains_key(*effect) && !withdrawn.contains(effect) {
            return Err(format!("{journaled} was neither dispatched nor withdrawn"));
        }
    }
    for ((effect, attempt), row) in &oracle.rows {
        let origin = emitted.get(effect).map(|(origin, _)| *origin);
        if origin != Some((&row.journey, &row.step, row.created_at)) {
            return Err(format!(
                "attempt {attempt} of {effect:?} is not the effect of that ID"
            ));
        }
    }
    let recorded = oracle.recorded.iter().map(|(effect, _)| effect);
    let mut with_outcome = recorded.chain(oracle.terminal_outcomes().into_keys());
    match with_outcome.find(|effect| !emitted.contains_key(effect)) {
        None => Ok(()),
        Some(effect) => Err(format!("{effect:?} has an outcome and was never emitted")),
    }
}
