//! Places under caps that a withdrawal, a failure or a bounce has freed.

use super::{Ask, Counted, Look, counted, counts, free_at};
use crate::contact::FreedPlace;
use crate::turn::Turn;

impl FreedPlace {
    /// Whether a cap that covers the message may have room for a waiting message.
    pub(crate) fn is_available(&self, turn: &Turn<'_>) -> bool {
        let catalog = turn.context.catalog;
        let plan = catalog.newest_plan(&self.journey);
        let zone = plan.and_then(|plan| plan.zone.as_deref());
        let look = Look {
            catalog,
            state: turn.state(),
            at: turn.stamp,
            default_zone: zone.unwrap_or(turn.context.workspace_zone),
        };
        let message = Ask {
            journey: &self.journey,
            purpose: &self.purpose,
            channel: &self.channel,
        };
        let freed = Counted {
            message,
            at: look.at,
        };
        // A message that is held at the gate counts already, so its cap always appears full.
        let has_held = look.state.outbox.values().any(|row| row.is_held());
        let others = counted(look);
        catalog.policies.caps.iter().any(|(id, cap)| {
            counts(look, id, cap, &freed)
                && (has_held || free_at(look, id, cap, message, &others).is_none())
        })
    }
}
