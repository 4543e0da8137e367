//! The order of the senders' queues, their deduplication and their overflow.

use std::sync::Arc;

use journey_customer::kernel::RelayLane::{Identities, Lookups};
use journey_types::{CustomerId, CustomerKey, WorkspaceId};

use super::{RelaySender, Senders};
use crate::limits::SENDERS_WAITING_MAX;

fn key(customer: &str) -> CustomerKey {
    CustomerKey {
        workspace: WorkspaceId::default_workspace(),
        customer: CustomerId::new(customer).unwrap(),
    }
}

fn names(taken: &[RelaySender]) -> Vec<&str> {
    taken.iter().map(|it| it.key().customer.as_str()).collect()
}

#[test]
fn a_sender_is_offered_again_only_after_its_delivery_and_a_new_turn() {
    let senders = Arc::new(Senders::default());
    for name in ["zoe", "ann", "zoe"] {
        senders.push(key(name), Lookups);
    }
    let taken = senders.take_waiting(Lookups);
    assert_eq!(names(&taken), ["zoe", "ann"]);

    senders.push(key("ann"), Lookups);
    senders.push(key("ann"), Identities);
    assert!(senders.take_waiting(Lookups).is_empty());
    assert_eq!(names(&senders.take_waiting(Identities)), ["ann"]);
    assert_eq!(senders.count(Lookups), 2);

    drop(taken);
    assert_eq!(names(&senders.take_waiting(Lookups)), ["ann"]);
    assert_eq!(senders.count(Lookups), 0);
    assert!(!senders.needs_recovery());
}

#[tokio::test]
async fn an_overflow_during_a_recovery_needs_another_recovery() {
    let senders = Arc::new(Senders::default());
    for number in 0..SENDERS_WAITING_MAX {
        senders.push(key(&number.to_string()), Lookups);
    }
    senders.push(key("0"), Lookups);
    assert!(!senders.needs_recovery());

    senders.push(key("ann"), Lookups);
    assert_eq!(senders.count(Lookups), SENDERS_WAITING_MAX);
    let covered = senders.wait_for_loss().await;
    senders.push(key("ben"), Lookups);
    senders.note_recovered(covered);
    assert!(senders.needs_recovery());
    senders.note_recovered(senders.wait_for_loss().await);
    assert!(!senders.needs_recovery());
}
