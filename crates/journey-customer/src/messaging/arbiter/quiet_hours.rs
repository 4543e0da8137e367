//! Quiet hours, from all policies and from the journey itself.

use journey_expression::ZoneChoice;
use journey_model::{HoldAction, QuietHours};
use journey_types::{Channel, TimeSpan, Timestamp};

use super::candidate::Candidate;
use super::{Hold, Reason, Sender, Verdict};
use crate::kernel::Turn;
use crate::messaging::effect::OutboxRow;

/// Maximum number of consecutive quiet periods to skip over. If quiet hours cover the whole day,
/// the message is evaluated again after that many.
const ROUNDS_MAX: usize = 8;

/// Holds a message during quiet hours. A fallback is held at the dispatch gate instead.
pub(super) fn check(turn: &Turn<'_>, candidate: &Candidate<'_>, _channels: &[Channel]) -> Verdict {
    if candidate.waits_at_gate() {
        return Verdict::Allow;
    }
    hold(turn, candidate.sender).map_or(Verdict::Allow, Verdict::Hold)
}

/// The quiet hours that hold a message of the sender now, if any.
pub(super) fn hold(turn: &Turn<'_>, sender: Sender<'_>) -> Option<Hold> {
    let hours: Vec<&QuietHours> = hours_of(turn, sender).collect();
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

/// Whether quiet hours apply to the sender at an instant.
pub(super) fn is_quiet_at(turn: &Turn<'_>, sender: Sender<'_>, at: Timestamp) -> bool {
    hours_of(turn, sender).any(|it| end_after(turn, sender, it, at) > at)
}

/// When quiet hours next begin for a message, or for any item of a digest.
pub(in crate::messaging) fn quiet_hours_at(turn: &Turn<'_>, row: &OutboxRow) -> Option<Timestamp> {
    row.message()?;
    let catalog = turn.context.catalog;
    let requests = row.digest_items().map(|it| it.request());
    let plans = requests
        .chain([row.request()])
        .filter_map(|it| it.plan(catalog));
    let starts = plans.filter_map(|plan| next_quiet_hours(turn, Sender::of(plan)));
    starts.min()
}

/// When quiet hours next begin for the messages of a sender.
pub(in crate::messaging) fn next_quiet_hours(
    turn: &Turn<'_>,
    sender: Sender<'_>,
) -> Option<Timestamp> {
    let starts =
        hours_of(turn, sender).map(|it| it.start_after(turn.stamp, zone(turn, sender, it)));
    starts.min()
}

/// The quiet hours that apply to the messages of a sender.
fn hours_of<'h>(turn: &'h Turn<'_>, sender: Sender<'h>) -> impl Iterator<Item = &'h QuietHours> {
    let policies = turn.context.catalog.policies.quiet_hours.iter();
    let hours = policies.chain(sender.quiet_hours);
    hours.filter(move |it| it.hold(sender.purpose) && !sender.journey.is_transactional_service())
}

fn zone<'z>(turn: &'z Turn<'_>, sender: Sender<'z>, hours: &'z QuietHours) -> &'z str {
    match &hours.zone {
        ZoneChoice::Named(zone) => zone,
        ZoneChoice::Customer => turn.zone(sender.zone),
    }
}

/// Skipping is stricter than deferring, and a short deferral is stricter than a long one.
fn stricter(one: HoldAction, other: HoldAction) -> HoldAction {
    let patience = |action: HoldAction| action.defers_for().unwrap_or(TimeSpan::ZERO);
    if patience(one) <= patience(other) {
        one
    } else {
        other
    }
}

fn end_after(turn: &Turn<'_>, sender: Sender<'_>, hours: &QuietHours, at: Timestamp) -> Timestamp {
    hours.end_after(at, zone(turn, sender, hours))
}
