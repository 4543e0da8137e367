//! Predicts whether and when one customer gets a journey's message, and renders the copy as a send
//! would. Changes nothing.

use journey_content::{CopyProblem, Rendered, SKIP_REASON};
use journey_model::{Plan, SERVICE_PURPOSE};
use journey_types::report::Metric;
use journey_types::{AddressId, Channel, StepId, Timestamp, find_trait};

use super::intent_at;
use crate::journeys::{DryRun, EntryStatus, run_to_message};
use crate::kernel::limits::REVIEW_DEFERRALS_MAX;
use crate::kernel::{Position, Turn};
use crate::messaging::arbiter::{self, Reach, Ruling, impersonal_reason};
use crate::messaging::intent::{Intent, IntentOrigin};

/// The review of a message for one customer of its audience.
#[derive(Debug, Clone)]
pub struct Review {
    /// Whether the message is sent.
    pub outcome: ReviewOutcome,
    /// The copy, if the customer gets to the message and is reachable.
    pub copy: Option<ProofreadCopy>,
    /// The steps before the message whose result is unknown, such as calls.
    pub assumed_steps: Vec<StepId>,
    /// The address to which the customer's copy of a broadcast has left. No other copy goes there.
    pub served_address: Option<AddressId>,
}

/// Whether a customer gets a message. The first reason that applies counts.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ReviewOutcome {
    /// Consent, the address, a holdout or the customer's pause prevents the message.
    Unreachable(Reach),
    /// The customer has entered before, or the send is over.
    Finished,
    /// The customer's local time has passed.
    TimePassed,
    /// The steps do not lead the customer to the message.
    OtherPath,
    /// The copy cannot be rendered, or its template or the step's `skip_if` skips it.
    Unsent,
    /// A rule such as a frequency cap skips the message.
    HeldBack,
    /// The message is sent, unless another customer has the same address.
    Sent(ExpectedSend),
}

/// A message that will be sent.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ExpectedSend {
    /// The chosen channel.
    pub channel: Channel,
    /// The earliest time, before rate limits and warm-ups.
    pub at: Timestamp,
    /// The code of the first rule that defers the message.
    pub deferred_by: Option<String>,
    /// Whether the time of the schedule has passed in the customer's time zone.
    pub is_late: bool,
    /// The address, if the journey sends only one copy to it.
    pub address: Option<AddressId>,
    /// [`Reach::Reachable`] or [`Reach::Unverified`].
    pub reach: Reach,
}

/// One recipient's copy of a message.
#[derive(Debug, Clone)]
pub struct ProofreadCopy {
    /// The channel that reaches the recipient.
    pub channel: Channel,
    /// The stored fields. `None` if the copy cannot be rendered, or its template skips it.
    pub rendered: Option<Rendered>,
    /// Each problem with its description.
    pub problems: Vec<(CopyProblem, String)>,
    /// Whether the copy cannot be rendered without the real result of an assumed step.
    pub is_unchecked: bool,
}

/// Reviews the journey's first message for a customer of its audience.
pub(crate) fn review<'a>(turn: &mut Turn<'a>, plan: &'a Plan) -> Option<Review> {
    let (step, message) = plan.messages().next()?;
    let (mut run, purpose) = (run_to_message(turn, plan), &plan.policy.purpose);
    let mut reach = arbiter::broadcast_reach(turn, purpose, &message.channels);
    if run
        .position
        .as_ref()
        .is_some_and(|position| position.instance.held_out)
    {
        reach = reach.min(Reach::HeldOut);
    }
    // An instance that has entered under an earlier version is reviewed with the edit.
    let intent = run
        .position
        .take()
        .filter(|_| reach >= Reach::Unverified)
        .map(|position| {
            let position = Position {
                plan,
                step,
                ..position
            };
            Intent {
                origin: IntentOrigin::Step { since: run.at },
                ..intent_at(turn, &position, message)
            }
        });
    let (outcome, copy) = match &intent {
        Some(intent) => review_intent(turn, intent, &run, reach),
        None => (ReviewOutcome::OtherPath, None),
    };
    let outcome = match (reach >= Reach::Unverified, run.status) {
        (false, _) => ReviewOutcome::Unreachable(reach),
        (true, EntryStatus::Closed) => ReviewOutcome::Finished,
        (true, EntryStatus::TimePassed) => ReviewOutcome::TimePassed,
        (true, EntryStatus::Open | EntryStatus::Queued) => outcome,
    };
    let is_served = plan.is_broadcast() && run.status == EntryStatus::Closed;
    Some(Review {
        served_address: is_served.then(|| served_address(turn, plan)).flatten(),
        outcome,
        copy,
        assumed_steps: run.assumed_steps,
    })
}

