//! The metrics, dimensions and intervals of reports, with their names in the API.
//!
//! The positions of metrics and dimensions are stored, so add new ones at the end.

use std::fmt;
use std::str::FromStr;

use super::InvalidReport;
use crate::MessageStatus;

macro_rules! named {
    ($(#[$doc:meta])* $name:ident in $field:literal {
        $($(#[$variant_doc:meta])* $variant:ident = $text:literal,)*
    }) => {
        $(#[$doc])*
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub enum $name {
            $($(#[$variant_doc])* $variant,)*
        }

        impl $name {
            /// Every value, in order.
            pub const ALL: &[Self] = &[$(Self::$variant),*];

            /// The name in the API.
            #[must_use]
            pub const fn as_str(self) -> &'static str {
                match self {
                    $(Self::$variant => $text,)*
                }
            }
        }

        impl fmt::Display for $name {
            fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
                formatter.pad(self.as_str())
            }
        }

        impl FromStr for $name {
            type Err = InvalidReport;

            fn from_str(text: &str) -> Result<Self, InvalidReport> {
                match text {
                    $($text => Ok(Self::$variant),)*
                    _ => Err(InvalidReport {
                        field: $field,
                        problem: format!(
                            "has the unknown value `{text}`; use one of {}",
                            [$($text),*].join(", ")
                        ),
                    }),
                }
            }
        }
    };
}

named! {
    /// A quantity that is counted per hour. A message counts at most once for each metric.
    Metric in "metrics" {
        /// Instances that entered the journey, including those that were held out.
        Entered = "entered",
        /// Instances that entered and were held out.
        HeldOut = "held_out",
        /// Instances that reached the end, or that a goal ended.
        Completed = "completed",
        /// Instances that exited.
        Exited = "exited",
        /// Arrivals at a step.
        StepEntered = "step_entered",
        /// Moves from a step to another step or to the end.
        StepCompleted = "step_completed",
        /// The total time at the step before those moves, in milliseconds.
        StepTimeMs = "step_time_ms",
        /// Messages that were queued.
        Queued = "queued",
        /// Messages that were dispatched to a worker or connector.
        Dispatched = "dispatched",
        /// Messages that a provider accepted, including the delivered ones.
        Sent = "sent",
        /// Messages that were delivered.
        Delivered = "delivered",
        /// Messages that bounced.
        Bounced = "bounced",
        /// Messages that failed.
        Failed = "failed",
        /// Messages that a policy stopped.
        Suppressed = "suppressed",
        /// Messages that were withdrawn.
        Withdrawn = "withdrawn",
        /// Messages that a person opened.
        Opened = "opened",
        /// Messages in which a person clicked a link.
        Clicked = "clicked",
        /// Messages through which the customer opted out.
        Unsubscribed = "unsubscribed",
        /// Goals that were reached.
        Goals = "goals",
        /// The value of those goals, in millionths.
        Revenue = "revenue",
        /// Messages that the recipient reported as spam.
        Complained = "complained",
        /// Clicked links. Each link of a message counts once.
        LinkClicked = "link_clicked",
        /// The part of `goals` that preceded the journey's first message to the customer.
        GoalsBeforeMessage = "goals_before_message",
        /// The value of those goals, in millionths. It is a part of `revenue`.
        RevenueBeforeMessage = "revenue_before_message",
    }
}

impl Metric {
    /// The metrics by which customers can be listed and segmented.
    pub const OF_RECIPIENTS: [Self; 8] = [
        Self::Sent,
        Self::Delivered,
        Self::Opened,
        Self::Clicked,
        Self::LinkClicked,
        Self::Unsubscribed,
        Self::Bounced,
        Self::Complained,
    ];

    /// Whether the values are millionths of the currency unit.
    #[must_use]
    pub const fn is_amount(self) -> bool {
        matches!(self, Self::Revenue | Self::RevenueBeforeMessage)
    }

    /// Whether the metric is counted only from stored format 5 on. Earlier releases reject its name.
    #[must_use]
    pub const fn needs_format_5(self) -> bool {
        self as u32 >= Self::Complained as u32
    }

    /// The bit of the metric in a set of metrics.
    #[must_use]
    pub const fn bit(self) -> u32 {
        1 << self as u32
    }
}

impl From<MessageStatus> for Metric {
    fn from(status: MessageStatus) -> Self {
        match status {
            MessageStatus::Queued => Self::Queued,
            MessageStatus::Dispatched => Self::Dispatched,
            MessageStatus::Sent => Self::Sent,
            MessageStatus::Delivered => Self::Delivered,
            MessageStatus::Bounced => Self::Bounced,
            MessageStatus::Failed => Self::Failed,
            MessageStatus::Suppressed => Self::Suppressed,
            MessageStatus::Withdrawn => Self::Withdrawn,
        }
    }
}

named! {
    /// A property by which counters are grouped or filtered.
    Dimension in "group_by" {
        /// The step of an arrival, a move, a message or the end of an instance.
        Step = "step",
        /// The content id of a message.
        Message = "message",
        /// The channel of a message.
        Channel = "channel",
        /// The goal that was reached, or that ended an instance.
        Goal = "goal",
        /// The reason of an exit.
        Reason = "reason",
        /// The step of an experiment, `(holdout)` or `(canary)`.
        Experiment = "experiment",
        /// The arm of that experiment.
        Arm = "arm",
        /// The clicked link, as the content spells it.
        Link = "link",
    }
}

named! {
    /// The width of a report's buckets.
    Interval in "interval" {
        /// One UTC hour.
        Hour = "hour",
        /// One day in the report's time zone.
        Day = "day",
        /// The whole range.
        Total = "total",
    }
}
