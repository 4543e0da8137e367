//! The input of the arbiter's rules: the sender of a message and, for a journey, its intent.

use journey_model::{JourneyPolicy, Plan, QuietHours};
use journey_types::{CapId, Channel, JourneyId, Timestamp};

use super::Clearance;
use crate::kernel::Turn;
use crate::messaging::arbiter;
use crate::messaging::contact::call::PlannedContact;
use crate::messaging::intent::{Intent, IntentOrigin};

/// A journey, a placement or an external tool, with the settings that policies read.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Sender<'s> {
    /// The name that the `journeys` patterns of policies match.
    pub(crate) journey: &'s JourneyId,
    /// The consent purpose of the message.
    pub(crate) purpose: &'s str,
    /// The opt-in caps that the sender has joined.
    pub(crate) caps: &'s [CapId],
    /// The sender's own quiet hours, in addition to those of the policies.
    pub(crate) quiet_hours: Option<&'s QuietHours>,
    /// The time zone for a customer who has none.
    pub(crate) zone: Option<&'s str>,
}

impl<'s> Sender<'s> {
    /// A version of a journey.
    pub(super) fn of(plan: &'s Plan) -> Self {
        Self {
            zone: plan.zone.as_deref(),
            ..Self::with_policy(&plan.journey, &plan.policy)
        }
    }

    /// A sender that has a `policy` and no time zone.
    pub(super) fn with_policy(journey: &'s JourneyId, policy: &'s JourneyPolicy) -> Self {
        Self {
            journey,
            purpose: &policy.purpose,
            caps: &policy.caps,
            quiet_hours: policy.quiet_hours.as_ref(),
            zone: None,
        }
    }

    /// A tool outside journeyd, to which only the workspace's policies apply.
    pub(in crate::messaging) fn of_contact(contact: &'s PlannedContact) -> Self {
        Self {
            journey: &contact.sender,
            purpose: &contact.purpose,
            caps: &[],
            quiet_hours: None,
            zone: None,
        }
    }
}

/// A message that the rules judge.
#[derive(Debug, Clone, Copy)]
pub(super) struct Candidate<'c> {
    pub(super) sender: Sender<'c>,
    /// The request of a journey step; `None` for a contact that an external tool makes itself.
    pub(super) intent: Option<&'c Intent<'c>>,
}

impl<'c> Candidate<'c> {
    pub(super) fn of(intent: &'c Intent<'c>) -> Self {
        Self {
            sender: Sender::of(intent.plan),
            intent: Some(intent),
        }
    }

    /// The ruling on the recipient that a transactional call has named for the channel, if any.
    pub(super) fn named_permission(&self, turn: &Turn<'_>, channel: &Channel) -> Option<Clearance> {
        let scope = &*self.intent?.scope;
        scope.named_recipient(channel)?;
        Some(arbiter::permission_in(
            turn,
            Some(scope),
            self.sender.purpose,
            channel,
        ))
    }

    /// Whether the message replaces one whose channel has failed.
    fn is_fallback(&self) -> bool {
        self.intent.is_some_and(Intent::is_fallback)
    }

    /// Whether the message has no instance that could wait, and so waits at the dispatch gate.
    pub(super) fn waits_at_gate(&self) -> bool {
        self.is_fallback()
            || self
                .intent
                .is_some_and(|it| it.origin == IntentOrigin::Send)
    }

    /// The intent and the start of its wait, if an instance waits at its step for the ruling.
    pub(super) fn waiting_step(&self) -> Option<(&'c Intent<'c>, Timestamp)> {
        let intent = self.intent?;
        let IntentOrigin::Step { since } = intent.origin else {
            return None;
        };
        Some((intent, since))
    }
}
