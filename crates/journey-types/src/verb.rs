//! The actions that a directive of a bulk operation can request.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::ids::StepId;
use crate::numbers::DefinitionVersion;
use crate::stored;
use crate::time::{TimeSpan, Timestamp};

/// The action of a directive.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
pub enum Verb {
    /// Enrolls customers in the journey, like an enroll call.
    Launch {
        /// The period over which the customers' first steps are spread.
        #[serde(with = "stored::span")]
        over: TimeSpan,
        /// Whether only customers listed in enroll calls enter. Lists go to the partitions and are
        /// never stored in the metadata.
        is_by_list: bool,
    },
    /// Extends a wait by this span. A negative span shortens it.
    WaitLonger(#[serde(with = "stored::span")] TimeSpan),
    /// Moves the end of a wait to this instant.
    WaitUntil(#[serde(with = "stored::instant")] Timestamp),
    /// Limits the remaining wait to this span.
    WaitAtMost(#[serde(with = "stored::span")] TimeSpan),
    /// Shortens the remaining wait by this percentage.
    WaitShorter(u32),
    /// Moves instances to this step.
    SkipTo(#[serde(with = "stored::step")] StepId),
    /// Raises the priority of messages to at least this value.
    Prioritize(u8),
    /// Pauses the journey. Events are retained.
    Pause {
        /// Whether timers keep running and fire on resume. Otherwise they are postponed by the
        /// length of the pause.
        timers_run: bool,
        /// Whether entries by events wait for the resume. Since stored format 4.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        queue_events: bool,
    },
    /// Resumes the journey and reopens it for entries.
    Resume,
    /// Closes the journey to new entries.
    Stop {
        /// Whether running instances are ended.
        ends_running: bool,
    },
    /// Migrates instances to this version, by its rules. In a request, 0 means the newest version.
    Migrate(#[serde(with = "stored::version")] DefinitionVersion),
    /// Promotes the canary version for all new entries. It is stored as [`Self::Publish`].
    Promote,
    /// Directs new entries to a new version.
    Publish {
        /// The new version.
        #[serde(with = "stored::version")]
        version: DefinitionVersion,
        /// The previous version.
        #[serde(with = "stored::version")]
        replaces: DefinitionVersion,
        /// Whether only a share of the entries uses the new version at first.
        is_canary: bool,
    },
    /// Reverts the operation with this number, as far as possible.
    Revert(u32),
}

impl Verb {
    /// The default pause: it holds timers and rejects entries by events.
    pub const PAUSE: Self = Self::Pause {
        timers_run: false,
        queue_events: false,
    };

    /// Parses the argument of `reschedule`: `+60d`, `-2d`, an instant, or a date (midnight UTC).
    ///
    /// # Errors
    /// A message that describes the valid forms.
    pub fn parse_reschedule(text: &str) -> Result<Self, String> {
        if let Some(later) = text.strip_prefix('+') {
            return Ok(Self::WaitLonger(TimeSpan::parse(later)?));
        }
        if let Some(earlier) = text.strip_prefix('-') {
            let by = TimeSpan::parse(earlier)?;
            return Ok(Self::WaitLonger(TimeSpan::from_ms(-by.ms())));
        }
        let at = Timestamp::parse(text).or_else(|| Timestamp::parse(&format!("{text}T00:00:00Z")));
        at.map(Self::WaitUntil).ok_or_else(|| {
            "write `+60d`, `-2d`, a day such as `2027-03-01`, or an instant with its zone such as `2027-03-01T09:00:00Z`".to_owned()
        })
    }

    /// Parses the argument of `accelerate`, such as `50%`.
    ///
    /// # Errors
    /// A message that describes the valid form.
    pub fn parse_percent(text: &str) -> Result<Self, String> {
        let number = text.strip_suffix('%');
        let number = number.and_then(|number| number.trim_end().parse().ok());
        let number = number.filter(|number| (1..=100).contains(number));
        let verb = number.map(Self::WaitShorter);
        verb.ok_or_else(|| "write a percentage, `1%` to `100%`".to_owned())
    }

    /// Whether the action changes the journey's control state, which affects all customers at once.
    #[must_use]
    pub const fn controls(&self) -> bool {
        matches!(
            self,
            Self::Pause { .. }
                | Self::Resume
                | Self::Stop { .. }
                | Self::Promote
                | Self::Publish { .. }
                | Self::Revert(_)
        )
    }

    /// Whether the action stays active after the customer scan: a paced launch or a launch by list.
    #[must_use]
    pub const fn lasts(&self) -> bool {
        matches!(self, Self::Launch { over, is_by_list } if *is_by_list || over.ms() > 0)
    }

    /// Whether a revert needs data with limited retention: a version, or earlier instance states.
    #[must_use]
    pub const fn expires(&self) -> bool {
        matches!(
            self,
            Self::SkipTo(_)
                | Self::Migrate(_)
                | Self::Publish { .. }
                | Self::Stop { ends_running: true }
        )
    }

    /// Returns how far the action shifts a wait that ends at `due_at`.
    #[must_use]
    pub fn moves(&self, due_at: Timestamp, now: Timestamp) -> TimeSpan {
        let left_ms = due_at.since(now).ms().max(0);
        match *self {
            Self::WaitLonger(by) => by,
            Self::WaitUntil(at) => at.since(due_at),
            Self::WaitAtMost(span) => TimeSpan::from_ms((span.ms() - left_ms).min(0)),
            Self::WaitShorter(percent) => TimeSpan::from_ms(
                -(left_ms / 100 * i64::from(percent) + left_ms % 100 * i64::from(percent) / 100),
            ),
            Self::Launch { .. }
            | Self::SkipTo(_)
            | Self::Prioritize(_)
            | Self::Pause { .. }
            | Self::Resume
            | Self::Stop { .. }
            | Self::Migrate(_)
            | Self::Promote
            | Self::Publish { .. }
            | Self::Revert(_) => TimeSpan::ZERO,
        }
    }
}

impl fmt::Display for Verb {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Launch { over, is_by_list } => {
                out.write_str(if *is_by_list {
                    "launch to a list"
                } else {
                    "launch"
                })?;
                if *over > TimeSpan::ZERO {
                    write!(out, " over {over}")?;
                }
                Ok(())
            }
            Self::WaitLonger(by) if by.ms() < 0 => {
                write!(out, "wait {} shorter", TimeSpan::from_ms(-by.ms()))
            }
            Self::WaitLonger(by) => write!(out, "wait {by} longer"),
            Self::WaitUntil(at) => write!(out, "wait until {at}"),
            Self::WaitAtMost(span) => write!(out, "wait {span} at most"),
            Self::WaitShorter(percent) => write!(out, "wait {percent}% shorter"),
            Self::SkipTo(step) => write!(out, "skip to {step}"),
            Self::Prioritize(priority) => write!(out, "raise the priority to {priority}"),
            Self::Pause {
                timers_run,
                queue_events,
            } => out.write_str(match (timers_run, queue_events) {
                (false, false) => "pause",
                (true, false) => "pause with timers running",
                (false, true) => "pause with events queued",
                (true, true) => "pause with timers running and events queued",
            }),
            Self::Resume => out.write_str("resume"),
            Self::Stop {
                ends_running: false,
            } => out.write_str("stop entries"),
            Self::Stop { ends_running: true } => out.write_str("stop and end those inside"),
            Self::Migrate(version) if version.get() == 0 => out.write_str("migrate"),
            Self::Migrate(version) => write!(out, "migrate to version {version}"),
            Self::Promote => out.write_str("promote the canary"),
            Self::Publish {
                version, is_canary, ..
            } => {
                let to = if *is_canary { " as a canary" } else { "" };
                write!(out, "publish version {version}{to}")
            }
            Self::Revert(number) => write!(out, "revert operation {number}"),
        }
    }
}
