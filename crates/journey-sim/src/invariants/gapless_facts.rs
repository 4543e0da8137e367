//! Each customer's facts are numbered consecutively from 1. Stamps never decrease within a
//! partition, even across sessions. The exception is a paused turn, which resumes with its original
//! stamp.

use std::collections::BTreeMap;

use journey_customer::kernel::{FactBody, TurnFact};

use crate::oracle::Oracle;
use crate::world::World;

pub(super) fn check(_: &World, oracle: &Oracle) -> Result<(), String> {
    let (mut sequences, mut stamps) = (BTreeMap::new(), BTreeMap::new());
    for journaled in &oracle.facts {
        let fact = &journaled.fact;
        let before = sequences
            .insert(&journaled.customer, fact.sequence.get())
            .unwrap_or_default();
        let stamp = stamps.entry(journaled.at.partition).or_insert(fact.stamp);
        let goes_on = fact.body == FactBody::Turn(TurnFact::Resumed);
        if fact.sequence.get() != before + 1 || fact.stamp < *stamp && !goes_on {
            return Err(format!(
                "{journaled} follows fact {before} and the stamp {stamp}"
            ));
        }
        *stamp = fact.stamp.max(*stamp);
    }
    Ok(())
}
