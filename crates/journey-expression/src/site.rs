//! The position of an expression in a document, and the names that are available there.

use std::collections::BTreeSet;

use journey_types::{JourneyId, SegmentId, Verb};

use crate::budget::Budget;
use crate::node::Place;

/// The position of an expression in a document.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Position {
    /// `where` of an entry: the event and the customer, before there is an instance.
    EntryWhere,
    /// `where` of an entry by `api`: the input of the call and the customer, before there is an
    /// instance.
    EnrollWhere,
    /// `where` of an entry by `schedule`: the customer, before there is an instance.
    ScheduleWhere,
    /// `qualify` of an entry: the customer alone, watched, before there is an instance.
    Qualify,
    /// `when` of a segment: the customer alone, watched.
    Segment,
    /// The journey's `key`: the event, or the input of an enroll call, alone.
    Key,
    /// `match_key` with an expression of its own: the incoming event alone.
    MatchKey,
    /// `where` of a wait branch, a goal or an exit by event: everything.
    EventWhere,
    /// `when` of an exit: watched, so without event and clock.
    ExitWhen,
    /// `when` of a wait branch: watched, so without event and clock.
    WaitWhen,
    /// `at` of a wait branch, `until` of a delay: everything but the event.
    Instant,
    /// `only_if`, `when` of a split, values of `update` and `emit`: everything but the event.
    Step,
    /// The filter inside a `history` call: the event alone.
    HistoryFilter,
    /// The `address` of a channel: the customer alone.
    Address,
    /// The `where` of a retention rule: the customer alone.
    Retention,
    /// The `where` or `value` of a goal of the global holdout: only the event.
    HoldoutGoal,
    /// The `value` of a signal.
    Signal,
    /// A policy that is evaluated on the decision log.
    LoggedPolicy,
    /// A field of an `inbound_webhook` document: only the request and the clock.
    InboundWebhook,
}

/// The trigger types of a journey, which determine the data that its instances have.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct TriggerKinds {
    /// By an event: `entry` is that event.
    pub event: bool,
    /// By an enroll call: `input` is the call's input.
    pub api: bool,
}

impl TriggerKinds {
    /// Both.
    pub const ANY: Self = Self {
        event: true,
        api: true,
    };
}

/// The position of an expression and the declarations that it is validated against.
#[derive(Debug, Clone, Copy)]
pub struct Site<'a> {
    /// The position in the document.
    pub position: Position,
    /// The trigger types of the journey.
    pub trigger_kinds: TriggerKinds,
    /// Ids that `journeys.*` may name: published or in the checked files. `None`: not checked.
    pub journeys: Option<&'a BTreeSet<JourneyId>>,
    /// The existing segments. `None`: not checked.
    pub segments: Option<&'a BTreeSet<SegmentId>>,
    /// Global variables that are declared. `None`: not checked.
    pub context: Option<&'a BTreeSet<String>>,
    /// Intents that policies declare. `None`: not checked.
    pub intents: Option<&'a BTreeSet<String>>,
    /// Bad outcomes that policies declare. `None`: not checked.
    pub bad_outcomes: Option<&'a BTreeSet<String>>,
    /// Properties that a schema declares for `event`. `None`: any.
    pub event_properties: Option<&'a BTreeSet<String>>,
    /// Properties that a schema declares for `entry`. `None`: any.
    pub entry_properties: Option<&'a BTreeSet<String>>,
    /// Traits that a schema declares. `None`: any.
    pub traits: Option<&'a BTreeSet<String>>,
    /// The memory budget of the check. `None`: the expression has a budget of its own.
    pub budget: Option<&'a Budget>,
}

/// The first identifier of a path.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Root {
    Event,
    Entry,
    Input,
    Instance,
    Vars,
    Customer,
    History,
    Journeys,
    Context,
    Now,
    Local,
    Emotion,
    Struggle,
    Hesitation,
    Intent,
    Prediction,
    Habits,
    Headers,
    Body,
}

impl Root {
    pub(crate) const ALL: [Self; 19] = [
        Self::Event,
        Self::Entry,
        Self::Input,
        Self::Instance,
        Self::Vars,
        Self::Customer,
        Self::History,
        Self::Journeys,
        Self::Context,
        Self::Now,
        Self::Local,
        Self::Emotion,
        Self::Struggle,
        Self::Hesitation,
        Self::Intent,
        Self::Prediction,
        Self::Habits,
        Self::Headers,
        Self::Body,
    ];

    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Event => "event",
            Self::Entry => "entry",
            Self::Input => "input",
            Self::Instance => "instance",
            Self::Vars => "vars",
            Self::Customer => "customer",
            Self::History => "history",
            Self::Journeys => "journeys",
            Self::Context => "context",
            Self::Now => "now",
            Self::Local => "local",
            Self::Emotion => "emotion",
            Self::Struggle => "struggle",
            Self::Hesitation => "hesitation",
            Self::Intent => "intent",
            Self::Prediction => "prediction",
            Self::Habits => "habits",
            Self::Headers => "headers",
            Self::Body => "body",
        }
    }

    pub(crate) fn of(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|root| root.name() == name)
    }
}

