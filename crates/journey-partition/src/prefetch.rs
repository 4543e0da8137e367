//! Has the processor fetch what some turns will read, all at once.
//!
//! A customer is a dozen small allocations that lead to one another, and among many customers each
//! of them lies in main memory. One turn after the other waits for every one of them in a row; a
//! short loop over the same step of several customers waits for all of them together. What is read
//! here is thrown away: nothing but speed depends on it.

use std::hint::black_box;

use journey_customer::CustomerState;

/// Customers that are fetched together: about as many reads as a core has under way at once.
pub(crate) const CUSTOMERS_FETCHED_AT_ONCE: usize = 16;

/// Instances of one customer that are fetched: whoever has more is rare, and costs more anyway.
const INSTANCES_FETCHED_MAX: usize = 2;

/// Reads a value only to bring it into the cache.
pub(crate) fn fetch<T: Copy>(value: T) {
    black_box(value);
}

/// Fetches what every turn reads or copies of its customer, and what dropping a state goes over.
pub(crate) fn fetch_states<'a>(states: &(impl Iterator<Item = &'a CustomerState> + Clone)) {
    for state in states.clone() {
        fetch(state.key.customer.as_str().len());
        fetch(state.dedupe.next_segment);
        fetch(state.timeline.len());
        fetch(state.last_sequence);
    }
    for state in states.clone() {
        fetch(state.instances.len());
        fetch(state.journeys.memories.len());
        fetch(state.dedupe.unwritten.len());
        fetch(state.dedupe.open.first().map(|(_, at)| *at));
        fetch(state.dedupe.open.last().map(|(_, at)| *at));
        fetch(state.timeline.packed().first().copied());
    }
    let instances = |state: &'a CustomerState| state.instances.iter().take(INSTANCES_FETCHED_MAX);
    for state in states.clone() {
        fetch(instances(state).next().map(|(number, _)| *number));
        let memory = state.journeys.memories.values().next();
        fetch(memory.map(|memory| memory.entries.len()));
    }
    for (_, instance) in states.clone().flat_map(instances) {
        fetch(instance.step.as_str().len());
        fetch(instance.wait.timers.len());
        fetch(instance.vars.len());
        fetch(instance.entered_at);
    }
    for (_, instance) in states.clone().flat_map(instances) {
        fetch(instance.wait.timers.first().map(|timer| timer.due_at));
        fetch(instance.entry.event().map(|event| event.properties.len()));
    }
}
