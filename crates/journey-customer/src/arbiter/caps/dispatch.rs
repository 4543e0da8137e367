//! Caps at the dispatch gate.
//!
//! The grant has usually reserved the room. It has not for a fallback under a full cap, a replayed
//! dead letter, messages that a merge has brought together, a cap that was published since, or a
//! reservation that was confirmed late.

use super::{Ask, Counted, Look, hold, of_counted, reserved};
use crate::arbiter::{Dispatch, Hold, Sender};
use crate::turn::Turn;

/// The cap that has no room beside the dispatched messages and the open reservations.
pub(in crate::arbiter) fn hold_at_dispatch(
    turn: &Turn<'_>,
    sender: Sender<'_>,
    dispatch: &Dispatch<'_>,
) -> Option<Hold> {
    if turn.context.catalog.policies.caps.is_empty() {
        return None;
    }
    let look = Look::of(turn, sender);
    let others = look.state.contact.counted_messages();
    let others = others.filter(|(effect, _)| Some(**effect) != dispatch.effect);
    let others = others.map(|(_, it)| Counted {
        message: of_counted(it),
        at: it.at,
    });
    let ask = Ask {
        journey: dispatch.request.journey,
        purpose: dispatch.purpose,
        channel: dispatch.channel,
    };
    let others: Vec<_> = others.chain(reserved(look)).collect();
    hold(look, sender.caps, ask, &others)
}
