//! One turn: one command on a scratch copy of the customer, on which every fact is applied as soon
//! as it is recorded.
//!
//! The turn therefore always reads the state that its facts produce, and a bug in `apply` surfaces
//! before anything is proposed.
//!
//! ```text
//!   events ──► profile ──► listen (exits, goals, waits) ──► entries ──► ready instances run their steps
//!      ▲                                                                        │
//!      └── emitted ◄── intents (the arbiter rules) ◄── conditions that changed ◄┘
//! ```
//!
//! Start at [`super::phases`], which defines the order.

mod advance;
mod attribution;
mod budget;
pub(crate) mod changes;
mod evaluation;
mod queue;
mod recorder;
mod working_copy;

use std::sync::Arc;

use journey_model::{Plan, Step};
use journey_types::{InstanceNumber, Sequence, Timestamp};
use smallvec::SmallVec;

use self::budget::Budget;
use self::changes::Changes;
use self::evaluation::EvaluationScratch;
pub(crate) use self::evaluation::{ConditionPlace, EvaluationSubject, Evaluator};
pub use self::queue::EMITTED_SOURCE;
use self::queue::Queues;
pub(crate) use self::queue::{Incoming, NewEvent};
pub(crate) use self::recorder::Recorder;
use self::working_copy::Scratch;
use super::command::Reply;
use super::decision::{DecideContext, Decision};
use super::fact::FactBody;
use super::instance_ref::{InstanceRef, PositionRef};
use super::state::CustomerState;
use crate::insight::InsightScratch;
use crate::journeys::{Instance, JourneysScratch};
use crate::messaging::MessagingScratch;
use crate::reporting::Tally;

/// A turn in progress.
pub(crate) struct Turn<'a> {
    pub(crate) context: &'a DecideContext<'a>,
    /// The stamp of every fact of this turn.
    pub(crate) stamp: Timestamp,
    /// The customer as of the facts so far.
    pub(crate) state: Scratch,
    /// Set if the customer exceeds the size limit in a turn that cannot be rejected. Ready
    /// instances are then parked and entries rejected.
    pub(crate) is_over_size: bool,
    pub(crate) changes: Changes,
    pub(crate) budget: Budget,
    pub(crate) queues: Queues<'a>,
    pub(crate) evaluation: EvaluationScratch,
    pub(crate) insight: InsightScratch,
    pub(crate) journeys: JourneysScratch<'a>,
    pub(crate) messaging: MessagingScratch,
    /// This turn's contribution to experiment results.
    pub(super) tally: Tally,
}

/// An instance with its resolved plan and step.
#[derive(Clone)]
pub(crate) struct Position<'a> {
    /// The instance as it was when looked up.
    pub(crate) instance: Arc<Instance>,
    /// Its journey's version.
    pub(crate) plan: &'a Plan,
    /// Its step.
    pub(crate) step: &'a Step,
}

impl Position<'_> {
    /// The deadline of the step's `timeout`, if it has one.
    pub(crate) fn times_out_at(&self) -> Option<Timestamp> {
        let timeout = self.step.timeout?;
        Some(self.counts_from().plus(timeout.after))
    }

    /// The start time of the step's durations.
    pub(crate) fn counts_from(&self) -> Timestamp {
        let Instance {
            step_entered_at,
            delayed_by,
            ..
        } = self.instance.as_ref();
        step_entered_at.plus(*delayed_by)
    }

    /// Whether its version has this goal, and the instance has reached it.
    pub(crate) fn has_reached(&self, goal: &str) -> bool {
        self.plan.goals.iter().any(|it| it.id == goal)
            && !self.instance.open_goals.contains_key(goal)
    }

    /// The subject of the expressions of its step.
    pub(crate) fn subject(&self) -> EvaluationSubject<'_> {
        EvaluationSubject::of(&self.instance, self.plan)
    }

    /// Names the instance in facts.
    pub(crate) fn instance_ref(&self) -> InstanceRef {
        self.instance.to_ref()
    }
}

