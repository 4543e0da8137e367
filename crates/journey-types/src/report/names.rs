//! The metrics, dimensions and intervals of reports, with their names in the API.
//!
//! The comment of a variant is the definition that the console and `journeyctl` show.
//!
//! The positions of metrics and dimensions are stored, so add new ones at the end.

use std::fmt;
use std::str::FromStr;

use super::InvalidReport;
use crate::MessageStatus;

macro_rules! named {
    ($(#[$doc:meta])* $name:ident in $field:literal {
        $($(#[doc = $variant_doc:literal])* $variant:ident = $text:literal,)*
    }) => {
        $(#[$doc])*
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub enum $name {
            $($(#[doc = $variant_doc])* $variant,)*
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

            /// The definition for users.
            #[must_use]
            pub const fn definition(self) -> &'static str {
                match self {
                    $(Self::$variant => concat!($($variant_doc),*).trim_ascii(),)*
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
        /// Entries into the journey, including the holdout. A customer can enter several times.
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
        /// Messages that left for their recipient, including the delivered and the bounced ones.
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
        /// Messages that a person opened or clicked.
        Opened = "opened",
        /// Messages in which a person clicked a link.
        Clicked = "clicked",
        /// Messages through which the customer opted out.
        Unsubscribed = "unsubscribed",
        /// Events that reached a goal. An event counts once for a goal, however many instances the
        /// customer has.
        Goals = "goals",
        /// The value of the conversions, whether or not a message preceded them. Journeys can share
        /// an order, so their values do not add up.
        Revenue = "revenue",
        /// Messages that the recipient reported as spam.
        Complained = "complained",
        /// Clicked links. Each link of a message counts once.
        LinkClicked = "link_clicked",
        /// The part of `goals` that preceded the journey's first message to the customer.
        GoalsBeforeMessage = "goals_before_message",
        /// The part of `revenue` that preceded the journey's first message to the customer.
        RevenueBeforeMessage = "revenue_before_message",
        /// Messages that a privacy proxy or a scanner opened. Such an open proves no reader.
        MachineOpened = "machine_opened",
        /// All orders, with or without a message. Refunds do not reduce the number.
        Orders = "orders",
        /// The value of all orders, less refunds.
        TotalRevenue = "total_revenue",
        /// Orders that are attributed to a message: to the last click, else to the last open, else
        /// to the last message sent. An order has at most one such message.
        AttributedOrders = "attributed_orders",
        /// The value of the attributed orders, less their refunds.
        AttributedRevenue = "attributed_revenue",
        /// Customers who became subscribers.
        SubscribersGained = "subscribers_gained",
        /// Customers who stopped being subscribers.
        SubscribersLost = "subscribers_lost",
    }
}

impl Metric {
    /// The metrics of messages by which customers can be segmented.
    pub const OF_RECIPIENTS: [Self; 9] = [
        Self::Sent,
        Self::Delivered,
        Self::Opened,
        Self::Clicked,
        Self::LinkClicked,
        Self::Unsubscribed,
        Self::Bounced,
        Self::Complained,
        Self::MachineOpened,
    ];

    /// The metrics that belong to a workspace, and to none of its journeys.
    pub const OF_WORKSPACE: [Self; 4] = [
        Self::Orders,
        Self::TotalRevenue,
        Self::SubscribersGained,
        Self::SubscribersLost,
    ];

    /// The metrics that are also counted by mailbox provider.
    pub const OF_PROVIDERS: [Self; 5] = [
        Self::Sent,
        Self::Opened,
        Self::Clicked,
        Self::Bounced,
        Self::Complained,
    ];

    /// Whether the values are millionths of the currency unit.
    #[must_use]
    pub const fn is_amount(self) -> bool {
        matches!(
            self,
            Self::Revenue
                | Self::RevenueBeforeMessage
                | Self::TotalRevenue
                | Self::AttributedRevenue
        )
    }

    /// Whether the metric is counted only from stored format 5 on. Earlier releases reject its name.
    #[must_use]
    pub const fn needs_format_5(self) -> bool {
        self as u32 >= Self::Complained as u32
    }

    /// Whether the metric is counted only from stored format 6 on. Earlier releases reject its name.
    #[must_use]
    pub const fn needs_format_6(self) -> bool {
        self as u32 >= Self::MachineOpened as u32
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
        /// The cause of an exit, of an attribution or of a change of the subscribers.
        Reason = "reason",
        /// The step of an experiment, `(holdout)` or `(canary)`.
        Experiment = "experiment",
        /// The arm of that experiment.
        Arm = "arm",
        /// The clicked link, as the content spells it.
        Link = "link",
        /// The currency of an amount. Amounts of different currencies are never added up.
        Currency = "currency",
        /// The mailbox provider of an email's recipient.
        Provider = "provider",
        /// The journey or broadcast, in a report of several.
        Journey = "journey",
    }
}

impl Dimension {
    /// Whether the dimension exists only from stored format 6 on. Earlier releases reject its name.
    #[must_use]
    pub const fn needs_format_6(self) -> bool {
        self as u32 >= Self::Currency as u32
    }
}

named! {
    /// A number or a status that is derived from metrics.
    Term in "terms" {
        /// One run of a journey for one customer. A customer can have several at once, so a step
        /// can hold more instances than the journey has customers.
        Instance = "instance",
        /// Messages with the result, divided by the sent messages for which it can be measured.
        MessageRate = "message rate",
        /// The conversions of one goal, divided by the entries.
        ConversionRate = "conversion rate",
        /// Arrivals at a step, divided by the entries without the holdout.
        Reach = "reach",
        /// Instances that gave up at a step, divided by all that left it. An instance gives up if
        /// it exits, or if a wait for an event times out and ends the journey. A restart and an
        /// exit by the event of a goal do not count.
        DropOff = "drop-off",
        /// A step has failed today, and for at least 5% of its arrivals in all or 100 times today.
        Failing = "failing",
        /// The revenue per customer in the journey minus that in its holdout, times the customers
        /// in the journey. It covers the whole life of the holdout, with a 95% interval.
        CausedRevenue = "caused revenue",
        /// A customer with an email address that is not suppressed, and with consent to email on
        /// at least one topic.
        Subscriber = "subscriber",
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
