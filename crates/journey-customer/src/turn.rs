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
//! Start at [`advance`], which defines the order.

mod addresses;
mod advance;
mod branches;
mod budget;
mod buffered_events;
mod canary;
mod care;
mod changes;
mod conditions;
mod consent;
mod contact;
pub(crate) mod control;
mod customer_view;
mod deferral;
mod devices;
mod digest;
mod engagement;
mod entries;
mod entry_rules;
mod evaluation;
mod experiments;
mod global_holdout;
mod goals;
mod identity;
mod inbox;
mod intents;
mod late_exits;
mod learning;
mod listen;
pub(crate) mod operations;
mod overdue;
mod pause;
mod profile;
mod queue;
pub(crate) mod reports;
mod reservations;
mod schedule_timers;
mod scratch;
mod standing;
mod suspension;
mod tracking;
mod transitions;
mod waiting;

use std::cell::{OnceCell, RefCell};
use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;

use journey_model::{Operation, Plan, Step, ZONE_TRAITS};
use journey_types::{CapId, CustomerId, InstanceNumber, Sequence, StoredFormat, Timestamp, Value};
use smallvec::SmallVec;

use crate::command::Reply;
use crate::contact::FreedPlace;
use crate::decision::{DecideContext, Decision};
use crate::experiment::tally::Tally;
use crate::fact::FactBody;
use crate::identity::fact::IdentityFact;
use crate::identity::remains::Remains;
use crate::instance::{Instance, PositionRef};
use crate::instance_ref::InstanceRef;
use crate::intent::Intent;
use crate::packed_map::PackedMap;
use crate::skip_reason::UnmetCondition;
use crate::state_source::StateSource;
use crate::traces::Change;

use budget::Budget;
use changes::Changes;
pub(crate) use evaluation::{ConditionPlace, EvaluationSubject};
pub use queue::EMITTED_SOURCE;
pub(crate) use queue::{Incoming, RaisedQueue, Raising};
use scratch::Scratch;
pub use standing::TriggerCondition;

/// A turn in progress.
pub(crate) struct Turn<'a> {
    pub(crate) context: &'a DecideContext<'a>,
    /// The stamp of every fact of this turn.
    pub(crate) stamp: Timestamp,
    /// The customer as of the facts so far.
    state: Scratch,
    /// Set if the customer exceeds the size limit in a turn that cannot be rejected. Ready
    /// instances are then parked and entries rejected.
    is_over_size: bool,
    /// The maximum number of parked instances that this turn retries.
    pub(crate) n_retried_max: u32,
    changes: Changes,
    new_customer: standing::NewCustomer,
    budget: Budget,
    raised: RaisedQueue,
    /// Instances at the start of a step, with the depth of the event that brought them there.
    ready: PackedMap<PositionRef, u8>,
    /// Instances that exhausted their step budget. They run when the turn is continued.
    out_of_steps: PackedMap<PositionRef, u8>,
    intents: Vec<Intent<'a>>,
    /// The length of the chain of raised events that caused the current action.
    depth: u8,
    /// The maximum depth so far. Transitions caused by conditions inherit it.
    deepest: u8,
    /// How many times this turn has paused before.
    round: u32,
    /// Conditions that blocked an action. A `RefCell`, because evaluation takes `&self`.
    unmet: RefCell<Vec<UnmetCondition>>,
    /// This turn's contribution to experiment results.
    tally: Tally,
    /// The last operation applied to the customer.
    followed: u32,
    /// The operation being applied. Journey controls are evaluated as of its request time.
    following: Option<&'a Operation>,
    /// The last operation that the customer was counted for.
    touched_by: u32,
    /// Whether a struggle has ended and the messages it held need a new ruling.
    may_speak_again: bool,
    /// The places under caps that this turn has freed and not yet offered to waiting messages.
    freed_places: Vec<FreedPlace>,
    /// Set while freed places are offered. Holds the times at which the woken digests were due.
    early_wake: Option<BTreeMap<CapId, Timestamp>>,
    /// The instances transferred from another customer, while they catch up with operations.
    arrivals: Option<Range<InstanceNumber>>,
    /// The time at which the instance pauses that end in this turn were lifted.
    lifted_at: Option<Timestamp>,
    /// The due times of root instances, while the turn runs overdue work in a held cluster.
    overdue: Option<BTreeMap<InstanceNumber, Timestamp>>,
    /// For root instances that enter late in a held cluster, the end of their last elapsed wait.
    elapsed_waits: BTreeMap<InstanceNumber, Timestamp>,
    /// The identifiers of the instances that may cause entries. See [`Turn::resolve_owner`].
    owners: BTreeMap<InstanceNumber, Option<CustomerId>>,
    /// The cached time zone from the customer's traits, if any.
    trait_zone: OnceCell<Option<Box<str>>>,
    /// The cached consent by purpose.
    consent: OnceCell<BTreeMap<String, Value>>,
    /// The items of the digest being rendered.
    gathered: Vec<Value>,
    /// The cached segment memberships.
    segments: OnceCell<Vec<Value>>,
    /// Whether the profile has changed since the address book was last compared with it.
    addresses_may_differ: bool,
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

    /// Names the instance in facts.
    pub(crate) fn instance_ref(&self) -> InstanceRef {
        self.instance.to_ref()
    }
}

