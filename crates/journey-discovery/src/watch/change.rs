//! An anomaly in one window, and how anomalies relate to each other.

use std::cmp::Reverse;

use journey_types::TimeSpan;
use serde::{Deserialize, Serialize};

use super::STALL_TIMEOUT;
use crate::names::{Name, Names};
use crate::words::{percent, span};

/// The metric that has changed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ChangeKind {
    /// More customers hit a failure.
    Failure,
    /// More or fewer customers take a transition.
    Transition,
    /// A transition takes more or less time.
    Wait,
    /// Fewer customers continue.
    Stall,
}

impl ChangeKind {
    /// All kinds.
    pub const ALL: [Self; 4] = [Self::Failure, Self::Transition, Self::Wait, Self::Stall];

    /// The name in the API and in metrics.
    #[must_use]
    pub const fn word(self) -> &'static str {
        match self {
            Self::Failure => "failure",
            Self::Transition => "transition",
            Self::Wait => "wait",
            Self::Stall => "stall",
        }
    }
}

/// A sliding window. A sudden change appears in a short one, and a change at low volume in a long
/// one.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Window {
    /// The last 5, 15 or 60 minutes.
    Hour,
    Day,
    Week,
}

impl Window {
    pub(super) const fn word(self) -> &'static str {
        match self {
            Self::Hour => "hour",
            Self::Day => "day",
            Self::Week => "week",
        }
    }

    pub(super) const fn span(self) -> TimeSpan {
        match self {
            Self::Hour => TimeSpan::from_hours(1),
            Self::Day => TimeSpan::from_days(1),
            Self::Week => TimeSpan::from_days(7),
        }
    }
}

/// The quantity that is compared with its baseline.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Metric {
    /// The share of the transitions from a step that lead to a failure.
    Failure(Name, Name),
    /// The share of visits that have a failure, after any step.
    FailedVisits(Name),
    /// The share of the transitions from a step that lead to another step.
    Transition(Name, Name),
    Wait(Name, Name),
    /// The share of customers who soon continue after a step.
    Stall(Name),
}

impl Metric {
    /// The kind, the step and the next step.
    const fn parts(self) -> (ChangeKind, Name, Name) {
        match self {
            Self::Failure(step, next) => (ChangeKind::Failure, step, next),
            Self::FailedVisits(next) => (ChangeKind::Failure, Name::NONE, next),
            Self::Transition(step, next) => (ChangeKind::Transition, step, next),
            Self::Wait(step, next) => (ChangeKind::Wait, step, next),
            Self::Stall(step) => (ChangeKind::Stall, step, Name::NONE),
        }
    }

    /// Whether a change in this direction is reported.
    pub(super) fn reports(self, is_up: bool) -> bool {
        match self {
            Self::Failure(..) | Self::FailedVisits(_) => is_up,
            Self::Stall(_) => !is_up,
            // The first event of a customer depends on the campaigns that are running.
            Self::Transition(step, _) | Self::Wait(step, _) => step != Name::NONE,
        }
    }
}

/// An anomaly after one step.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Change {
    /// The metric that has changed.
    pub kind: ChangeKind,
    /// The step. Empty for a customer's first event, and for a failure after any step.
    pub step: String,
    /// The next step. Empty for a stall.
    pub next: String,
    /// The baseline: a share of customers, or a typical wait in seconds.
    pub usual: f64,
    /// The value in the window.
    pub now: f64,
    /// The difference from the baseline in the window, as a number of customers.
    pub people: u64,
    /// A description.
    pub text: String,
    pub(super) metric: Metric,
    pub(super) window: Window,
}

impl Change {
    #[expect(
        clippy::cast_possible_truncation,
        reason = "a count, and waits up to a day"
    )]
    pub(super) fn new(
        metric: Metric,
        window: Window,
        [usual, now]: [f64; 2],
        n_people: f64,
        names: &Names,
    ) -> Self {
        let (kind, step, next) = metric.parts();
        let (from, to) = (names.text(step), names.text(next));
        let [was, is] = [usual, now].map(|value| {
            if kind == ChangeKind::Wait {
                span((value * 1e3).round() as u64)
            } else {
                percent(value)
            }
        });
        let finding = match metric {
            Metric::Failure(Name::NONE, _) => format!("{is} begin with `{to}`"),
            Metric::FailedVisits(_) => format!("{is} of visits have `{to}`"),
            Metric::Failure(..) | Metric::Transition(..) => {
                format!("after `{from}`, {is} come to `{to}`")
            }
            Metric::Wait(..) => format!("from `{from}` to `{to}` takes {is}"),
            Metric::Stall(_) => format!("after `{from}`, {is} continue within {STALL_TIMEOUT}"),
        };
        let text = match window {
            Window::Hour => format!("{finding}, usually {was}"),
            Window::Day | Window::Week => {
                format!("{finding}, usually {was} (over a {})", window.word())
            }
        };
        Self {
            kind,
            step: from.to_owned(),
            next: to.to_owned(),
            usual,
            now,
            people: n_people.round() as u64,
            text,
            metric,
            window,
        }
    }

    /// Of two changes of one incident, the one with the higher rank describes it.
    pub(super) fn rank(&self) -> (bool, bool, Reverse<Window>, bool, u64) {
        (
            self.kind == ChangeKind::Failure,
            self.kind == ChangeKind::Stall,
            Reverse(self.window),
            !self.step.is_empty(),
            self.people,
        )
    }

    /// Whether both belong to one incident: they have the same step or the same failure, or one is
    /// about the behavior after the other's failure.
    pub(super) fn is_related(&self, other: &Self) -> bool {
        let follows = |failure: &Self, change: &Self| {
            let event = if change.kind == ChangeKind::Failure {
                &change.next
            } else {
                &change.step
            };
            failure.kind == ChangeKind::Failure && failure.next == *event
        };
        self.step == other.step && !self.step.is_empty()
            || follows(self, other)
            || follows(other, self)
    }
}
