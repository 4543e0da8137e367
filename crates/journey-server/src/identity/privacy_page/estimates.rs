//! The inferences that the privacy page must not spell out. The page names only their kinds, and the
//! export has their values.

use journey_customer::insight::Struggles;
use journey_customer::kernel::CustomerState;
use journey_model::{STRUGGLE_EVENTS, TEXT_SCORED};

/// The kinds of automated estimates that are stored for the customer.
pub(super) fn kinds(state: &CustomerState) -> Vec<String> {
    let care = &state.care;
    let has_struggles = care.struggles != Struggles::default();
    let kinds = [
        ("satisfaction", has_struggles || !care.curve.is_empty()),
        ("purchases", state.learning.purchases.is_some()),
        ("preferences", !state.learning.habits.is_empty()),
    ];
    let held = kinds.into_iter().filter(|(_, is_held)| *is_held);
    held.map(|(kind, _)| kind.to_owned()).collect()
}

/// Whether the engine raises the event from an inference about the customer.
pub(super) fn is_inferred_event(name: &str) -> bool {
    name == TEXT_SCORED || STRUGGLE_EVENTS.contains(&name)
}
