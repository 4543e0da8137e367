//! CPU prefetching for customers. It affects only speed.
//!
//! A customer is a tree of small allocations, and with many customers each of them is a cache miss.
//! The address of a child is known only once its parent has arrived. These functions therefore
//! prefetch one level of several customers at a time, so that the misses overlap.

use branches::prefetch_read_data;
use journey_customer::journeys::Instance;
use journey_customer::kernel::{Command, CustomerState};
use journey_types::{CustomerEvent, CustomerKey};

use crate::body::Body;

/// Customers that are prefetched together: about as many misses as a core can have outstanding.
pub(crate) const CUSTOMERS_FETCHED_AT_ONCE: usize = 16;

/// The customers whose turns come next, each with its hash.
pub(crate) type Upcoming<'a> = [Option<(u64, &'a CustomerKey)>; CUSTOMERS_FETCHED_AT_ONCE];

/// The size of a cache line.
const LINE_SIZE_BYTES: usize = 64;

/// The locality hint for data that is about to be used.
const INTO_ALL_CACHES: i32 = 0;

/// Bytes of one value that are prefetched. The hardware prefetcher takes over after them.
const FETCHED_SIZE_BYTES_MAX: usize = 16 * LINE_SIZE_BYTES;

/// The reference counts that precede the value of an `Arc`.
const COUNTS_SIZE_BYTES: usize = 2 * size_of::<usize>();

/// Instances of one customer that are prefetched. Few customers have more.
const INSTANCES_FETCHED_MAX: usize = 2;

#[inline]
fn fetch_range(start: *const u8, size_bytes: usize) {
    let skipped = start.addr() % LINE_SIZE_BYTES;
    let n_lines = (skipped + size_bytes.min(FETCHED_SIZE_BYTES_MAX)).div_ceil(LINE_SIZE_BYTES);
    for line in 0..n_lines {
        prefetch_read_data::<_, INTO_ALL_CACHES>(start.wrapping_add(line * LINE_SIZE_BYTES));
    }
}

/// Prefetches a value, but not the allocations that it points to.
#[inline]
pub(crate) fn fetch<T: ?Sized>(value: &T) {
    if size_of_val(value) > 0 {
        fetch_range(std::ptr::from_ref(value).cast(), size_of_val(value));
    }
}

/// Prefetches the value of an `Arc` and its reference counts.
#[inline]
pub(crate) fn fetch_shared<T: ?Sized>(value: &T) {
    fetch_range(counts_of(value), COUNTS_SIZE_BYTES + size_of_val(value));
}

/// Prefetches only the reference counts of the `Arc` that holds this value.
#[inline]
pub(crate) fn fetch_counts<T>(value: &T) {
    fetch_range(counts_of(value), 1);
}

/// The address is only a hint, so it is harmless if the value is not in an `Arc`.
fn counts_of<T: ?Sized>(value: &T) -> *const u8 {
    let start = std::ptr::from_ref(value).cast::<u8>();
    start.wrapping_sub(COUNTS_SIZE_BYTES)
}

/// The first of these customers.
pub(crate) fn upcoming<'a>(mut all: impl Iterator<Item = (u64, &'a CustomerKey)>) -> Upcoming<'a> {
    std::array::from_fn(|_| all.next())
}

/// Prefetches the parts of customers that every turn reads.
pub(crate) fn fetch_bodies<'a>(bodies: &(impl Iterator<Item = &'a Body> + Clone)) {
    for body in bodies.clone() {
        match body {
            Body::Live { state, .. } => fetch_shared(&**state),
            Body::Packed(packed) => fetch_shared(packed.bytes()),
        }
    }
    let states = bodies.clone().filter_map(|body| Some(&**body.live()?));
    for state in states.clone() {
        fetch_shared(&*state.instances);
        fetch_shared(&*state.journeys);
        fetch_counts_of_parts(state);
        fetch(state.dedupe.open.as_slice());
        fetch(state.timeline.packed());
    }
    let instances = states.flat_map(instances);
    instances.clone().for_each(fetch_shared);
    instances.filter_map(entry_event).for_each(fetch_shared);
}

/// Prefetches the memory that dropping replaced states touches. Their successors share most parts.
pub(crate) fn fetch_for_drop<'a>(states: &(impl Iterator<Item = &'a CustomerState> + Clone)) {
    states.clone().for_each(fetch_shared);
    for state in states.clone() {
        fetch_shared(&*state.instances);
        fetch_counts(&*state.journeys);
        fetch_counts_of_parts(state);
        // The allocator writes to the start of a freed block.
        state.dedupe.open.iter().take(1).for_each(fetch);
        state.timeline.packed().iter().take(1).for_each(fetch);
    }
    let instances = states.clone().flat_map(instances);
    instances.clone().for_each(fetch_shared);
    instances.filter_map(entry_event).for_each(fetch_counts);
}

/// Cloning or dropping a state changes the reference count of each part. These parts are common.
fn fetch_counts_of_parts(state: &CustomerState) {
    fetch_counts(&*state.profile);
    fetch_counts(&*state.history);
    fetch_counts(&*state.contact);
    fetch_counts(&*state.addresses);
    fetch_counts(&*state.conditions);
}

/// Prefetches the events of commands, and then their IDs, which are usually too long to be inline.
pub(crate) fn fetch_events<'a>(commands: impl Iterator<Item = &'a Command> + Clone) {
    let events = commands.filter_map(|command| Some(&**command.event()?.0));
    events.clone().for_each(fetch_shared);
    events.for_each(|event| fetch_shared(event.id.as_str()));
}

/// Prefetches only the keys and outlines of customers.
pub(crate) fn fetch_outlines<'a>(bodies: impl Iterator<Item = &'a Body>) {
    for body in bodies {
        match body {
            Body::Live { state, .. } => fetch_shared(&**state),
            Body::Packed(packed) => fetch_range(counts_of(packed.bytes()), LINE_SIZE_BYTES),
        }
    }
}

fn instances(state: &CustomerState) -> impl Iterator<Item = &Instance> + Clone {
    let instances = state.instances.values().take(INSTANCES_FETCHED_MAX);
    instances.map(|instance| &**instance)
}

fn entry_event(instance: &Instance) -> Option<&CustomerEvent> {
    instance.entry.event()
}
