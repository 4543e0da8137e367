//! The global holdout: held-out customers get no message of a covered purpose.

use journey_types::Channel;

use super::{Candidate, Reason, Verdict};
use crate::turn::Turn;

/// The rule. It follows consent and channels, so only reachable customers get its reason.
pub(super) fn spares_customer(
    turn: &Turn<'_>,
    candidate: &Candidate<'_>,
    _channels: &[Channel],
) -> Verdict {
    match is_held_out(turn, candidate.sender.purpose) {
        true => Verdict::Refuse(Reason::GlobalHoldout),
        false => Verdict::Allow,
    }
}

/// Whether the global holdout covers the purpose and holds the customer out.
pub(crate) fn is_held_out(turn: &Turn<'_>, purpose: &str) -> bool {
    let settings = turn.global_holdout().filter(|it| it.covers(purpose));
    settings.is_some_and(|it| turn.state().is_held_out(it, turn.context.catalog))
}
