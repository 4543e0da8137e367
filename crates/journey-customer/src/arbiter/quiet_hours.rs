//! Quiet hours: those of all policies, and those by which a journey tightens them.

use journey_model::{HoldAction, QuietHours, ZoneChoice};
use journey_types::{Channel, TimeSpan, Timestamp};

use super::{Candidate, Hold, Reason, Sender, Verdict};
use crate::turn::Turn;

/// Hours that follow on one another are looked through so often; whoever is left alone all day long
/// is looked at again after that.
const ROUNDS_MAX: usize = 8;

/// Holds a message that comes in quiet hours. A fallback is held where it is dispatched.
pub(super) fn are_over(
    turn: &Turn<'_>,
    candidate: &Candidate<'_>,
    _channels: &[Channel],
) -> Verdict {
    if candidate.is_fallback() {
        return Verdict::Allow;
    }
    hold(turn, candidate.sender).map_or(Verdict::Allow, Verdict::Hold)
}

/// The quiet hours that hold a message of the sender now, if any.
pub(super) fn hold(turn: &Turn<'_>, sender: Sender<'_>) -> Option<Hold> {
    let policies = turn.context.catalog.policies.quiet_hours.iter();
    let hours = policies.chain(sender.quiet_hours);
    let hours: Vec<&QuietHours> = hours.filter(|it| it.hold(sender.purpose)).collect();
    let quiet_now = hours
        .iter()
        .filter(|it| end_after(turn, sender, it, turn.stamp) > turn.stamp);
    let action = quiet_now.map(|it| it.action).reduce(stricter)?;
    let mut until = turn.stamp;
    for _ in 0..ROUNDS_MAX {
        let ends = hours.iter().map(|it| end_after(turn, sender, it, until));
        let latest = ends.max().unwrap_or(until);
        if latest == until {
            break;
        }
        until = latest;
    }
    Some(Hold {
        until,
        action,
        reason: Reason::QuietHours,
    })
}

/// To be refused is stricter than to wait, and to wait for a short time than for a long one.
fn stricter(one: HoldAction, other: HoldAction) -> HoldAction {
    let patience = |action: HoldAction| action.defers_for().unwrap_or(TimeSpan::ZERO);
    if patience(one) <= patience(other) {
        one
    } else {
        other
    }
}

fn end_after(turn: &Turn<'_>, sender: Sender<'_>, hours: &QuietHours, at: Timestamp) -> Timestamp {
    let zone = match &hours.zone {
        ZoneChoice::Named(zone) => zone,
        ZoneChoice::Customer => turn.zone(sender.zone),
    };
    hours.end_after(at, zone)
}
