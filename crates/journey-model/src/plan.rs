//! A journey in the form the engine runs: names resolved, expressions compiled, every step with its
//! targets.
//!
//! A plan is made once per published version and never changes.

pub(crate) mod canonical;
mod cooperation;
mod customer_view;
mod embedded_test;
mod event_reads;
mod experiment;
mod expressions;
mod goal_values;
mod holdout;
mod listeners;
mod migration;
mod reachability;

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_types::{
    CapId, Channel, ContentId, DefinitionVersion, Destination, EventName, JourneyId, QueueId,
    StepId, TimeSpan, Timestamp, Value,
};

pub use self::cooperation::{Ask, ParallelStep, Recipient, StartStep};
pub use self::customer_view::{CustomerView, Eta, MILESTONES, Milestone};
pub use self::embedded_test::{EmbeddedTest, Expectation, ExpectedRequest, Given, GivenKind};
pub use self::event_reads::EventReads;
pub use self::experiment::{Experiment, ExperimentArm};
pub use self::holdout::HOLDOUT_WHOLE;
pub use self::listeners::{EventListeners, Listeners};
pub use self::migration::{Migration, MigrationChoice, TimerRule};
use crate::calendar::{DailyTime, WeekdaySet, Window, ZoneChoice};
use crate::care::Restraint;
use crate::expression::{Entrances, Expression};
use crate::learning::{DecideStep, PredictionRule};
use crate::policy::QuietHours;
use crate::schedule::Schedule;

/// One published version of a journey.
#[derive(Debug, Clone)]
pub struct Plan {
    /// The journey.
    pub journey: JourneyId,
    /// This version of it.
    pub version: DefinitionVersion,
    /// SHA-256 of the canonical JSON, lower-case hex.
    pub hash: String,
    /// A line for people.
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
    /// Who enters, in listed order; the first matching rule enters.
    pub entry: Vec<EntryRule>,
    /// Several instances per customer, one per key.
    pub key: Option<Expression>,
    /// What happens on a second entry.
    pub reentry: Reentry,
    /// What counts as success, in listed order.
    pub goals: Vec<Goal>,
    /// What ends an instance at any step, in listed order.
    pub exits: Vec<ExitRule>,
    /// What it asks for itself beside what holds for all.
    pub policy: JourneyPolicy,
    /// Whether the document sets `policy.purpose`. If not, the default purpose applies.
    pub names_purpose: bool,
    /// Index of the first step.
    pub start: StepIdx,
    /// The steps in listed order, 1 to 1,000.
    pub steps: Vec<Step>,
    /// How those inside earlier versions move to it, where its author says so.
    pub migration: Option<Migration>,
    /// What `prediction` goes by, if the journey says so or reads it.
    pub prediction: Option<PredictionRule>,
    /// Which of its goals, exits and waits listen to which events.
    pub listeners: Listeners,
    /// What is read of the events that end its waits, by step. Known in a catalog only, for
    /// contents read them too.
    pub event_reads: BTreeMap<StepId, EventReads>,
    /// What its author expects of it; no part of its hash.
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

    /// The ways in that bring something along.
    pub(crate) fn entrances(&self) -> Entrances {
        let mut triggers = self.entry.iter().map(|rule| &rule.trigger);
        let is_event = |trigger: &EntryTrigger| matches!(trigger, EntryTrigger::Event { .. });
        Entrances {
            event: triggers.clone().any(is_event),
            api: triggers.any(|trigger| *trigger == EntryTrigger::Api),
        }
    }

    /// The condition that lets in whoever comes to meet it, if there is one.
    #[must_use]
    pub fn qualification(&self) -> Option<&Expression> {
        let mut rules = self.entry.iter();
        let rule = rules.find(|rule| rule.trigger == EntryTrigger::Qualify)?;
        rule.condition.as_ref()
    }

