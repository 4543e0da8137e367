//! How much of each cap a customer has used up, for whoever asks why there is no message.

use std::collections::BTreeMap;

use journey_model::{CapScope, Catalog, DEFAULT_ZONE};
use journey_types::{CapId, TimeSpan, Timestamp};

use super::{Look, counted, counts, frees_at, max_of, reserved, scope_of};
use crate::state::CustomerState;

/// How much of a cap a customer has used up.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CapUse {
    /// Which cap.
    pub cap: CapId,
    /// The purpose, journey or channel that it counts here; empty where it counts all together.
    pub scope: String,
    /// How many messages count now.
    pub n_used: usize,
    /// How many of them are open reservations.
    pub n_reserved: usize,
    /// How many may.
    pub max: u32,
    /// For how long each counts; the nominal length for a calendar period.
    pub per: TimeSpan,
    /// When there is room for the next, if there is none now; not known where that hangs on a
    /// message that waits to be dispatched.
    pub free_at: Option<Timestamp>,
}

/// What the published caps count of a customer at an instant. One that counts by purpose, journey
/// or channel is told of those that it has counted; one that counts all together also before.
#[must_use]
pub fn cap_uses(state: &CustomerState, catalog: &Catalog, at: Timestamp) -> Vec<CapUse> {
    // No journey is asking here, so the journey of the latest message supplies the default zone.
    let latest = state.contact.counted.values().max_by_key(|it| it.at);
    let plan = latest.and_then(|it| catalog.newest_plan(&it.journey));
    let journey_zone = plan.and_then(|plan| plan.zone.as_deref());
    let look = Look {
        catalog,
        state,
        at,
        default_zone: journey_zone.unwrap_or(DEFAULT_ZONE),
    };
    let counted = counted(look);
    let mut uses = Vec::new();
    for (id, cap) in &catalog.policies.caps {
        let mut times_by_scope: BTreeMap<&str, Vec<Timestamp>> = BTreeMap::new();
        let mut newest = catalog
            .journeys
            .keys()
            .filter_map(|it| catalog.newest_plan(it));
        let is_active = !cap.opt_in || newest.any(|plan| plan.policy.caps.contains(id));
        if cap.scope == CapScope::Customer && is_active {
            times_by_scope.insert("", Vec::new());
        }
        for it in counted.iter().filter(|it| counts(look, id, cap, it)) {
            let times = times_by_scope.entry(scope_of(cap, it.message));
            times.or_default().push(it.at);
        }
        let uses_of_cap = times_by_scope.into_iter().map(|(scope, times)| CapUse {
            cap: id.clone(),
            scope: scope.to_owned(),
            n_used: times.len(),
            n_reserved: reserved(look)
                .filter(|it| counts(look, id, cap, it) && scope_of(cap, it.message) == scope)
                .count(),
            max: max_of(look, cap),
            per: cap.per,
            // What waits counts as if it went out now, whenever that is.
            free_at: frees_at(look, cap, times)
                .filter(|free_at| cap.period.is_some() || *free_at < at.plus(cap.per)),
        });
        uses.extend(uses_of_cap);
    }
    uses
}
