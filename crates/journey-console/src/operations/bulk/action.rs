//! The kinds of operation that a user can start on a journey.

use journey_client::wire;
use journey_types::{DefinitionVersion, TimeSpan, Verb};

use super::Proposal;
use crate::routes;
use crate::shell::address::with_query;
use crate::widgets::ui::Icon;

/// An action has one button and one form, and covers one or more verbs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Action {
    Pause,
    Resume,
    Stop,
    Accelerate,
    Reschedule,
    Launch,
    Migrate,
    Promote,
}

impl Action {
    pub(crate) const ALL: [Self; 8] = [
        Self::Pause,
        Self::Resume,
        Self::Stop,
        Self::Accelerate,
        Self::Reschedule,
        Self::Launch,
        Self::Migrate,
        Self::Promote,
    ];

    /// The action with this name in a URL or in a recommendation.
    pub(crate) fn named(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|it| it.name() == name)
    }

    /// `None` for a publish and a revert, which have no form.
    pub(super) const fn of(verb: &Verb) -> Option<Self> {
        Some(match verb {
            Verb::Pause { .. } => Self::Pause,
            Verb::Resume => Self::Resume,
            Verb::Stop { .. } => Self::Stop,
            Verb::WaitAtMost(_) | Verb::WaitShorter(_) | Verb::SkipTo(_) | Verb::Prioritize(_) => {
                Self::Accelerate
            }
            Verb::WaitLonger(_) | Verb::WaitUntil(_) => Self::Reschedule,
            Verb::Launch { .. } => Self::Launch,
            Verb::Migrate(_) => Self::Migrate,
            Verb::Promote => Self::Promote,
            Verb::Publish { .. } | Verb::Revert(_) => return None,
        })
    }

    const fn name(self) -> &'static str {
        match self {
            Self::Pause => "pause",
            Self::Resume => "resume",
            Self::Stop => "stop",
            Self::Accelerate => "accelerate",
            Self::Reschedule => "reschedule",
            Self::Launch => "launch",
            Self::Migrate => "migrate",
            Self::Promote => "promote",
        }
    }

    pub(crate) const fn label(self) -> &'static str {
        match self {
            Self::Pause => "Pause",
            Self::Resume => "Resume",
            Self::Stop => "Stop",
            Self::Accelerate => "Accelerate",
            Self::Reschedule => "Reschedule",
            Self::Launch => "Launch",
            Self::Migrate => "Migrate",
            Self::Promote => "Promote canary",
        }
    }

    pub(crate) const fn summary(self) -> &'static str {
        match self {
            Self::Pause => "Hold all steps and messages until you resume.",
            Self::Resume => "End a pause or stop, and accept entries again.",
            Self::Stop => "Reject new entries, and optionally end the journey for its customers.",
            Self::Accelerate => "Shorten waits, skip to a step or raise the message priority.",
            Self::Reschedule => "Make the current waits end later, earlier or on a date.",
            Self::Launch => "Enroll a segment, customers who match a condition, or everybody.",
            Self::Migrate => "Move customers from earlier versions to the newest version.",
            Self::Promote => "End the canary, so that all customers enter the newest version.",
        }
    }

    pub(crate) const fn icon(self) -> Icon {
        match self {
            Self::Pause => Icon::Pause,
            Self::Resume => Icon::Play,
            Self::Stop => Icon::Close,
            Self::Accelerate => Icon::Bolt,
            Self::Reschedule => Icon::Clock,
            Self::Launch => Icon::Send,
            Self::Migrate => Icon::Redo,
            Self::Promote => Icon::Flag,
        }
    }

    /// The verb that the form starts with.
    pub(crate) fn default_verb(self) -> Verb {
        match self {
            Self::Pause => Verb::PAUSE,
            Self::Resume => Verb::Resume,
            Self::Stop => Verb::Stop {
                ends_running: false,
            },
            Self::Accelerate => Verb::WaitShorter(50),
            Self::Reschedule => Verb::WaitLonger(TimeSpan::from_days(1)),
            Self::Launch => Verb::Launch {
                over: TimeSpan::ZERO,
                is_by_list: false,
            },
            Self::Migrate => Verb::Migrate(DefinitionVersion::default()),
            Self::Promote => Verb::Promote,
        }
    }

    /// Whether the action can change anything in the journey's current state.
    pub(crate) fn applies_to(self, journey: &wire::Journey) -> bool {
        let is_halted = journey.paused.is_some() || journey.stopped.is_some();
        match self {
            Self::Pause => journey.paused.is_none(),
            Self::Resume => is_halted || !journey.filters.is_empty(),
            Self::Stop | Self::Accelerate | Self::Reschedule => true,
            Self::Launch => !is_halted && !journey.archived,
            Self::Migrate => journey.versions.len() > 1 && journey.canary.is_empty(),
            Self::Promote => !journey.canary.is_empty(),
        }
    }

    /// The action with its default options.
    pub(crate) fn proposal(self, journey: &str, step: &str) -> Proposal {
        Proposal {
            step: step.to_owned(),
            ..Proposal::new(journey, self.default_verb())
        }
    }

    /// The URL of the action's button. An action that needs no input skips its form.
    pub(crate) fn url(self, journey: &str, step: &str) -> String {
        let proposal = self.proposal(journey, step);
        match self {
            Self::Pause | Self::Resume | Self::Migrate | Self::Promote => proposal.url(),
            Self::Stop | Self::Accelerate | Self::Reschedule | Self::Launch => {
                with_query(self.form_url(journey), &[("step", step)])
            }
        }
    }

    pub(super) fn form_url(self, journey: &str) -> String {
        routes::journey_operation(journey, self.name())
    }
}
