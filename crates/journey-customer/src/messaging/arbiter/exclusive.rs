//! Exclusive groups: only the running journey with the highest priority in a group sends messages.

use std::cmp::Reverse;

use journey_model::Plan;
use journey_types::{Channel, InstanceNumber, TimeSpan};

use super::candidate::Candidate;
use super::{Hold, Reason, Verdict};
use crate::journeys::Instance;
use crate::kernel::Turn;

/// Holds a message while another journey of its group has precedence. The held messages are
/// evaluated again when that instance ends, parks or loses priority.
pub(super) fn check_precedence(
    turn: &Turn<'_>,
    candidate: &Candidate<'_>,
    _channels: &[Channel],
) -> Verdict {
    let Some((intent, since)) = candidate.waiting_step() else {
        return Verdict::Allow;
    };
    let journey = &intent.instance.journey;
    let own_rank = rank(turn, intent.plan, intent.instance.number);
    // A parallel run holds back no live journey.
    let catalog = turn.context.catalog;
    let competes =
        |it: &Instance| !catalog.is_parallel_run(&it.journey) || catalog.is_parallel_run(journey);
    for (name, group) in turn.context.catalog.policies.groups_of(journey) {
        let check_recovery = |instance: &Instance| {
            let is_active = instance.parked.is_none() && !instance.held_out;
            let is_other = is_active && instance.journey != *journey && competes(instance);
            let is_in = || {
                group
                    .journeys
                    .iter()
                    .any(|it| it.matches(&instance.journey))
            };
            let plan = turn.plan_of(instance);
            is_other && is_in() && plan.is_some_and(|it| rank(turn, it, instance.number) > own_rank)
        };
        if turn.state().instances.values().any(|it| check_recovery(it)) {
            let longest = group.action.defers_for().unwrap_or(TimeSpan::ZERO);
            return Verdict::Hold(Hold {
                until: since.plus(longest),
                action: group.action,
                reason: Reason::Exclusive(name.to_owned()),
            });
        }
    }
    Verdict::Allow
}

/// The order of precedence: higher priority, then earlier entry.
fn rank(turn: &Turn<'_>, plan: &Plan, number: InstanceNumber) -> (u32, Reverse<InstanceNumber>) {
    let root = turn.root_of(number);
    (turn.priority_of(number, plan), Reverse(root))
}
