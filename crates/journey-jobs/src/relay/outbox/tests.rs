//! How the outbox forms batches, and how it bounds its size.

use std::time::Duration;

use journey_customer::kernel::{RelayBody, RelayMessage};
use journey_types::{BackupMark, CustomerId, WorkspaceId};

use super::*;

const FIRST: Route = Route::Messages(PartitionId::new(0));
const SECOND: Route = Route::Messages(PartitionId::new(1));

fn pending(receiver: &str, number: usize) -> Pending<usize> {
    let receiver = CustomerKey {
        workspace: WorkspaceId::default_workspace(),
        customer: CustomerId::new(receiver).unwrap(),
    };
    let message = RelayMessage::request(&receiver.customer, RelayBody::Split);
    Pending {
        delivery: Delivery::new(&receiver, &[message], BackupMark::default()),
        receiver,
        created_at: Instant::now(),
        context: number,
    }
}

fn sizes(batches: &[(Route, Vec<Pending<usize>>)]) -> Vec<(Route, usize)> {
    batches.iter().map(|(to, it)| (*to, it.len())).collect()
}

#[test]
fn a_batch_grows_while_its_partition_has_a_call_in_flight() {
    let mut outbox = Outbox::new();
    outbox.push(FIRST, pending("ann", 0));
    let first = outbox.take_batches();
    assert_eq!(sizes(&first), [(FIRST, 1)]);

    for number in 0..=BATCH_MESSAGES_MAX {
        outbox.push(FIRST, pending(&number.to_string(), number));
    }
    outbox.push(SECOND, pending("ben", 0));
    assert_eq!(sizes(&outbox.take_batches()), [(SECOND, 1)]);
    outbox.finish(FIRST, &first[0].1);
    assert_eq!(sizes(&outbox.take_batches()), [(FIRST, BATCH_MESSAGES_MAX)]);
}

#[test]
fn a_shared_address_neither_overflows_its_mailbox_nor_delays_other_receivers() {
    let mut outbox = Outbox::new();
    for number in 0..40 {
        outbox.push(FIRST, pending("shared", number));
    }
    outbox.push(FIRST, pending("ann", 40));
    let expected: [Vec<usize>; 2] = [(0..32).chain([40]).collect(), (32..40).collect()];
    for numbers in expected {
        let (route, batch) = outbox.take_batches().remove(0);
        let taken: Vec<usize> = batch.iter().map(|it| it.context).collect();
        assert_eq!(taken, numbers);
        outbox.finish(route, &batch);
    }
    assert!(outbox.take_batches().is_empty());
    assert_eq!((outbox.queues.len(), outbox.size_bytes), (0, 0));
}

#[test]
fn single_calls_are_limited() {
    let mut outbox = Outbox::new();
    for number in 0..=SINGLE_CALLS_MAX {
        outbox.push(Route::Single, pending(&number.to_string(), number));
    }
    let batches = outbox.take_batches();
    assert_eq!(sizes(&batches), [(Route::Single, 1); SINGLE_CALLS_MAX]);
}

#[test]
fn deliveries_for_an_unavailable_partition_expire_and_free_the_outbox() {
    let (mut outbox, began) = (Outbox::new(), Instant::now());
    let mut n_pushed = 0;
    while outbox.has_room() {
        outbox.push(FIRST, pending(&n_pushed.to_string(), n_pushed));
        n_pushed += 1;
    }
    assert_eq!(sizes(&outbox.take_batches()), [(FIRST, BATCH_MESSAGES_MAX)]);
    assert!(outbox.take_expired(began + DELIVERY_WAIT_MAX).is_empty());
    let later = Instant::now() + DELIVERY_WAIT_MAX + Duration::from_millis(1);
    let n_expired = outbox.take_expired(later).len();
    assert_eq!(n_expired, n_pushed - BATCH_MESSAGES_MAX);
    assert!(outbox.has_room());
}
