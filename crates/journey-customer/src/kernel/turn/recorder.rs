//! Records facts. It is the only way in which a turn or a handler changes the customer.

use std::sync::Arc;

use journey_types::{Sequence, Timestamp};

use super::Turn;
use super::budget::Budget;
use super::changes::Changes;
use super::evaluation::EvaluationScratch;
use super::working_copy::Scratch;
use crate::identity::{IdentityFact, TombstoneData};
use crate::kernel::decision::DecideContext;
use crate::kernel::fact::FactBody;
use crate::kernel::state::CustomerState;
use crate::kernel::traces::Change;
use crate::messaging::MessagingScratch;
use crate::reporting::Tally;

/// The fields of a turn that a new fact updates. They are private, so a handler with a recorder can
/// only read the customer and record facts.
pub(crate) struct Recorder<'t> {
    context: &'t DecideContext<'t>,
    stamp: Timestamp,
    state: &'t mut Scratch,
    changes: &'t mut Changes,
    budget: &'t mut Budget,
    evaluation: &'t mut EvaluationScratch,
    messaging: &'t mut MessagingScratch,
    tally: &'t mut Tally,
}

impl Turn<'_> {
    pub(crate) const fn recorder(&mut self) -> Recorder<'_> {
        Recorder {
            context: self.context,
            stamp: self.stamp,
            state: &mut self.state,
            changes: &mut self.changes,
            budget: &mut self.budget,
            evaluation: &mut self.evaluation,
            messaging: &mut self.messaging,
            tally: &mut self.tally,
        }
    }
}

impl Recorder<'_> {
    /// The customer as of the facts so far.
    pub(crate) fn state(&self) -> &CustomerState {
        self.state
    }

    /// Records a fact and applies it at once. The first fact of a customer is that it was created.
    pub(crate) fn record(&mut self, body: impl Into<FactBody>) -> Sequence {
        let body = body.into();
        if !matches!(
            body,
            FactBody::Created { .. } | FactBody::Identity(IdentityFact::TombstoneSet(_))
        ) {
            self.record_creation();
        }
        self.append(body)
    }

    /// Records the fact that must precede all others of a new or pseudonymized customer.
    pub(in crate::kernel) fn record_creation(&mut self) {
        if self.state.last_sequence == Sequence::default() {
            let generation = self.context.generation;
            self.append(FactBody::Created { generation });
        } else if self.state.identity.is_pseudonymized {
            let tombstone = Arc::new(TombstoneData::of(self.state));
            self.append(IdentityFact::TombstoneSet(tombstone).into());
        }
    }

    fn append(&mut self, body: FactBody) -> Sequence {
        let traces = body.meta();
        self.budget.spend_bytes(traces.size_bytes());
        if matches!(traces.change(), Some(Change::Trait(_)))
            || matches!(
                body,
                FactBody::Identity(IdentityFact::HoldingsSet { .. } | IdentityFact::LinkSet { .. })
            )
        {
            self.messaging.mark_profile_changed();
        }
        self.messaging.has_new_holdings |=
            matches!(body, FactBody::Identity(IdentityFact::HoldingsSet { .. }));
        if let Some(change) = traces.change() {
            self.changes.note(change);
            self.evaluation.invalidate(change);
        }
        self.tally.note(self.state, &body, self.context.catalog);
        self.state.record(self.stamp, body)
    }
}
