//! Has the processor fetch what some turns will read, all at once.
//!
//! A customer is a dozen small allocations that lead to one another, and among many customers each
//! of them lies in main memory. One turn after the other waits for every one of them in a row; a
//! short loop over the same step of several customers waits for all of them together. What is read
//! here is thrown away: nothing but speed depends on it.

use std::hint::black_box;

use journey_customer::CustomerState;
use journey_types::CustomerKey;

use crate::body::Body;

/// Customers that are fetched together: about as many reads as a core has under way at once.
pub(crate) const CUSTOMERS_FETCHED_AT_ONCE: usize = 16;

/// The customers whose turns come next, each with its hash.
pub(crate) type Upcoming<'a> = [Option<(u64, &'a CustomerKey)>; CUSTOMERS_FETCHED_AT_ONCE];

/// What a processor fetches at a time.
const LINE_SIZE_BYTES: usize = 64;

/// Lines of one packed customer that are fetched: by then the processor fetches ahead by itself.
const LINES_FETCHED_MAX: usize = 16;

/// Instances of one customer that are fetched: whoever has more is rare, and costs more anyway.
const INSTANCES_FETCHED_MAX: usize = 2;

/// Reads a value only to bring it into the cache.
pub(crate) fn fetch<T: Copy>(value: T) {
    black_box(value);
}

/// The first of these customers.
pub(crate) fn upcoming<'a>(mut all: impl Iterator<Item = (u64, &'a CustomerKey)>) -> Upcoming<'a> {
    std::array::from_fn(|_| all.next())
}

/// Fetches customers in either form.
pub(crate) fn fetch_bodies<'a>(bodies: &(impl Iterator<Item = &'a Body> + Clone)) {
    for body in bodies.clone() {
        if let Body::Packed(packed) = body {
            let lines = packed.bytes().iter().step_by(LINE_SIZE_BYTES);
            lines.take(LINES_FETCHED_MAX).for_each(|byte| fetch(*byte));
        }
    }
    fetch_states(&bodies.clone().filter_map(|body| Some(&**body.live()?)));
}

/// Fetches no more of customers than their addresses and outlines.
pub(crate) fn fetch_outlines<'a>(bodies: impl Iterator<Item = &'a Body>) {
    for body in bodies {
        match body {
            Body::Live { state, .. } => {
                fetch((state.last_sequence, state.key.customer.as_str().len()));
                fetch((state.outbox.len(), state.incidents.dead_letters.len()));
            }
            Body::Packed(packed) => fetch(packed.bytes().first().copied()),
        }
    }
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
        fetch(instance.entry.event().map(|event| event.properties.len()));
    }
}
