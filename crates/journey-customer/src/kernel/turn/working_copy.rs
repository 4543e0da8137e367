//! A turn's working copy of the customer. It dereferences to the state, and only
//! [`Scratch::record`] can change it.

use std::ops::Deref;

use journey_types::{Sequence, Timestamp};

use crate::kernel::apply::apply;
use crate::kernel::fact::{Fact, FactBody};
use crate::kernel::state::CustomerState;

/// A customer as of the facts so far, with these facts.
pub(crate) struct Scratch {
    state: CustomerState,
    facts: Vec<Fact>,
}

impl Scratch {
    pub(super) const fn new(state: CustomerState) -> Self {
        Self {
            state,
            facts: Vec::new(),
        }
    }

    /// Records a fact and applies it at once, so a bug in `apply` surfaces before anything is
    /// proposed.
    pub(super) fn record(&mut self, stamp: Timestamp, body: FactBody) -> Sequence {
        let sequence = self.state.last_sequence.next();
        let fact = Fact {
            sequence,
            stamp,
            body,
        };
        apply(&mut self.state, &fact);
        self.facts.push(fact);
        sequence
    }

    /// Whether there are facts.
    pub(super) const fn has_recorded(&self) -> bool {
        !self.facts.is_empty()
    }

    /// The facts of the turn so far.
    pub(crate) fn facts(&self) -> &[Fact] {
        &self.facts
    }

    pub(super) fn into_parts(self) -> (Vec<Fact>, CustomerState) {
        (self.facts, self.state)
    }
}

impl Deref for Scratch {
    type Target = CustomerState;

    fn deref(&self) -> &CustomerState {
        &self.state
    }
}
