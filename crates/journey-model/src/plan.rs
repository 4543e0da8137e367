//! A journey in the form the engine runs: names resolved, expressions compiled, every step with its
//! targets.
//!
//! A plan is made once per published version and never changes.

pub(crate) mod canonical;
mod cooperation;
mod customer_view;
pub(crate) mod diff;
mod drop_off;
mod embedded_test;
mod event_reads;
mod experiment;
mod expressions;
mod goal;
mod goal_values;
pub(crate) mod graph;
mod listeners;
mod migration;
mod parallel_run;
mod reachability;
pub(crate) mod schedule;

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_expression::{DailyTime, Expression, TriggerKinds, WeekdaySet, Window, ZoneChoice};
use journey_types::{
    CapId, Channel, ContentId, DefinitionVersion, Destination, EventName, JourneyId, QueueId,
    StepId, TimeSpan, Timestamp, Value,
};

pub use self::cooperation::{Ask, ParallelStep, Recipient, StartStep};
pub use self::customer_view::{CustomerView, Eta, MILESTONES, Milestone};
pub use self::embedded_test::{EmbeddedTest, Expectation, ExpectedRequest, Given, GivenKind};
pub use self::event_reads::EventReads;
pub use self::experiment::{Experiment, ExperimentArm, HOLDOUT_WHOLE};
pub use self::goal::Goal;
pub use self::listeners::{EventListeners, Listeners};
pub use self::migration::{Migration, MigrationChoice, TimerRule};
pub use self::parallel_run::ParallelRun;
use self::schedule::Schedule;
use crate::document::care::Restraint;
use crate::document::learning::{DecideStep, PredictionRule};
use crate::document::policy::QuietHours;

/// One published version of a journey.
#[derive(Debug, Clone)]
pub struct Plan {
    /// The journey.
    pub journey: JourneyId,
    /// This version of it.
    pub version: DefinitionVersion,
    /// SHA-256 of the canonical JSON, lower-case hex.
    pub hash: String,
    /// The display title.
    pub title: Option<String>,
    /// The title on the customer's privacy page. Without one, the page omits the journey.
    pub public_title: Option<String>,
    /// Milestones and the reason for messages, as the customer sees them.
    pub customer_view: CustomerView,
    /// The team that owns the journey.
    pub owner: Option<String>,
    /// Whether its `participants` are employees instead of customers.
    pub is_for_employees: bool,
    /// IANA zone for customers without a valid `traits.zone`.
    pub zone: Option<String>,
    /// The triggers in listed order. The first matching rule enrolls the customer.
    pub entry: Vec<EntryRule>,
    /// Several instances per customer, one per key.
    pub key: Option<Expression>,
    /// The behavior on a second entry.
    pub reentry: Reentry,
    /// The conversion goals, in listed order.
    pub goals: Vec<Goal>,
    /// The rules that end an instance at any step, in listed order.
    pub exits: Vec<ExitRule>,
    /// The journey's own policy, in addition to the workspace's policies.
    pub policy: JourneyPolicy,
    /// Whether the document sets `policy.purpose`. If not, the default purpose applies.
    pub names_purpose: bool,
    /// Index of the first step.
    pub start: StepIdx,
    /// The steps in listed order, 1 to 1,000.
    pub steps: Vec<Step>,
    /// The rules for migrating instances from earlier versions, if any.
    pub migration: Option<Migration>,
    /// The campaign of another tool that the journey replaces, if any.
    pub parallel_run: Option<ParallelRun>,
    /// The settings of `prediction`, if the journey configures or reads it.
    pub prediction: Option<PredictionRule>,
    /// Which of its goals, exits and waits listen to which events.
    pub listeners: Listeners,
    /// The fields used from the events that end waits, by step. Set only in a catalog, because
    /// contents read them too.
    pub event_reads: BTreeMap<StepId, EventReads>,
    /// The embedded tests, which are not part of the hash.
    pub tests: Vec<EmbeddedTest>,
}

impl Plan {
    /// The step of that index.
    ///
    /// # Panics
    /// When the index comes from another plan.
    #[must_use]
    pub fn step(&self, step_idx: StepIdx) -> &Step {
        &self.steps[usize::from(step_idx.0)]
    }

    /// The kinds of trigger that supply data: an event or an input.
    pub(crate) fn trigger_kinds(&self) -> TriggerKinds {
        let mut triggers = self.entry.iter().map(|rule| &rule.trigger);
        let is_event = |trigger: &EntryTrigger| matches!(trigger, EntryTrigger::Event { .. });
        TriggerKinds {
            event: triggers.clone().any(is_event),
            api: triggers.any(|trigger| *trigger == EntryTrigger::Api),
        }
    }

