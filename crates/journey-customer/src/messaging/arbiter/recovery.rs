//! Service recovery: while the customer struggles, only `service` messages are sent. A contagion
//! rule or the journey's own policy can hold those too.

use journey_model::limits::DEFER_SPAN_DEFAULT;
use journey_model::{HoldAction, SERVICE_PURPOSE};
use journey_types::{Channel, TimeSpan};

use super::candidate::Candidate;
use super::{Hold, Reason, Sender, Verdict};
use crate::kernel::Turn;

/// A fallback has no instance that could wait, so it is held at the dispatch gate instead.
pub(super) fn check_recovery(
    turn: &Turn<'_>,
    candidate: &Candidate<'_>,
    _channels: &[Channel],
) -> Verdict {
    if candidate.waits_at_gate() {
        return Verdict::Allow;
    }
    hold(turn, candidate.sender).map_or(Verdict::Allow, Verdict::Hold)
}

pub(super) fn hold(turn: &Turn<'_>, sender: Sender<'_>) -> Option<Hold> {
    if sender.journey.is_transactional_service() {
        return None;
    }
    let struggles = &turn.state().care.struggles;
    let until = struggles
        .recheck_at?
        .max(turn.stamp.plus(TimeSpan::from_ms(1)));
    let restraint = struggles.restraint_of(sender.journey, turn.context.catalog, turn.stamp);
    let is_no_service = sender.purpose != SERVICE_PURPOSE && !struggles.episodes.is_empty();
    let (journey, lasts) = restraint
        .map(|(_, journey, lasts)| (journey, lasts))
        .or(is_no_service.then_some((None, DEFER_SPAN_DEFAULT)))?;
    Some(Hold {
        until,
        action: HoldAction::Defer(lasts.max(DEFER_SPAN_DEFAULT)),
        reason: Reason::Struggle(struggles.words(journey, turn.stamp)),
    })
}
