//! What facts count as.

use std::collections::BTreeMap;

use journey_types::{ContentId, CustomerEvent, MessageStatus, StepId, Timestamp};

use crate::contact::TrackedMessage;
use crate::entry::EntrySource;
use crate::experiment::global_holdout::HoldoutMembership;
use crate::experiment::{ArmRef, ArmResults};
use crate::instance::{Departure, Ending};
use crate::skip_reason::{JourneyPlace, UnmetCondition};
use crate::steering::InstanceChange;

/// What a fact counts as, for the version of the journey that it names.
#[derive(Debug, Clone, Copy, PartialEq)]
pub enum Count<'f> {
    /// An instance entered.
    Entered {
        /// Its first step; `None` where it is held out, and takes none.
        step: Option<&'f StepId>,
        /// Whether another one of the customer was inside already.
        is_beside: bool,
        /// By what it entered.
        entry: &'f EntrySource,
    },
    /// An entry was refused.
    EntryRefused {
        /// For this reason.
        reason: &'f str,
        /// Where; `None` in facts of earlier releases.
        place: Option<&'f JourneyPlace>,
        /// What is known beyond the reason.
        detail: &'f str,
    },
    /// A condition let nothing happen.
    Unmet(&'f UnmetCondition),
    /// An event was raised.
    Raised(&'f CustomerEvent),
    /// An instance went from step to step, or to the end.
    StepMoved {
        /// The step it left.
        from: &'f StepId,
        /// How.
        how: &'f Departure,
        /// The step it came to.
        to: Option<&'f StepId>,
    },
    /// A timer took effect.
    TimerFired,
    /// A goal was reached.
    GoalReached(&'f str, Option<crate::Conversion>),
    /// An instance was parked.
    Parked {
        /// At which step; `None` in facts of earlier releases.
        step: Option<&'f StepId>,
        /// Why.
        reason: &'f str,
    },
    /// A parked instance goes on.
    Retried,
    /// An instance of a paused journey will not see an event.
    EventNotKept,
    /// An instance ended.
    Ended {
        /// The stamp at which it had entered.
        entered_at: Timestamp,
        /// The step it left by ending there.
        left: Option<&'f StepId>,
        /// Whether it was parked until now.
        was_parked: bool,
        /// How.
        ending: &'f Ending,
        /// Whether the customer is inside the journey still.
        is_inside_still: bool,
    },
    /// An instance that was held out ended.
    HoldoutEnded {
        /// Whether the customer is inside the journey still.
        is_inside_still: bool,
    },
    /// An instance was drawn into an arm.
    ArmDrawn {
        /// Which.
        arm: &'f ArmRef,
        /// Whether the customer counts for it from now on.
        is_first: bool,
    },
    /// What a turn adds to the results of arms.
    Results(&'f BTreeMap<ArmRef, ArmResults>),
    /// A message with this content was granted.
    MessageGranted(&'f ContentId),
    /// A message with this content will not go out though it was granted.
    MessageWithdrawn(&'f ContentId),
    /// A message was refused, for this reason.
    MessageRefused(&'f str),
    /// A message left this status, if it had one, for the status that it has now.
    StatusChanged(Option<MessageStatus>, &'f TrackedMessage),
    /// The recipient reported this message as spam.
    Complained(&'f TrackedMessage),
    /// A message has to wait.
    MessageDeferred {
        /// At which step.
        step: &'f StepId,
        /// For this reason.
        reason: &'f str,
    },
    /// A task was not done by its `sla`.
    TaskOverdue,
    /// An operation did something to an instance.
    Touched {
        /// Which operation.
        operation: u32,
        /// Where the instance stood.
        step: &'f StepId,
        /// What became of it.
        change: InstanceChange,
        /// Whether it is the first of its customer.
        is_first: bool,
    },
    /// An operation took an instance from its step.
    MovedOut {
        /// Which step.
        step: &'f StepId,
        /// Whether it was parked there.
        was_parked: bool,
    },
    /// An operation put an instance at a step.
    MovedIn {
        /// Which step.
        step: &'f StepId,
        /// Whether it is parked there.
        is_parked: bool,
        /// Whether it had ended, and comes back beside another one of its customer.
        joins_another: bool,
    },
    /// A revert took an instance from those that had exited for this reason.
    ExitUndone(&'f str),
    /// An instance came from another customer, or went to one.
    Transferred(TransferCount<'f>),
    /// How a customer inside felt, or how her struggle ended.
    Care(&'f crate::CareCounts),
    /// A customer's memberships in the global holdout changed.
    GlobalHoldout {
        /// The memberships that are subtracted.
        before: &'f [HoldoutMembership],
        /// The memberships that are added.
        after: &'f [HoldoutMembership],
    },
    /// A branch began at this step.
    Forked(&'f StepId),
    /// A branch ended: at which step, if at one, and whether it was parked.
    Joined(Option<&'f StepId>, bool),
    /// A trial of a customer is learned from (1) or unlearned (−1).
    Trial(&'f crate::Trial, i8),
    /// A customer's entry in the purchase table, before and after a change.
    Purchases(Option<&'f crate::Purchases>, Option<&'f crate::Purchases>),
}

/// The body of [`Count::Transferred`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct TransferCount<'f> {
    /// Whether it came.
    pub has_come: bool,
    /// Its step; `None` where it is held out.
    pub step: Option<&'f StepId>,
    /// Whether it is parked.
    pub is_parked: bool,
    /// Whether the customer is inside the journey without it.
    pub is_beside: bool,
    /// Whether it is a branch of a `parallel`, which counts only at its step.
    pub is_branch: bool,
}