    /// The condition of the `qualify` trigger, if any.
    #[must_use]
    pub fn qualification(&self) -> Option<&Expression> {
        let mut rules = self.entry.iter();
        let rule = rules.find(|rule| rule.trigger == EntryTrigger::Qualify)?;
        rule.condition.as_ref()
    }

    /// The time of the first scheduled run after `after`.
    #[must_use]
    pub fn next_run_after(&self, after: Timestamp) -> Option<Timestamp> {
        let schedules = self.entry.iter().filter_map(|rule| match &rule.trigger {
            EntryTrigger::Schedule(schedule) => Some(schedule),
            EntryTrigger::Event { .. }
            | EntryTrigger::Api
            | EntryTrigger::Qualify
            | EntryTrigger::AfterJourney { .. } => None,
        });
        let next = schedules.filter_map(|it| it.next_after(after, self.zone.as_deref()));
        next.min()
    }

    /// The event patterns of its goals, exits, waits and milestones.
    pub fn event_matches(&self) -> impl Iterator<Item = &EventMatch> {
        let exits = self.exits.iter().filter_map(|exit| match &exit.trigger {
            ExitTrigger::Event(matching) => Some(matching),
            ExitTrigger::When(_) => None,
        });
        let waits = self.steps.iter().flat_map(Step::awaited_events);
        let goals = self.goals.iter().map(|goal| &goal.reached_by);
        let others = exits.chain(waits.map(|(_, it)| it));
        goals
            .chain(others)
            .chain(self.customer_view.event_matches())
    }

    /// The triggers for enroll calls, in listed order.
    pub fn api_entries(&self) -> impl Iterator<Item = &EntryRule> {
        let is_api = |rule: &&EntryRule| rule.trigger == EntryTrigger::Api;
        self.entry.iter().filter(is_api)
    }

    /// The index of a step by its id, `None` when this version has no such step.
    #[must_use]
    pub fn step_idx(&self, id: &StepId) -> Option<StepIdx> {
        let position = self.steps.iter().position(|step| step.id == *id)?;
        u16::try_from(position).ok().map(StepIdx)
    }
}

/// The `policy` of a journey.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct JourneyPolicy {
    /// Consent purpose of its messages; the default purpose where none is written.
    pub purpose: String,
    /// The purpose that `confirm_url` grants, if it is not that of the messages.
    pub confirms: Option<String>,
    /// The priority of the journey's messages, from 0 to 100.
    pub priority: u8,
    /// The opt-in frequency caps that apply to the journey.
    pub caps: Vec<CapId>,
    /// The journey's own quiet hours, in addition to those of the policies.
    pub quiet_hours: Option<QuietHours>,
    /// How many of [`HOLDOUT_WHOLE`] customers are held out; 0: none.
    pub holdout: u16,
    /// How the journey is restrained while the customer struggles outside it.
    pub when_struggling_elsewhere: Restraint,
}

/// Position of a step in its plan.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct StepIdx(pub u16);

/// Where an instance goes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Target {
    /// To a step.
    Step(StepIdx),
    /// To the built-in end: the instance completes.
    End,
}

/// A pattern that matches events.
#[derive(Debug, Clone)]
pub struct EventMatch {
    /// The event's name, matched exactly.
    pub event: EventName,
    /// A filter on the event; an error counts as false.
    pub condition: Option<Expression>,
    /// Whether the event must carry the instance's key.
    pub match_key: MatchKey,
}

/// How an event is matched against the key of an instance.
#[derive(Debug, Clone)]
pub enum MatchKey {
    /// The key is ignored.
    Any,
    /// The journey's own `key` expression, evaluated on the event.
    JourneyKey,
    /// Another expression over the event.
    Expression(Expression),
}

/// An `entry` item.
#[derive(Debug, Clone)]
pub struct EntryRule {
    /// The trigger.
    pub trigger: EntryTrigger,
    /// A filter on the event (or the call's input) and the customer; an error counts as false.
    pub condition: Option<Expression>,
}

/// The trigger that enrolls a customer.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum EntryTrigger {
    /// An event of the customer.
    Event {
        /// Its name, matched exactly.
        name: EventName,
        /// A live event older than this (`occurred_at` compared with the stamp) does not enroll.
        max_age: Option<TimeSpan>,
    },
    /// An enroll call.
    Api,
    /// The rule's condition, which becomes true.
    Qualify,
    /// A schedule. Each run enrolls the customers who match the rule's condition.
    Schedule(Schedule),
    /// The end of another journey.
    AfterJourney {
        /// The preceding journey.
        journey: JourneyId,
        /// The accepted outcomes: `completed`, a goal id, `exited` or `exited:<reason>`. An empty
        /// list accepts any completion.
        outcomes: Vec<String>,
    },
}

