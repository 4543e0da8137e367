//! Applies facts to the state. This is the only place where a customer changes.
//!
//! `apply` never fails, uses no floating-point arithmetic, and reads only the state and the fact.
//! Released behavior must never change, because replicas on different releases must reach the same
//! state. Each family of facts implements its part next to its definition.

use super::fact::{Fact, FactBody};
use super::state::CustomerState;
use crate::identity::attribute;
use crate::reporting::record;

/// Changes the state by one fact.
///
/// # Panics
/// If the fact is not the customer's next one, or refers to a missing instance or effect. Either
/// means that a record was lost or duplicated.
pub fn apply(state: &mut CustomerState, fact: &Fact) {
    assert!(
        fact.sequence == state.last_sequence.next(),
        "fact {} of {} after {}",
        fact.sequence,
        state.key,
        state.last_sequence
    );
    assert!(
        fact.stamp >= state.stamp,
        "fact {} of {} is stamped {} before {}",
        fact.sequence,
        state.key,
        fact.stamp,
        state.stamp
    );
    state.last_sequence = fact.sequence;
    state.stamp = fact.stamp;
    // Runs before the change, while the fact's instance still exists.
    record::remember(state, fact);
    match &fact.body {
        FactBody::Created { generation } => state.generation = *generation,
        FactBody::Profile(fact) => fact.apply(state),
        FactBody::History(fact) => fact.apply(state),
        FactBody::Entry(fact) => fact.apply(state),
        FactBody::Instance(fact) => fact.apply(state),
        FactBody::Effect(fact) => fact.apply(state),
        FactBody::Contact(fact) => fact.apply(state),
        FactBody::Address(fact) => fact.apply(state),
        FactBody::Experiment(fact) => fact.apply(state),
        FactBody::Incident(fact) => fact.apply(state),
        FactBody::Conditions(fact) => fact.apply(state),
        FactBody::Overrides(fact) => fact.apply(state),
        FactBody::Branch(fact) => fact.apply(state),
        FactBody::Learning(fact) => fact.apply(state),
        FactBody::Care(fact) => fact.apply(state),
        FactBody::Identity(fact) => fact.apply(state),
        FactBody::Turn(fact) => fact.apply(state),
    }
    attribute(state, &fact.body);
}

#[cfg(test)]
mod tests;
