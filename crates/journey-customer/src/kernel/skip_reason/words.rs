//! The descriptions and codes of skip reasons, shared by the server, the CLI and the console.

use std::fmt;

use super::{JourneyPlace, SkipReason};
use crate::kernel::stored_constants::WINDOW_EVENTS_MAX;

/// The description of each reason code.
const REFUSALS: &[(&str, &str)] = &[
    (
        "goal_reached",
        "the customer reached a goal during the pause",
    ),
    (
        "membership_changed",
        "the customer's segment membership changed again during the pause",
    ),
    (
        "pause_queue_full",
        "the customer had the maximum number of entries waiting for the resume",
    ),
    (
        "skipped_at_resume",
        "the journey was resumed without its pending entries",
    ),
    ("trigger_removed", "the journey no longer has this trigger"),
    (
        "another_workspace",
        "the journey is for customers of another workspace",
    ),
    ("cap_reached", "the customer has reached the frequency cap"),
    ("content_skipped", "the template skipped the message"),
    (
        "conflict",
        "the customer was already in the journey, with the maximum number of instances",
    ),
    (
        "customer_too_large",
        "the customer's data exceeded the size limit",
    ),
    (
        "deferred_too_long",
        "the message reached its maximum deferral time",
    ),
    (
        "digest_changed",
        "an item of the digest may no longer be sent",
    ),
    (
        "duplicate_address",
        "the message goes to another customer with the same address",
    ),
    (
        "exclusive",
        "another journey of the exclusive group took priority",
    ),
    ("global_holdout", "the customer is in the global holdout"),
    ("struggle", "help with another problem took priority"),
    (
        "nothing_to_ask",
        "every trait was already known or asked for",
    ),
    (
        "asked_enough",
        "the customer has reached the limit on questions",
    ),
    (
        "better_hour",
        "the customer is more likely to respond at another hour",
    ),
    ("nothing_to_choose", "no arm was eligible"),
    ("exit_rule", "an exit rule already matched"),
    (
        "key_invalid",
        "`key` is not an int, a boolean or a text of 1 to 256 bytes",
    ),
    ("launch_cancelled", "the launch was cancelled or reverted"),
    ("min_gap", "the last entry was less than `min_gap` ago"),
    (
        "model_loading",
        "the node was loading the purchase model after a restart",
    ),
    ("no_consent", "the customer has no consent for this purpose"),
    (
        "no_unsubscribe_link",
        "the marketing email has no unsubscribe link; set the public URL or the connector's `unsubscribe`",
    ),
    (
        "opted_out",
        "the journey has no purpose, and the customer has opted out of everything",
    ),
    (
        "parallel_run",
        "the journey is in a parallel run, and sends nothing",
    ),
    (
        "already_sent",
        "the tool that the journey replaces had already sent the message",
    ),
    ("paused", "the journey was paused"),
    ("quiet_hours", "quiet hours were in effect"),
    (
        "unknown_customer",
        "the customer is unknown; send an `identify` event first",
    ),
    ("customer_erased", "the customer was erased"),
    ("restore_hold", "the cluster is on hold after a restore"),
    ("no_address", "the customer has no address on the channel"),
    ("address_suppressed", "the customer's address is suppressed"),
    ("customer_paused", "the customer has paused messages"),
    (
        "too_many_contacts",
        "the customer has the maximum number of open reservations or counted messages",
    ),
    (
        "already_confirmed",
        "the contact with this idempotency key was already made",
    ),
    (
        "reentry_never",
        "the customer had entered before, and `again` is `never`",
    ),
    ("render_failed", "the message could not be rendered"),
    (
        "identity_pending",
        "another profile with the customer's address could still have had the consent",
    ),
    ("split_pending", "a split of the customer was in progress"),
    ("stopped", "the journey was stopped"),
    (
        "too_deep",
        "too many journeys followed one another without a wait",
    ),
    (
        "too_many_instances",
        "the customer had the maximum number of running instances",
    ),
    (
        "too_many_counted",
        "the customer had the maximum number of messages tracked for frequency caps",
    ),
    (
        "unreachable",
        "the customer could not be reached on any channel",
    ),
    ("delivery_error", "the provider or worker reported an error"),
    ("unpublished", "the content or the purpose was removed"),
    ("where", "the trigger's condition was false"),
];

/// Describes a reason code and its details. A reason without a known code is returned unchanged.
#[must_use]
pub fn describe_reason(reason: &str) -> String {
    let (code, detail) = reason.split_once(": ").unwrap_or((reason, ""));
    let known = REFUSALS.iter().find(|(known, _)| *known == code);
    match known {
        None => reason.to_owned(),
        Some((_, words)) if detail.is_empty() => (*words).to_owned(),
        Some((_, words)) => format!("{words}: {detail}"),
    }
}