fn served_address(turn: &Turn<'_>, plan: &Plan) -> Option<AddressId> {
    let mut messages = turn.state().contact.messages.values();
    let dispatched = messages.find(|message| {
        message.journey == plan.journey && message.metrics & Metric::Dispatched.bit() != 0
    });
    turn.claimed_id(dispatched?.channel.as_ref()?)
}

/// The outcome and the copy of a reachable customer who gets to the message.
fn review_intent<'a>(
    turn: &mut Turn<'a>,
    intent: &Intent<'a>,
    run: &DryRun<'a>,
    reach: Reach,
) -> (ReviewOutcome, Option<ProofreadCopy>) {
    let purpose = &intent.plan.policy.purpose;
    let channels = arbiter::permitted_channels(turn, intent).unwrap_or_default();
    let Some(channel) = arbiter::reaching_channel(turn, purpose, &channels) else {
        return (ReviewOutcome::HeldBack, None);
    };
    let mut send = ExpectedSend {
        channel: channel.clone(),
        at: run.at,
        deferred_by: None,
        is_late: run.is_late,
        address: None,
        reach,
    };
    // A queued message counts toward the caps itself.
    let is_granted = run.status == EntryStatus::Queued || apply_rules(turn, intent, &mut send);
    if intent.plan.is_broadcast() || (run.is_shared_run && purpose != SERVICE_PURPOSE) {
        send.address = turn.claimed_id(&send.channel);
    }
    let copy = render(turn, intent, &send.channel, &run.assumed_steps);
    let mut problems = copy.problems.iter();
    let is_excluded = problems.any(|(problem, _)| intent.message.skip_if.contains(problem));
    let outcome = if is_excluded || (copy.rendered.is_none() && !copy.is_unchecked) {
        ReviewOutcome::Unsent
    } else if is_granted && !turn.is_in_parallel_run(intent) {
        ReviewOutcome::Sent(send)
    } else {
        ReviewOutcome::HeldBack
    };
    (outcome, Some(copy))
}

/// Asks the arbiter at the time of the send, and again after each deferral. Returns false if it skips
/// the message.
fn apply_rules(turn: &mut Turn<'_>, intent: &Intent<'_>, send: &mut ExpectedSend) -> bool {
    let (now, mut is_granted) = (turn.stamp, true);
    for _ in 0..REVIEW_DEFERRALS_MAX {
        turn.stamp = send.at;
        let ruling = arbiter::rule(turn, intent);
        if let Ruling::Defer { until, reason } | Ruling::Gather { until, reason, .. } = &ruling {
            send.at = send.at.max(*until);
            let code = || impersonal_reason(&reason.code()).to_owned();
            send.deferred_by.get_or_insert_with(code);
        }
        match ruling {
            Ruling::Defer { .. } => continue,
            // Only a broadcast's ruling drops the channels without an address.
            Ruling::Grant { channel, .. } if intent.plan.is_broadcast() => send.channel = channel,
            Ruling::Grant { .. } | Ruling::Gather { .. } => {}
            Ruling::Refuse(_) => is_granted = false,
        }
        break;
    }
    turn.stamp = now;
    is_granted
}

fn render<'a>(
    turn: &mut Turn<'a>,
    intent: &Intent<'a>,
    channel: &Channel,
    assumed_steps: &[StepId],
) -> ProofreadCopy {
    let mut copy = ProofreadCopy {
        channel: channel.clone(),
        rendered: None,
        problems: Vec::new(),
        is_unchecked: false,
    };
    match turn.write(intent, channel) {
        Err(_) if !assumed_steps.is_empty() && needs_only_variables(turn, intent, channel) => {
            copy.is_unchecked = true;
        }
        Err(reason) => copy.problems.push((CopyProblem::RenderFailed, reason)),
        Ok((_, message)) if message.rendered.contains_key(SKIP_REASON) => {}
        Ok((variant, message)) => {
            let find = |problem| {
                let description =
                    turn.find_problem(problem, intent, channel, &variant, &message.rendered)?;
                Some((problem, description))
            };
            copy.problems = CopyProblem::ALL.into_iter().filter_map(find).collect();
            copy.rendered = Some(message.rendered);
        }
    }
    copy
}

/// Whether the content reads variables, and the customer has each trait that it needs.
fn needs_only_variables(turn: &Turn<'_>, intent: &Intent<'_>, channel: &Channel) -> bool {
    let Some(content) = turn.context.catalog.contents.get(&intent.message.content) else {
        return false;
    };
    let reads = content
        .bare_traits()
        .filter(|((own, ..), _)| *own == channel);
    let mut names = reads.filter_map(|(_, read)| read.path.strip_prefix("customer.traits."));
    content.variables().next().is_some()
        && names.all(|name| find_trait(&turn.state().profile.traits, name).is_some())
}