impl<'a> Turn<'a> {
    /// Opens a turn on a copy of the customer.
    pub(crate) fn open(source: &CustomerState, context: &'a DecideContext<'a>) -> Self {
        let state = source.clone();
        assert!(
            context.stamp >= state.stamp,
            "a turn of {} is stamped {} before {}",
            state.key,
            context.stamp,
            state.stamp
        );
        Self {
            context,
            stamp: context.stamp,
            state: Scratch::new(state),
            is_over_size: false,
            changes: Changes::default(),
            budget: Budget::default(),
            queues: Queues::default(),
            evaluation: EvaluationScratch::default(),
            insight: InsightScratch::default(),
            journeys: JourneysScratch::default(),
            messaging: MessagingScratch::default(),
            tally: Tally::default(),
        }
    }

    /// Makes the turn park instances instead of running them.
    pub(super) fn over_size(mut self) -> Self {
        self.is_over_size = true;
        self
    }

    /// Closes the turn. Unfinished work is journaled and continues at the same stamp.
    pub(super) fn close(mut self, reply: Reply) -> Decision {
        self.pause_if_unfinished();
        if cfg!(debug_assertions) {
            self.assert_all_waiting();
        }
        let (events, state) = self.state.into_parts();
        Decision {
            events,
            state,
            reply,
            needs_stored_messages: self.messaging.needs_stored_messages,
        }
    }

    /// Whether anything has happened in this turn.
    pub(crate) const fn has_recorded(&self) -> bool {
        self.state.has_recorded()
    }

    /// Records a fact and applies it at once. The first fact of a customer is that it was created.
    pub(crate) fn record(&mut self, body: impl Into<FactBody>) -> Sequence {
        self.recorder().record(body)
    }

    /// The customer as of the facts so far.
    pub(crate) const fn state(&self) -> &Scratch {
        &self.state
    }

    /// The instance with its plan and step; `None` if it is not running.
    ///
    /// Also `None` when the adopted catalog does not know its version or step, which a partition
    /// rules out by adopting catalogs in order: such an instance waits until the catalog is there.
    pub(crate) fn position(&self, at: impl Into<PositionRef>) -> Option<Position<'a>> {
        let instance = self.state.instances.get(&at.into().instance)?;
        let plan = self.plan_of(instance)?;
        let step = plan.step(plan.step_idx(&instance.step)?);
        Some(Position {
            instance: Arc::clone(instance),
            plan,
            step,
        })
    }

    /// The version an instance is pinned to.
    pub(crate) fn plan_of(&self, instance: &Instance) -> Option<&'a Plan> {
        let plan = self
            .context
            .catalog
            .plan(&instance.journey, instance.version)?;
        Some(plan.as_ref())
    }

    /// Numbers of all running instances, in order.
    pub(crate) fn running(&self) -> SmallVec<InstanceNumber, 4> {
        self.state.instances.keys().copied().collect()
    }

    /// Schedules an instance to run its current step.
    pub(crate) fn make_ready(&mut self, at: impl Into<PositionRef>) {
        self.queues.ready.insert(at.into(), self.queues.depth);
    }

    /// Journals the turn's contribution to experiment results so far.
    pub(crate) fn record_results(&mut self) {
        for fact in std::mem::take(&mut self.tally).into_facts() {
            self.record(fact);
        }
    }

    /// The root instance of a branch, or the instance itself.
    pub(crate) fn root_of(&self, number: InstanceNumber) -> InstanceNumber {
        self.state
            .instances
            .get(&number)
            .and_then(|it| it.parent)
            .map_or(number, |parent| self.root_of(parent))
    }

    pub(crate) fn root_ref(&self, instance: InstanceRef) -> InstanceRef {
        InstanceRef {
            number: self.root_of(instance.number),
            ..instance
        }
    }

    /// Whether recent events and assignments are recorded. They use space, so they require an
    /// identity document.
    pub(crate) fn prepares_for_merges(&self) -> bool {
        !self.context.catalog.identity.is_empty()
    }
}