impl<'a> Turn<'a> {
    /// Opens a turn on a copy of the customer.
    pub(crate) fn open(source: &dyn StateSource, context: &'a DecideContext<'a>) -> Self {
        let state = source.working_copy();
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
            n_retried_max: u32::MAX,
            changes: Changes::default(),
            new_customer: standing::NewCustomer::default(),
            budget: Budget::default(),
            raised: RaisedQueue::default(),
            ready: PackedMap::new(),
            out_of_steps: PackedMap::new(),
            intents: Vec::new(),
            depth: 0,
            deepest: 0,
            round: 0,
            unmet: RefCell::default(),
            tally: Tally::default(),
            followed: 0,
            following: None,
            touched_by: 0,
            may_speak_again: false,
            freed_places: Vec::new(),
            early_wake: None,
            arrivals: None,
            lifted_at: None,
            overdue: None,
            elapsed_waits: BTreeMap::new(),
            owners: BTreeMap::new(),
            trait_zone: OnceCell::new(),
            consent: OnceCell::new(),
            gathered: Vec::new(),
            segments: OnceCell::new(),
            addresses_may_differ: false,
        }
    }

    /// Makes the turn park instances instead of running them.
    pub(crate) fn over_size(mut self) -> Self {
        self.is_over_size = true;
        self
    }

    /// Closes the turn. Unfinished work is journaled and continues at the same stamp.
    pub(crate) fn close(mut self, reply: Reply) -> Decision {
        // An empty turn must stay empty, or it would be retried forever.
        if self.has_recorded() {
            self.record_unmet();
            self.record_results();
            self.record_followed();
            self.drop_expired_savepoints();
            if self.addresses_may_differ {
                self.sync_addresses();
            }
            self.sync_purchases();
            self.close_identity();
        }
        self.pause_if_unfinished();
        if cfg!(debug_assertions) {
            self.assert_everyone_waits();
        }
        let (events, state) = self.state.into_parts();
        Decision {
            events,
            state,
            reply,
        }
    }

    /// Whether anything has happened in this turn.
    pub(crate) const fn has_recorded(&self) -> bool {
        self.state.has_recorded()
    }

    /// Whether the cluster stores address records, message statuses and the items of digests.
    pub(crate) fn stores_messaging(&self) -> bool {
        self.context.stored_format >= StoredFormat::MESSAGING
    }

    /// Records a fact and applies it at once. The first fact of a customer is that it was created.
    pub(crate) fn record(&mut self, body: impl Into<FactBody>) -> Sequence {
        let body = body.into();
        if !matches!(
            body,
            FactBody::Created { .. } | FactBody::Identity(IdentityFact::Exhumed(_))
        ) {
            self.record_creation();
        }
        let traces = body.traces();
        self.budget.spend_bytes(traces.size_bytes());
        self.addresses_may_differ |= matches!(traces.change(), Some(Change::Trait(_)))
            || matches!(
                body,
                FactBody::Identity(IdentityFact::HoldingsSet { .. } | IdentityFact::LinkSet { .. })
            );
        if let Some(change) = traces.change() {
            self.changes.note(change);
            if matches!(change, Change::Trait(name) if ZONE_TRAITS.contains(&name)) {
                self.trait_zone = OnceCell::new();
            }
            if matches!(change, Change::Consent) {
                self.consent = OnceCell::new();
            }
            if matches!(change, Change::Segments) {
                self.segments = OnceCell::new();
            }
        }
        self.tally.note(&self.state, &body, self.context.catalog);
        self.state.record(self.stamp, body)
    }

    fn record_creation(&mut self) {
        if self.state.last_sequence == Sequence::default() {
            let generation = self.context.generation;
            self.record(FactBody::Created { generation });
        } else if self.state.identity.is_pseudonymized {
            self.record(IdentityFact::Exhumed(Arc::new(Remains::of(&self.state))));
        }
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
    pub(crate) fn running(&self) -> SmallVec<[InstanceNumber; 4]> {
        self.state.instances.keys().copied().collect()
    }

    /// Schedules an instance to run its current step.
    pub(crate) fn make_ready(&mut self, at: impl Into<PositionRef>) {
        self.ready.insert(at.into(), self.depth);
    }
}