impl<'a> Site<'a> {
    /// A site without declarations, which accepts undeclared names.
    #[must_use]
    pub const fn at(position: Position) -> Self {
        Self {
            position,
            trigger_kinds: TriggerKinds::ANY,
            journeys: None,
            segments: None,
            context: None,
            intents: None,
            bad_outcomes: None,
            event_properties: None,
            entry_properties: None,
            traits: None,
            budget: None,
        }
    }

    /// The site at which the filter of a directive with this verb is compiled.
    #[must_use]
    pub const fn of_filter(verb: &Verb) -> Self {
        Self::at(if matches!(verb, Verb::Launch { .. }) {
            Position::ScheduleWhere
        } else {
            Position::Step
        })
    }

    /// The names that may be used here.
    pub(crate) fn roots(&self) -> impl Iterator<Item = Root> {
        Root::ALL
            .into_iter()
            .filter(|root| self.restriction(*root).is_none())
    }

    /// The root of that name. Outside an inbound webhook, `body` is an unknown name like any other,
    /// for which an error can suggest `event.properties.body`.
    pub(crate) fn root(&self, name: &str) -> Option<Root> {
        let is_webhook = self.position == Position::InboundWebhook;
        Root::of(name).filter(|root| is_webhook || !matches!(root, Root::Headers | Root::Body))
    }

    /// Why a name may not be used here; `None` when it may.
    pub(crate) fn restriction(&self, root: Root) -> Option<&'static str> {
        if self.position == Position::InboundWebhook || matches!(root, Root::Headers | Root::Body) {
            return request_restriction(self.position, root);
        }
        if let Some(reason) = learned_restriction(self.position, root) {
            return Some(reason);
        }
        let TriggerKinds { event, api } = self.trigger_kinds;
        match (self.position, root) {
            (Position::Key, _) => key_restriction(self.trigger_kinds, root),
            (Position::EntryWhere, Root::Input) => {
                Some("an event has no `input`: use `event.properties`")
            }
            (Position::ScheduleWhere, Root::Event | Root::Entry | Root::Input) => {
                Some("a schedule provides no data: use the customer's data")
            }
            (Position::EnrollWhere, Root::Event | Root::Entry) => {
                Some("an enroll call has no event: use `input`")
            }
            (
                Position::MatchKey
                | Position::HistoryFilter
                | Position::EnrollWhere
                | Position::ScheduleWhere
                | Position::Qualify
                | Position::Segment
                | Position::LoggedPolicy
                | Position::Signal
                | Position::HoldoutGoal
                | Position::Retention
                | Position::Address,
                _,
            ) => restriction(self.position, root),
            (_, Root::Input) if !api => Some(
                "only an enroll call provides it, and this journey has no `api: enroll` trigger",
            ),
            (_, Root::Entry) if !event && api => {
                Some("this journey is only entered by enroll calls: use `input`")
            }
            (_, Root::Entry) if !event => Some("this journey has no event trigger"),
            (position, root) => restriction(position, root),
        }
    }

    /// Why a place may not be named here though its root may.
    pub(crate) fn restriction_of(&self, place: Place) -> Option<&'static str> {
        if matches!(place, Place::Learned(_))
            && matches!(self.position, Position::Address | Position::Retention)
        {
            return Some("it is a prediction: define a segment and use `customer.segments`");
        }
        let is_circle = self.position == Position::Segment && place == Place::CustomerSegments;
        is_circle.then_some("a segment cannot refer to other segments: repeat their conditions")
    }

    /// The properties that a schema declares for `event` or `entry`.
    pub(crate) const fn properties_of(&self, is_entry: bool) -> Option<&'a BTreeSet<String>> {
        if is_entry {
            self.entry_properties
        } else {
            self.event_properties
        }
    }
}

const fn key_restriction(trigger_kinds: TriggerKinds, root: Root) -> Option<&'static str> {
    match (root, trigger_kinds.event, trigger_kinds.api) {
        (Root::Event, true, _) | (Root::Input, _, true) => None,
        (_, _, false) => Some("the `key` of a journey can only read `event`"),
        (_, false, true) => {
            Some("the `key` of a journey entered by enroll calls can only read `input`")
        }
        (_, true, true) => Some("the `key` of a journey can only read `event` and `input`"),
    }
}

