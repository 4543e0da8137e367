//! Caps at the dispatch gate.
//!
//! The grant has usually reserved the room. It has not for a fallback under a full cap, a replayed
//! dead letter, messages that a merge has brought together, or a cap that was published since.

use journey_model::Plan;

use super::{Ask, Counted, Look, hold, of_counted};
use crate::arbiter::{Dispatch, Hold};
use crate::turn::Turn;

/// The cap that has no room beside the messages that were already dispatched.
pub(in crate::arbiter) fn hold_at_dispatch(
    turn: &Turn<'_>,
    plan: &Plan,
    dispatch: &Dispatch<'_>,
) -> Option<Hold> {
    if turn.context.catalog.policies.caps.is_empty() {
        return None;
    }
    let look = Look {
        catalog: turn.context.catalog,
        state: turn.state(),
        at: turn.stamp,
        default_zone: plan.zone.as_deref().unwrap_or(turn.context.workspace_zone),
    };
    let others = look.state.contact.counted.iter();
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
    hold(look, &plan.policy, ask, &others.collect::<Vec<_>>())
}