/// The `reentry` rules.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Reentry {
    /// Whether a key may enter again.
    pub again: Again,
    /// Running instances per key, at least 1.
    pub concurrent: u32,
    /// Entries of one key are at least this far apart.
    pub min_gap: TimeSpan,
    /// The behavior when `concurrent` instances are already running.
    pub on_conflict: OnConflict,
}

/// Whether a key may enter again.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Again {
    /// Yes.
    Always,
    /// No: a key enters only once, across all versions.
    Never,
    /// Yes, automatically, while the journey's `qualify` condition is true.
    WhileQualified,
}

/// How an entry is handled at the `concurrent` limit.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum OnConflict {
    /// Reject the entry.
    Ignore,
    /// End the oldest as `exited:restarted` and enter.
    Restart,
    /// Queue the newest 10 entries until a slot is free.
    Queue,
}

/// An `exit` item.
#[derive(Debug, Clone)]
pub struct ExitRule {
    /// The trigger that ends the instance.
    pub trigger: ExitTrigger,
    /// The reason: the instance ends as `exited:<reason>`.
    pub reason: String,
}

/// The trigger of an exit rule.
#[derive(Debug, Clone)]
pub enum ExitTrigger {
    /// An event.
    Event(EventMatch),
    /// A condition on the customer.
    When(Expression),
}

/// A vertex of the journey.
#[derive(Debug, Clone)]
pub struct Step {
    /// Its id.
    pub id: StepId,
    /// The display title.
    pub title: Option<String>,
    /// The title on the customer's privacy page. Without one, the page omits the step.
    pub public_title: Option<String>,
    /// Explains to the customer why the step's message was sent.
    pub public_reason: Option<crate::document::localized_text::LocalizedText>,
    /// The step's action.
    pub kind: StepKind,
    /// The target after the step completes.
    pub next: Target,
    /// Where a failure leads; `None`: a failing message goes to `next`, any other step parks the
    /// instance.
    pub on_error: Option<Target>,
    /// Limits the time spent in the step.
    pub timeout: Option<StepTimeout>,
    /// When false the step is recorded as skipped and the instance goes to `next`.
    pub only_if: Option<Expression>,
    /// Whether the step is in a loop that has no wait, or that waits only for workers.
    pub loops_without_wait: bool,
}

impl Step {
    /// The awaited events, each with the index of its branch.
    pub fn awaited_events(&self) -> impl Iterator<Item = (u16, &EventMatch)> {
        let branches = if let StepKind::WaitUntil(branches) = &self.kind {
            branches.as_slice()
        } else {
            &[]
        };
        (0..).zip(branches).filter_map(|(idx, branch)| {
            let WaitTrigger::Event { matching, .. } = &branch.trigger else {
                return None;
            };
            Some((idx, matching))
        })
    }
}

/// The `timeout` of a step.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct StepTimeout {
    /// Counted from entering the step.
    pub after: TimeSpan,
    /// The target after the timeout.
    pub next: Target,
}

/// The action of a step. Each kind has a file in `step/`, both in the reader and in the interpreter.
#[derive(Debug, Clone)]
pub enum StepKind {
    /// Requests a message to the customer.
    Message(MessageStep),
    /// Calls a worker or a connector, and waits for the response.
    Call(CallStep),
    /// Creates a human task, and waits for its completion.
    Task(TaskStep),
    /// Waits for a duration or until a time.
    Delay(Delay),
    /// Waits until a branch matches.
    WaitUntil(Vec<WaitBranch>),
    /// Takes the first arm whose condition is true.
    Split(Vec<SplitArm>),
    /// Takes a random arm, which is stable for each customer.
    Experiment(Experiment),
    /// Writes traits, variables or the lifecycle. All values are computed before the first write,
    /// so their order is irrelevant.
    Update(Vec<Assignment>),
    /// Raises an event of this customer in the same turn.
    Emit(EmitStep),
    /// Takes the best arm for the customer.
    Decide(Box<DecideStep>),
    /// Enrolls the customer in another journey.
    StartJourney(StartStep),
    /// Runs several branches concurrently.
    Parallel(ParallelStep),
}

/// A `message` step.
#[derive(Debug, Clone)]
pub struct MessageStep {
    /// The content to send.
    pub content: ContentId,
    /// Channels in order of preference, at least one.
    pub channels: Vec<Channel>,
    /// The message status that the step waits for.
    pub awaits: MessageAwait,
    /// The target if the message is suppressed; `None` means the step's `next`.
    pub refused: Option<Target>,
    /// Whether a pending message, such as a receipt, is still sent after its instance exits.
    pub keep: bool,
    /// Whether the customer's habits determine the channel and the send time.
    pub is_placed_best: bool,
    /// `skip_if`: a copy with one of these problems is skipped. Sorted.
    pub skip_if: Vec<journey_content::CopyProblem>,
    /// The question settings of an `ask` step.
    pub ask: Option<Ask>,
}

