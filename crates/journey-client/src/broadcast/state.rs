//! The state of a published broadcast, derived from its journey and its launch.

use jiff::Timestamp;
use journey_proto::v1 as wire;

use crate::client::Client;
use crate::error::ClientError;

/// The state of a published broadcast.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum State {
    /// It has no schedule and has not been launched, for example because the launch failed.
    Ready,
    /// Its scheduled time is in the future.
    Scheduled,
    /// Customers are still entering, or messages wait to be sent.
    Sending,
    /// It is paused.
    Paused,
    /// Every message has an outcome.
    Sent,
    /// It was stopped before anybody entered.
    Cancelled,
    /// It was stopped after customers had entered.
    Stopped,
    /// The state depends on a partition that is missing from a partial result.
    Unknown,
}

impl State {
    /// The name in the CLI's output.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Ready => "ready",
            Self::Scheduled => "scheduled",
            Self::Sending => "sending",
            Self::Paused => "paused",
            Self::Sent => "sent",
            Self::Cancelled => "cancelled",
            Self::Stopped => "stopped",
            Self::Unknown => "unknown",
        }
    }

    /// Whether the message can still be changed, because some copies have not left.
    #[must_use]
    pub const fn is_editable(self) -> bool {
        matches!(
            self,
            Self::Ready | Self::Scheduled | Self::Sending | Self::Paused
        )
    }

    /// Like [`Self::of`] at the current time, and lists the operations itself.
    ///
    /// # Errors
    /// If the call fails.
    pub async fn read(
        client: &Client,
        journey: &wire::Journey,
        open_until: Option<Timestamp>,
    ) -> Result<Self, ClientError> {
        let listed = client.list_operations(Default::default()).await?;
        let now = Timestamp::now();
        let missing = client.partitions_missing();
        Ok(Self::of(
            journey,
            &listed.operations,
            open_until,
            now,
            &missing,
        ))
    }

    /// `open_until` is the time after which the schedule enrolls nobody, or `None` without one.
    /// `missing` has the partitions that `journey` or `operations` omit.
    #[must_use]
    pub fn of(
        journey: &wire::Journey,
        operations: &[wire::Operation],
        open_until: Option<Timestamp>,
        now: Timestamp,
        missing: &[u32],
    ) -> Self {
        let launch = operations.iter().find(|it| launches(it, journey));
        let is_untouched = journey.entered == 0;
        let is_open = open_until.is_some_and(|until| now < until);
        let is_launching = launch.is_some_and(|it| it.partitions_behind > 0);
        let is_paused = journey.paused.is_some() && journey.stopped.is_none();
        if is_paused {
            Self::Paused
        } else if !missing.is_empty() && journey.active == 0 {
            // Customers may have entered in a missing partition, and may still wait there.
            Self::Unknown
        } else if journey.stopped.is_some() && is_untouched {
            Self::Cancelled
        } else if journey.stopped.is_some() {
            Self::Stopped
        } else if is_untouched && is_open {
            Self::Scheduled
        } else if is_untouched && open_until.is_none() && launch.is_none() {
            Self::Ready
        } else if is_open || is_launching || journey.active > 0 {
            Self::Sending
        } else {
            Self::Sent
        }
    }
}

/// When the newest version of a journey was published.
#[must_use]
pub fn published_at(journey: &wire::Journey) -> Timestamp {
    let seconds = journey.published_at.map_or(0, |at| at.seconds);
    Timestamp::from_second(seconds).unwrap_or_default()
}

/// An operation before the publish belongs to a deleted journey with the same id.
fn launches(operation: &wire::Operation, journey: &wire::Journey) -> bool {
    let [launched_at, published_at] =
        [operation.at, journey.published_at].map(|at| at.map(|at| (at.seconds, at.nanos)));
    let is_launch = |directive: &wire::Directive| {
        directive.journey == journey.id
            && matches!(directive.verb, Some(wire::directive::Verb::Launch(_)))
    };
    launched_at >= published_at && operation.directives.iter().any(is_launch)
}