/// Describes a counted skip reason for a reader who already knows whether instances are parked.
/// `text` is the full description.
#[must_use]
pub fn describe_cause(code: &str, detail: &str, text: &str) -> String {
    if code == SkipReason::Parked(String::new()).code() {
        describe_reason(detail)
    } else {
        text.to_owned()
    }
}

impl SkipReason {
    /// Every code, in the order of the kinds.
    pub const CODES: [&str; 12] = [
        "condition_false",
        "event_too_old",
        "history_saturated",
        "entry_refused",
        "message_refused",
        "not_evaluated",
        "step_failed",
        "message_lost",
        "parked",
        "message_deferred",
        "zone_unknown",
        "goal_value_invalid",
    ];

    /// The index in [`Self::CODES`].
    #[must_use]
    pub const fn code_idx(&self) -> usize {
        match self {
            Self::ConditionFalse => 0,
            Self::EventTooOld => 1,
            Self::HistorySaturated => 2,
            Self::EntryRefused(_) => 3,
            Self::MessageRefused(_) => 4,
            Self::NotEvaluated(_) => 5,
            Self::StepFailed(_) => 6,
            Self::MessageLost(_) => 7,
            Self::Parked(_) => 8,
            Self::MessageDeferred(_) => 9,
            Self::ZoneUnknown(_) => 10,
            Self::GoalValueInvalid(_) => 11,
        }
    }

    /// The machine-readable code.
    #[must_use]
    pub const fn code(&self) -> &'static str {
        Self::CODES[self.code_idx()]
    }

    /// The detail text, if the reason has one.
    #[must_use]
    pub fn detail(&self) -> Option<&str> {
        match self {
            Self::ConditionFalse | Self::EventTooOld | Self::HistorySaturated => None,
            Self::EntryRefused(detail)
            | Self::MessageRefused(detail)
            | Self::NotEvaluated(detail)
            | Self::StepFailed(detail)
            | Self::MessageLost(detail)
            | Self::Parked(detail)
            | Self::MessageDeferred(detail)
            | Self::GoalValueInvalid(detail)
            | Self::ZoneUnknown(detail) => Some(detail),
        }
    }
}

/// The human-readable description.
impl fmt::Display for SkipReason {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::ConditionFalse => formatter.write_str("the condition was false"),
            Self::EventTooOld => formatter.write_str(
                "the event was older than the trigger's `max_age`, by default 72 hours in a \
                 journey that sends; to allow older events, set `max_age` on an event trigger",
            ),
            Self::HistorySaturated => write!(
                formatter,
                "the condition counts up to {WINDOW_EVENTS_MAX} events, and there were more"
            ),
            Self::EntryRefused(reason) => formatter.write_str(&describe_reason(reason)),
            Self::MessageRefused(reason) => {
                write!(
                    formatter,
                    "the message was skipped: {}",
                    describe_reason(reason)
                )
            }
            Self::NotEvaluated(reason) => {
                write!(formatter, "the condition could not be evaluated: {reason}")
            }
            Self::StepFailed(reason) => {
                write!(formatter, "the step failed: {}", describe_reason(reason))
            }
            Self::MessageLost(reason) => {
                let reason = describe_reason(reason);
                write!(formatter, "the message failed on every channel: {reason}")
            }
            Self::Parked(reason) => write!(formatter, "parked: {}", describe_reason(reason)),
            Self::MessageDeferred(reason) => {
                write!(
                    formatter,
                    "the message was deferred: {}",
                    describe_reason(reason)
                )
            }
            Self::GoalValueInvalid(reason) => {
                write!(formatter, "the goal counted without its value: {reason}")
            }
            Self::ZoneUnknown(text) => write!(
                formatter,
                "the customer's time zone is invalid and is ignored: {text}"
            ),
        }
    }
}

impl JourneyPlace {
    /// The machine-readable kind: `event`, `enroll`, `qualify`, `schedule`, `journey`, `exit`,
    /// `goal` or `step`.
    #[must_use]
    pub const fn kind(&self) -> &'static str {
        match self {
            Self::Event(_) => "event",
            Self::Enrollment => "enroll",
            Self::Qualified => "qualify",
            Self::Scheduled => "schedule",
            Self::AfterJourney(_) => "journey",
            Self::Exit(_) => "exit",
            Self::Goal(_) => "goal",
            Self::Step(_) => "step",
        }
    }

    /// Its name; empty for enroll calls, `qualify` and `schedule`.
    #[must_use]
    pub fn name(&self) -> &str {
        match self {
            Self::Event(name) => name.as_str(),
            Self::Enrollment | Self::Qualified | Self::Scheduled => "",
            Self::AfterJourney(journey) => journey.as_str(),
            Self::Exit(name) | Self::Goal(name) => name,
            Self::Step(id) => id.as_str(),
        }
    }
}

impl fmt::Display for JourneyPlace {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.name() {
            "" => formatter.write_str(self.kind()),
            name => write!(formatter, "{} {name}", self.kind()),
        }
    }
}