    /// The next instant behind another at which everybody is asked whether they enter.
    #[must_use]
    pub fn next_wave_after(&self, after: Timestamp) -> Option<Timestamp> {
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

    /// The rules by which an enroll call enters, in listed order.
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
    /// 0 to 100: whose messages come first.
    pub priority: u8,
    /// Caps that it puts itself under, of those that cover nobody else.
    pub caps: Vec<CapId>,
    /// Hours in which it leaves customers alone, beside those of the policies.
    pub quiet_hours: Option<QuietHours>,
    /// How many of [`HOLDOUT_WHOLE`] customers are held out; 0: none.
    pub holdout: u16,
    /// What becomes of it while the customer struggles, and not in it.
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

/// Something that happened, as a condition.
#[derive(Debug, Clone)]
pub struct EventMatch {
    /// The event's name, matched exactly.
    pub event: EventName,
    /// Holds for the event; an error counts as false.
    pub condition: Option<Expression>,
    /// Whether the event must carry the instance's key.
    pub match_key: MatchKey,
}

/// How an event is held against the key of an instance.
#[derive(Debug, Clone)]
pub enum MatchKey {
    /// Not at all.
    Any,
    /// The journey's own `key` expression, evaluated on the event.
    JourneyKey,
    /// Another expression over the event.
    Expression(Expression),
}

/// An `entry` item.
#[derive(Debug, Clone)]
pub struct EntryRule {
    /// What enters.
    pub trigger: EntryTrigger,
    /// Holds for the event (or the input of the call) and the customer; an error counts as false.
    pub condition: Option<Expression>,
}

/// What makes a customer enter.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum EntryTrigger {
    /// An event of the customer.
    Event {
        /// Its name, matched exactly.
        name: EventName,
        /// A live event older than this (by `occurred_at`, against the stamp) enters nothing.
        max_age: Option<TimeSpan>,
    },
    /// An enroll call.
    Api,
    /// The rule's condition, which becomes true.
    Qualify,
    /// The clock, for everybody who meets the rule's condition then.
    Schedule(Schedule),
    /// The end of another journey.
    AfterJourney {
        /// Which.
        journey: JourneyId,
        /// How it ended: `completed`, the id of a goal, `exited` or `exited:<reason>`; none:
        /// completed in whatever way.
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
    /// What to do when `concurrent` instances run.
    pub on_conflict: OnConflict,
}

/// Whether a key may enter again.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Again {
    /// Yes.
    Always,
    /// Once in all time, over all versions.
    Never,
    /// Yes, and by itself for as long as the journey's `qualify` holds.
    WhileQualified,
}

/// What to do with an entry when all places are taken.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum OnConflict {
    /// Refuse it.
    Ignore,
    /// End the oldest as `exited:restarted` and enter.
    Restart,
    /// Keep the newest 10 entries and enter when a place frees.
    Queue,
}

/// A `goals` item.
#[derive(Debug, Clone)]
pub struct Goal {
    /// Its id, unique in the journey.
    pub id: String,
    /// What reaches it.
    pub reached_by: EventMatch,
    /// Counts only until this long after entry, then also after the instance ended; `None`: until
    /// the instance ends.
    pub within: Option<TimeSpan>,
    /// Ends the instance as completed.
    pub exit: bool,
    /// The revenue of a conversion: a number, or an expression on the goal's event.
    pub value: Option<ValueSource>,
}

/// An `exit` item.
#[derive(Debug, Clone)]
pub struct ExitRule {
    /// What ends the instance.
    pub trigger: ExitTrigger,
    /// The reason: the instance ends as `exited:<reason>`.
    pub reason: String,
}

/// What an exit rule listens to.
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
    /// A line for people.
    pub title: Option<String>,
    /// The title on the customer's privacy page. Without one, the page omits the step.
    pub public_title: Option<String>,
    /// Tells the customer why the step's message was sent.
    pub public_reason: Option<crate::public_reason::PublicReason>,
    /// What it does.
    pub kind: StepKind,
    /// Where it leads when done.
    pub next: Target,
    /// Where a failure leads; `None`: a failing message goes to `next`, any other step parks the
    /// instance.
    pub on_error: Option<Target>,
    /// Leaves the step after a while.
    pub timeout: Option<StepTimeout>,
    /// When false the step is recorded as skipped and the instance goes to `next`.
    pub only_if: Option<Expression>,
    /// Whether an instance that leaves it may come back without a wait, or after nothing but
    /// answers of workers.
    pub loops_without_wait: bool,
}

impl Step {
    /// The events that it waits for, each with the place of its branch.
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
    /// Where it leads.
    pub next: Target,
}

/// What a step does. Each kind has its own file in `step/` on the authoring side and in the
/// interpreter.
#[derive(Debug, Clone)]
pub enum StepKind {
    /// Asks for a message to the customer.
    Message(MessageStep),
    /// Lets a program do something, and rests until it answers.
    Call(CallStep),
    /// Gives a person something to do, and rests until it is done.
    Task(TaskStep),
    /// Rests for a time.
    Delay(Delay),
    /// Rests until the first branch holds.
    WaitUntil(Vec<WaitBranch>),
    /// Goes the first arm that holds.
    Split(Vec<SplitArm>),
    /// Goes an arm by chance, the same for a customer each time.
    Experiment(Experiment),
    /// Writes traits, variables or the lifecycle. All values are computed before the first is
    /// written: their order means nothing.
    Update(Vec<Assignment>),
    /// Raises an event of this customer in the same turn.
    Emit(EmitStep),
    /// Goes into the arm that is best for the customer.
    Decide(Box<DecideStep>),
    /// Lets the customer enter another journey.
    StartJourney(StartStep),
    /// Goes several ways at once.
    Parallel(ParallelStep),
}

