//! The contribution of each fact to a journey's counts.

use std::collections::BTreeMap;

use journey_types::{ContentId, Currency, CustomerEvent, MessageStatus, StepId, Timestamp};

use super::skip_reason::{JourneyPlace, UnmetCondition};
use crate::insight::{CareCounts, HoldoutMembership, Purchases, Trial};
use crate::journeys::{ArmRef, ArmResults, Departure, Ending, EntrySource, InstanceChange};
use crate::messaging::TrackedMessage;

/// A fact's contribution to the counts of its journey version.
#[derive(Debug, Clone, Copy, PartialEq)]
pub enum Count<'f> {
    /// An instance entered.
    Entered {
        /// The first step; `None` in a holdout.
        step: Option<&'f StepId>,
        /// Whether the customer already had an instance.
        is_secondary: bool,
        /// The cause of the entry.
        entry: &'f EntrySource,
    },
    /// An entry was rejected.
    EntryRefused {
        /// The reason code.
        reason: &'f str,
        /// The entry point; `None` in facts of earlier releases.
        place: Option<&'f JourneyPlace>,
        /// Details of the reason.
        detail: &'f str,
    },
    /// A condition was not met.
    Unmet(&'f UnmetCondition),
    /// An event was raised.
    Raised(&'f CustomerEvent),
    /// An instance went from step to step, or to the end.
    StepMoved {
        /// The step it left.
        from: &'f StepId,
        /// How the instance left the step.
        how: &'f Departure,
        /// The next step.
        to: Option<&'f StepId>,
    },
    /// A timer took effect.
    TimerFired,
    /// A goal was reached.
    GoalReached(&'f str, Option<Conversion>),
    /// An instance was parked.
    Parked {
        /// At which step; `None` in facts of earlier releases.
        step: Option<&'f StepId>,
        /// The reason.
        reason: &'f str,
    },
    /// A parked instance was retried.
    Retried,
    /// An instance of a paused journey will not see an event.
    EventDropped,
    /// An instance ended.
    Ended {
        /// The stamp at which it had entered.
        entered_at: Timestamp,
        /// The step it left by ending there.
        left: Option<&'f StepId>,
        /// Whether it was parked until now.
        was_parked: bool,
        /// How the instance ended.
        ending: &'f Ending,
        /// Whether the customer is still in the journey.
        still_enrolled: bool,
    },
    /// An instance that was held out ended.
    HoldoutEnded {
        /// Whether the customer is still in the journey.
        still_enrolled: bool,
    },
    /// An instance was assigned to an arm.
    ArmDrawn {
        /// The arm.
        arm: &'f ArmRef,
        /// Whether this assignment adds the customer to the arm's count.
        is_first: bool,
    },
    /// A turn's increments to the results of arms.
    Results(&'f BTreeMap<ArmRef, ArmResults>),
    /// A message with this content was granted.
    MessageGranted(&'f ContentId),
    /// A granted message with this content was withdrawn.
    MessageWithdrawn(&'f ContentId),
    /// A message was skipped for this reason.
    MessageRefused(&'f str),
    /// A message left this status, if it had one, for the status that it has now.
    StatusChanged(Option<MessageStatus>, &'f TrackedMessage),
    /// The recipient reported this message as spam.
    Complained(&'f TrackedMessage),
    /// A message was deferred.
    MessageDeferred {
        /// The step.
        step: &'f StepId,
        /// The reason code.
        reason: &'f str,
    },
    /// A task was not done by its `sla`.
    TaskOverdue,
    /// An operation affected an instance.
    Touched {
        /// The operation number.
        operation: u32,
        /// The instance's step before the change.
        step: &'f StepId,
        /// The change.
        change: InstanceChange,
        /// Whether this is the customer's first affected instance.
        is_first: bool,
    },
    /// An operation moved an instance from its step.
    MovedOut {
        /// The step.
        step: &'f StepId,
        /// Whether it was parked there.
        was_parked: bool,
    },
    /// An operation moved an instance to a step.
    MovedIn {
        /// The step.
        step: &'f StepId,
        /// Whether it is parked there.
        is_parked: bool,
        /// Whether an ended instance is restored while its customer has another.
        joins_another: bool,
    },
    /// A revert restored an instance that had exited for this reason.
    ExitUndone(&'f str),
    /// An instance came from another customer, or went to one.
    Transferred(TransferCount<'f>),
    /// The emotion of a customer in the journey, or the end of a struggle.
    Care(&'f CareCounts),
    /// A customer's memberships in the global holdout changed.
    GlobalHoldout {
        /// The memberships that are subtracted.
        before: &'f [HoldoutMembership],
        /// The memberships that are added.
        after: &'f [HoldoutMembership],
    },
    /// The totals of a workspace changed. They have only series.
    Totals,
    /// A branch began at this step.
    Forked(&'f StepId),
    /// A branch ended: at which step, if at one, and whether it was parked.
    Joined(Option<&'f StepId>, bool),
    /// A trial of a customer is learned from (1) or unlearned (−1).
    Trial(&'f Trial, i8),
    /// A customer's entry in the purchase table, before and after a change.
    Purchases(Option<&'f Purchases>, Option<&'f Purchases>),
}

/// The body of [`Count::Transferred`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct TransferCount<'f> {
    /// Whether the instance arrived rather than left.
    pub incoming: bool,
    /// The current step; `None` in a holdout.
    pub step: Option<&'f StepId>,
    /// Whether it is parked.
    pub is_parked: bool,
    /// Whether another instance already counts the customer as in the journey.
    pub is_secondary: bool,
    /// Whether it is a branch of a `parallel`, which counts only at its step.
    pub is_branch: bool,
}

/// The details of a reached goal. They are recorded from stored format 4 on.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Conversion {
    /// The `occurred_at` of the event that reached the goal.
    pub occurred_at: Timestamp,
    /// The goal's value in millionths. It is negative for a refund, and 0 if the goal has no value
    /// or the value could not be evaluated.
    pub value_micros: i64,
    /// Whether the event preceded the journey's first message. Set from stored format 5 on.
    pub is_before_message: bool,
    /// The currency of the value. This and the following fields are set from stored format 6 on.
    pub currency: Option<Currency>,
    /// The position of the event among the customer's recent events.
    pub recent_idx: Option<u32>,
    /// Whether the goal has counted the event for another instance. The conversion then counts only
    /// for the experiment arms of its instance.
    pub is_duplicate: bool,
    /// Whether another goal has counted the event, so that the total of all journeys omits it.
    pub is_shared: bool,
    /// Whether another goal has counted a value for the event.
    pub is_value_shared: bool,
}
