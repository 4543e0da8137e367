//! Address lookups that the relay has lost are queued again without their resend timers.

use journey_codec::MoveRecord;
use journey_customer::kernel::RelayLane::Lookups;
use journey_types::{N_SLOTS, SlotRange, Value};

use super::*;
use crate::limits::SENDERS_TAKEN_AT_ONCE;

/// More than one page of a recovery.
const N_SENDERS: usize = SENDERS_TAKEN_AT_ONCE + 10;

fn identify(customer: &str) -> (CustomerKey, Command) {
    let (key, command) = ingest(customer, "1").remove(0);
    let Command::Ingest { event, mode } = command else {
        unreachable!("the command is an event");
    };
    let email = Value::text(format!("{customer}@example.org"));
    let mut event = Arc::unwrap_or_clone(event);
    event.name = EventName::new("identify").unwrap();
    event.properties.insert("email".to_owned(), email);
    (key, Command::ingest(event, mode))
}

/// Runs one pass, and returns the number of senders that it has queued.
async fn recover(handle: &PartitionHandle) -> usize {
    assert!(handle.is_recovering_lookups());
    let (mut recovery, mut n_found) = (handle.lookup_recovery().await, 0);
    while recovery.wants_page().await {
        n_found += recovery.read_page().unwrap();
    }
    recovery.finish();
    assert!(!handle.is_recovering_lookups());
    n_found
}

/// Empties the queue without delivering anything.
async fn lose_all(handle: &PartitionHandle) {
    while handle.n_senders(Lookups) > 0 {
        drop(handle.senders(Lookups).await);
    }
}

#[tokio::test]
async fn lookups_are_recovered_after_a_leader_change_and_after_a_failed_delivery() {
    let (handle, _journal) = start(10).await;
    assert_eq!(recover(&handle).await, 0);

    let commands = (0..N_SENDERS).map(|number| identify(&format!("c{number}")));
    let answers = handle.submit(commands.collect(), None).unwrap();
    answers.await.unwrap();
    assert_eq!(handle.n_senders(Lookups), N_SENDERS);
    lose_all(&handle).await;
    handle.set_leads(false);
    handle.set_leads(true);
    // This customer has a timer, but no address.
    insist(&handle, "ann", "1").await;
    assert_eq!(recover(&handle).await, N_SENDERS);
    assert_eq!(handle.n_senders(Lookups), N_SENDERS);

    handle.senders(Lookups).await[0].retry_soon();
    lose_all(&handle).await;
    assert_eq!(recover(&handle).await, N_SENDERS);

    // Frozen customers do not end the pass for the others.
    let half = SlotRange::new(N_SLOTS / 2, N_SLOTS).unwrap();
    handle
        .journal_move(MoveRecord::freeze(1, half))
        .await
        .unwrap();
    handle.senders(Lookups).await[0].retry_soon();
    lose_all(&handle).await;
    let staying = (0..N_SENDERS).filter(|n| handle.serves(&identify(&format!("c{n}")).0));
    let n_staying = staying.count();
    assert!((1..N_SENDERS).contains(&n_staying));
    assert_eq!(recover(&handle).await, n_staying);
    handle.stop().await;
}
