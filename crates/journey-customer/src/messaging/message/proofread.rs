//! Renders a customer's copy of a journey's message as a send would, and changes nothing.

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_content::{CopyProblem, Rendered, SKIP_REASON};
use journey_model::Plan;
use journey_types::{Channel, EnrollmentId, InstanceNumber, TimeSpan};

use crate::journeys::{Enrollment, EntrySource};
use crate::kernel::{InstanceRef, Turn};
use crate::messaging::arbiter::{self, Reach};
use crate::messaging::effect::FallbackScope;
use crate::messaging::intent::{Intent, IntentOrigin};

/// One recipient's copy of a message.
#[derive(Debug, Clone)]
pub struct ProofreadCopy {
    /// The channel that reaches the recipient.
    pub channel: Channel,
    /// The stored fields. `None` if the copy cannot be rendered, or its template skips it.
    pub rendered: Option<Rendered>,
    /// Each problem with its description.
    pub problems: Vec<(CopyProblem, String)>,
    /// Whether the copy is rendered, and has none of the problems in the step's `skip_if`.
    pub is_sent: bool,
}

/// The copy of the journey's first message. `None` if the message would not reach the customer.
/// Frequency caps and quiet hours depend on the send time, and are not applied.
pub(crate) fn proofread<'a>(turn: &mut Turn<'a>, plan: &'a Plan) -> Option<ProofreadCopy> {
    let intent = first_intent(turn, plan)?;
    let reaches = |it: &Channel| {
        arbiter::reach(turn, &plan.policy.purpose, std::slice::from_ref(it)) >= Reach::Unverified
    };
    let channels = arbiter::permitted_channels(turn, &intent).ok()?;
    let channel = channels.into_iter().find(reaches)?;
    let (rendered, problems) = match turn.write(&intent, &channel) {
        Err(reason) => (None, vec![(CopyProblem::RenderFailed, reason)]),
        Ok((_, message)) if message.rendered.contains_key(SKIP_REASON) => (None, Vec::new()),
        Ok((variant, message)) => {
            let find = |problem| {
                let description =
                    turn.find_problem(problem, &intent, &channel, &variant, &message.rendered)?;
                Some((problem, description))
            };
            let problems: Vec<_> = CopyProblem::ALL.into_iter().filter_map(find).collect();
            (Some(message.rendered), problems)
        }
    };
    let is_excluded = problems
        .iter()
        .any(|(it, _)| intent.message.skip_if.contains(it));
    Some(ProofreadCopy {
        channel,
        is_sent: rendered.is_some() && !is_excluded,
        rendered,
        problems,
    })
}

/// The intent of an instance that a launch or a schedule starts now.
fn first_intent<'a>(turn: &Turn<'a>, plan: &'a Plan) -> Option<Intent<'a>> {
    let (step, message) = plan.messages().next()?;
    let entry = match plan.api_entries().next() {
        Some(_) => EntrySource::Enrolled(Arc::new(Enrollment {
            journey: plan.journey.clone(),
            id: EnrollmentId::new("proofread").ok()?,
            input: BTreeMap::new(),
        })),
        None => EntrySource::Scheduled(turn.stamp),
    };
    Some(Intent {
        instance: InstanceRef {
            number: InstanceNumber::default(),
            journey: plan.journey.clone(),
            version: plan.version,
        },
        plan,
        step,
        message,
        scope: Arc::new(FallbackScope {
            key: None,
            entry,
            entered_at: turn.stamp,
            shift: TimeSpan::ZERO,
            vars: BTreeMap::new(),
            requested_at: None,
            envelope: None,
            pinned: BTreeMap::new(),
        }),
        failed_channels: Vec::new(),
        origin: IntentOrigin::Step { since: turn.stamp },
        gathered: None,
        depth: 0,
    })
}
