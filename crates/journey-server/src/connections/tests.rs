//! Tests which connection is evicted at the limit.

use std::sync::Arc;

use super::{ConnectionSlot, Connections};

const N_MAX: usize = 3;

async fn full() -> (Arc<Connections>, Vec<ConnectionSlot>) {
    let connections = Connections::new("test", N_MAX, journey_transport::Acceptor::default());
    let mut slots = Vec::new();
    for _ in 0..N_MAX {
        slots.push(connections.admit().await.unwrap());
    }
    (connections, slots)
}

/// Admits another connection and returns the index of the evicted one, which is dropped
/// immediately.
async fn closed_for_another(
    connections: &Arc<Connections>,
    slots: Vec<ConnectionSlot>,
) -> Option<usize> {
    let closes: Vec<_> = slots.iter().map(|slot| slot.close.clone()).collect();
    let leaving = slots.into_iter().map(|slot| async {
        slot.close.cancelled().await;
        drop(slot);
    });
    tokio::select! {
        admitted = connections.admit() => {
            let closed = closes.iter().position(|close| close.is_cancelled());
            assert_eq!(admitted.is_some(), closed.is_some());
            closed
        }
        _ = futures::future::join_all(leaving) => unreachable!("not all are closed"),
    }
}

#[tokio::test]
async fn whoever_never_called_goes_before_whoever_rests() {
    let (connections, slots) = full().await;
    for at in [0, 1] {
        slots[at].call_begins();
        slots[at].call_ends();
    }
    assert_eq!(closed_for_another(&connections, slots).await, Some(2));
    assert_eq!(connections.metrics().n_closed_idle, 1);
}

#[tokio::test]
async fn of_those_that_rest_the_one_that_has_for_longest_goes() {
    let (connections, slots) = full().await;
    for at in [1, 0, 2] {
        slots[at].call_begins();
    }
    for at in [2, 0] {
        slots[at].call_ends();
    }
    assert_eq!(closed_for_another(&connections, slots).await, Some(2));
}

#[tokio::test]
async fn a_connection_with_a_call_under_way_is_never_closed() {
    let (connections, slots) = full().await;
    for slot in &slots {
        slot.call_begins();
        slot.call_begins();
        slot.call_ends();
    }
    assert_eq!(closed_for_another(&connections, slots).await, None);
    let metrics = connections.metrics();
    assert_eq!((metrics.n_refused, metrics.n_closed_idle), (1, 0));
}