const fn request_restriction(position: Position, root: Root) -> Option<&'static str> {
    match (position, root) {
        (Position::InboundWebhook, Root::Headers | Root::Body | Root::Now) => None,
        (Position::InboundWebhook, _) => {
            Some("an inbound webhook can only read `headers`, `body` and `now`")
        }
        _ => Some("only an inbound webhook has a request"),
    }
}

const LOG_RESTRICTION: &str =
    "the log has only `event`, with `features`, `context` and `offered` among its properties";
const RETENTION_RESTRICTION: &str = "a retention rule can only read `customer`: for past events, define a segment and use `customer.segments`";

const fn restriction(position: Position, root: Root) -> Option<&'static str> {
    match (position, root) {
        (Position::EventWhere | Position::Key | Position::InboundWebhook, _)
        | (Position::EntryWhere | Position::MatchKey | Position::HistoryFilter, Root::Event) => {
            None
        }
        (Position::Address | Position::Retention, Root::Customer)
        | (Position::Signal | Position::LoggedPolicy | Position::HoldoutGoal, Root::Event) => None,
        (Position::HoldoutGoal, _) => Some("a goal of the global holdout can only read `event`"),
        (Position::LoggedPolicy, _) => Some(LOG_RESTRICTION),
        (Position::Signal, _) => Some("the `value` of a signal can only read `event`"),
        (Position::Address, _) => Some("an address can only read the customer's data"),
        (Position::Retention, _) => Some(RETENTION_RESTRICTION),
        (Position::MatchKey, _) => {
            Some("`match_key` is compared with the instance's key and can only read `event`")
        }
        (Position::HistoryFilter, _) => Some("a `history` filter can only read `event`"),
        (Position::EntryWhere, Root::Entry) => {
            Some("before entry, the triggering event is named `event`")
        }
        (
            Position::EntryWhere
            | Position::EnrollWhere
            | Position::ScheduleWhere
            | Position::Qualify,
            Root::Instance | Root::Vars,
        ) => Some("there is no instance before the entry"),
        (Position::Qualify, Root::Event | Root::Entry | Root::Input) => Some(
            "`qualify` is a condition on the customer: to match an event, use `event: …` with `where`",
        ),
        (Position::Qualify, Root::Local) => Some(
            "`qualify` does not follow the customer's clock: compare a date with `now`, or use a `schedule` trigger",
        ),
        (Position::Segment, Root::Event | Root::Entry | Root::Input) => {
            Some("a segment is a condition on the customer: use `history` for past events")
        }
        (Position::Segment, Root::Instance | Root::Vars) => {
            Some("a segment is a condition on the customer and belongs to no journey")
        }
        (Position::Segment, Root::Local) => Some(
            "a segment does not follow the customer's clock: compare a date with `now`, or use the `where` of a trigger",
        ),
        (Position::Segment | Position::Qualify, Root::Context) => Some(
            "this condition is evaluated continuously for every customer: use the value in a `where`, a `split` or the `when` of a wait",
        ),
        (Position::WaitWhen | Position::ExitWhen, Root::Event) => Some(
            "a `when` is a condition on the customer: to match an event, use `event: …` with `where`",
        ),
        (Position::WaitWhen, Root::Now | Root::Local) => {
            Some("a `when` is not re-evaluated as time passes: use `after` or `at`")
        }
        (Position::ExitWhen, Root::Now | Root::Local) => Some(
            "a `when` is not re-evaluated as time passes: use a goal with `within` or a wait with `after`",
        ),
        (Position::Instant | Position::Step, Root::Event) => Some(
            "there is no current event: use `entry` for the triggering event, or `history.*` for later events",
        ),
        (
            Position::EntryWhere
            | Position::EnrollWhere
            | Position::ScheduleWhere
            | Position::Qualify
            | Position::Segment
            | Position::WaitWhen
            | Position::ExitWhen
            | Position::Instant
            | Position::Step,
            _,
        ) => None,
    }
}

/// Learned values are restricted, because their changes do not re-evaluate conditions.
const fn learned_restriction(position: Position, root: Root) -> Option<&'static str> {
    match (position, root) {
        (Position::Step, Root::Prediction) => None,
        (_, Root::Prediction) => {
            Some("it is computed when a step runs: use it in a `split`, an `only_if` or a `decide`")
        }
        (
            Position::Segment | Position::Qualify | Position::WaitWhen | Position::ExitWhen,
            Root::Habits,
        ) => Some(
            "habits do not trigger re-evaluation: use them in a `where`, a `split` or a `decide`",
        ),
        _ => None,
    }
}