/// A `call` step.
#[derive(Debug, Clone)]
pub struct CallStep {
    /// The destination: a worker queue or a connector of the node.
    pub to: Destination,
    /// The request for an `http` connector, which takes the place of `input`.
    pub request: Option<journey_content::CallRequest>,
    /// The call's input, in listed order.
    pub input: Vec<(String, ValueSource)>,
}

/// A `task` step.
#[derive(Debug, Clone)]
pub struct TaskStep {
    /// The queue that receives the task.
    pub queue: QueueId,
    /// The task's deadline.
    pub sla: Option<TaskSla>,
    /// The task's input, in listed order.
    pub input: Vec<(String, ValueSource)>,
}

/// The `sla` of a task.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TaskSla {
    /// Counted from entering the step.
    pub after: TimeSpan,
    /// The queue for an overdue task. With `None`, the task stays and the breach is counted.
    pub escalate: Option<QueueId>,
}

/// The status that a message step waits for before it continues.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum MessageAwait {
    /// The arbiter's grant.
    Granted,
    /// The channel's send confirmation.
    Sent,
    /// The channel's delivery confirmation.
    Delivered,
}

/// A `delay` step.
#[derive(Debug, Clone)]
pub enum Delay {
    /// For a span, then moved into the window.
    For {
        /// How long.
        span: TimeSpan,
        /// Extends the delay to the first instant inside this window.
        window: Option<Window>,
    },
    /// Until an instant computed on entering the step, moved by an offset.
    Until {
        /// The instant: an expression that gives a time.
        at: Expression,
        /// Added to it; may be negative.
        offset: TimeSpan,
    },
    /// Until a local time of day.
    UntilLocal {
        /// The minute of the day.
        time: DailyTime,
        /// Days on which it may end.
        days: WeekdaySet,
        /// The time zone.
        zone: ZoneChoice,
    },
}

/// A branch of `wait_until`; branches are tried in listed order.
#[derive(Debug, Clone)]
pub struct WaitBranch {
    /// The branch's trigger.
    pub trigger: WaitTrigger,
    /// The branch's target.
    pub next: Target,
}

/// The trigger of a wait branch.
#[derive(Debug, Clone)]
pub enum WaitTrigger {
    /// An event.
    Event {
        /// The event pattern.
        matching: EventMatch,
        /// From when events count.
        since: WaitSince,
    },
    /// A condition on the customer, re-evaluated when its dependencies change.
    When {
        /// The condition.
        condition: Expression,
        /// Needs false → true after the wait began.
        rising: bool,
    },
    /// A span from the start of the wait.
    After {
        /// How long.
        span: TimeSpan,
        /// Extends the wait to the first instant inside this window.
        window: Option<Window>,
    },
    /// An instant computed when the wait begins.
    At {
        /// The instant: an expression that gives a time.
        at: Expression,
    },
}

/// The point from which events count for a wait branch.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum WaitSince {
    /// Only events after the wait began.
    Wait,
    /// Also events accepted after the entering event and before the wait began.
    Entry,
}

/// An arm of `split`.
#[derive(Debug, Clone)]
pub struct SplitArm {
    /// The condition; `None` for `else`, which is last.
    pub condition: Option<Expression>,
    /// The arm's target.
    pub next: Target,
}

/// One line of `update`.
#[derive(Debug, Clone)]
pub struct Assignment {
    /// The destination.
    pub place: Place,
    /// The new value; `null` removes a trait or variable.
    pub value: ValueSource,
}

/// The destination of an assignment.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum Place {
    /// A trait of the customer.
    Trait(String),
    /// A variable of the instance.
    Var(String),
    /// The strength of one of the customer's interests.
    Interest(String),
    /// The customer's lifecycle stage.
    Lifecycle,
}

/// A literal or computed value.
#[derive(Debug, Clone)]
pub enum ValueSource {
    /// A literal.
    Literal(Value),
    /// Computed when needed.
    Expression(Expression),
}

/// An `emit` step. An event for the same customer is raised in the same turn.
#[derive(Debug, Clone)]
pub struct EmitStep {
    /// The event's recipient.
    pub to: Recipient,
    /// Its name.
    pub event: EventName,
    /// Its properties in listed order.
    pub properties: Vec<(String, ValueSource)>,
}

/// A reference-counted plan.
pub type SharedPlan = Arc<Plan>;
