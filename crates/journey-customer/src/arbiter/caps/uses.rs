//! A customer's usage of each cap, to explain why a message was not sent.

use std::collections::BTreeMap;

use journey_model::{CapScope, Catalog, DEFAULT_ZONE};
use journey_types::{CapId, TimeSpan, Timestamp};

use super::{Look, counted, counts, frees_at, max_of, reserved, scope_of};
use crate::state::CustomerState;

/// How much of a cap a customer has used up.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CapUse {
    /// The cap.
    pub cap: CapId,
    /// The purpose, journey or channel of this count; empty for a per-customer cap.
    pub scope: String,
    /// How many messages count now.
    pub n_used: usize,
    /// How many of them are open reservations.
    pub n_reserved: usize,
    /// The maximum number of messages.
    pub max: u32,
    /// The length of the window; the nominal length for a calendar period.
    pub per: TimeSpan,
    /// When a full cap has room again. `None` also if that depends on a message that awaits
    /// dispatch.
    pub free_at: Option<Timestamp>,
}

/// A customer's usage of the published caps at `at`. A cap by purpose, journey or channel reports
/// only the scopes with counted messages. A per-customer cap is reported even if unused.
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
            // A waiting message always counts as sent now, so its expiry is unknown.
            free_at: frees_at(look, cap, times)
                .filter(|free_at| cap.period.is_some() || *free_at < at.plus(cap.per)),
        });
        uses.extend(uses_of_cap);
    }
    uses
}
