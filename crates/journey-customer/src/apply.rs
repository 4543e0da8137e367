//! The second law: what a fact does to the state. The only place where a customer changes.
//!
//! Never fails, never computes with floats, reads nothing but the state and the fact. A released
//! apply never changes its meaning: replicas of different releases must come to the same state.
//! Each family of facts has its own part of it, beside its facts.

mod timeline;

use crate::fact::{Fact, FactBody};
use crate::identity::attribution::attribute;
use crate::state::CustomerState;

/// Changes the state by one fact.
///
/// # Panics
/// When the fact is not exactly the next one of this customer, or speaks of an instance or effect
/// that is not there: a record was lost or doubled.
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
    // Before the change, while the instance it speaks of is still there.
    timeline::remember(state, fact);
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
        FactBody::Standing(fact) => fact.apply(state),
        FactBody::Steering(fact) => fact.apply(state),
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