/// A `message` step.
#[derive(Debug, Clone)]
pub struct MessageStep {
    /// What to say.
    pub content: ContentId,
    /// Channels in order of preference, at least one.
    pub channels: Vec<Channel>,
    /// What the step waits for.
    pub awaits: MessageAwait,
    /// Where a refusal leads; `None`: to the step's `next`.
    pub refused: Option<Target>,
    /// Whether it goes out also when its instance exits before it did: a receipt.
    pub keep: bool,
    /// Whether channel and hour go by the customer's habits.
    pub is_placed_best: bool,
    /// What it asks for, where it was written as `ask`.
    pub ask: Option<Ask>,
}

/// A `call` step.
#[derive(Debug, Clone)]
pub struct CallStep {
    /// Whom it calls: a queue of workers, or a connector of the node.
    pub to: Destination,
    /// The request for an `http` connector, which takes the place of `input`.
    pub request: Option<crate::content::CallRequest>,
    /// What it is given, in listed order.
    pub input: Vec<(String, ValueSource)>,
}

/// A `task` step.
#[derive(Debug, Clone)]
pub struct TaskStep {
    /// Who does it.
    pub queue: QueueId,
    /// Until when it should be done.
    pub sla: Option<TaskSla>,
    /// What it is given, in listed order.
    pub input: Vec<(String, ValueSource)>,
}

/// The `sla` of a task.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TaskSla {
    /// Counted from entering the step.
    pub after: TimeSpan,
    /// Who does it from then on; `None`: it stays where it is, and the delay is counted.
    pub escalate: Option<QueueId>,
}

/// What a message step waits for before it goes on.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum MessageAwait {
    /// The arbiter's grant.
    Granted,
    /// The channel's word that it was sent.
    Sent,
    /// The channel's word that it arrived.
    Delivered,
}

/// A `delay` step.
#[derive(Debug, Clone)]
pub enum Delay {
    /// For a span, then moved into the window.
    For {
        /// How long.
        span: TimeSpan,
        /// Then the first instant inside it.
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
        /// Whose clock.
        zone: ZoneChoice,
    },
}

/// A branch of `wait_until`; branches are tried in listed order.
#[derive(Debug, Clone)]
pub struct WaitBranch {
    /// What the branch waits for.
    pub trigger: WaitTrigger,
    /// Where it leads.
    pub next: Target,
}

/// What a wait branch waits for.
#[derive(Debug, Clone)]
pub enum WaitTrigger {
    /// An event.
    Event {
        /// Which.
        matching: EventMatch,
        /// From when events count.
        since: WaitSince,
    },
    /// A condition on the customer, woken by what it depends on.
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
        /// Then the first instant inside it.
        window: Option<Window>,
    },
    /// An instant computed when the wait begins.
    At {
        /// The instant: an expression that gives a time.
        at: Expression,
    },
}

/// From when on events count for a wait branch.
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
    /// Where it leads.
    pub next: Target,
}

/// One line of `update`.
#[derive(Debug, Clone)]
pub struct Assignment {
    /// What is written.
    pub place: Place,
    /// What it becomes; `null` removes a trait or variable.
    pub value: ValueSource,
}

/// What an `update` writes.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum Place {
    /// A trait of the customer.
    Trait(String),
    /// A variable of the instance.
    Var(String),
    /// How strong an interest of the customer is.
    Interest(String),
    /// The customer's lifecycle stage.
    Lifecycle,
}

/// A value that is written down or computed.
#[derive(Debug, Clone)]
pub enum ValueSource {
    /// As written.
    Literal(Value),
    /// Computed when needed.
    Expression(Expression),
}

/// An `emit` step: the event is this customer's own, in the same turn.
#[derive(Debug, Clone)]
pub struct EmitStep {
    /// Who hears it.
    pub to: Recipient,
    /// Its name.
    pub event: EventName,
    /// Its properties in listed order.
    pub properties: Vec<(String, ValueSource)>,
}

/// A plan as it is shared.
pub type SharedPlan = Arc<Plan>;
