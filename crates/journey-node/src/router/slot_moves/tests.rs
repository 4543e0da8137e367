//! How long a rejected request waits, depending on what its node knows about the move.

use std::time::Duration;

use journey_types::Timestamp;
use tokio::time::sleep;

use super::*;
use crate::layout::Resize;

/// A resize from 1 to 2 partitions, in this phase of its only move.
fn layout(phase: MovePhase) -> Arc<Layout> {
    let mut layout = Layout::founded(1);
    let next = layout.slots.next_move(2).unwrap();
    if phase == MovePhase::Switched {
        layout.slots = layout.slots.with(next);
    }
    layout.n_moves = 1;
    layout.resize = Some(Resize {
        n_partitions: 2,
        started_at: Timestamp::EPOCH,
        n_slots: next.slots.n_slots().into(),
        n_customers_moved: 0,
        current: Some((next, phase)),
        waits_for: None,
        held_until: None,
    });
    Arc::new(layout)
}

fn routed_in(phase: MovePhase) -> (watch::Sender<Arc<Layout>>, MoveWait) {
    let (sender, layouts) = watch::channel(layout(phase));
    let wait = MoveWait {
        layouts,
        routed: layout(phase),
        deadline: Instant::now() + SLOT_MOVE_PATIENCE,
    };
    (sender, wait)
}

#[tokio::test(start_paused = true)]
async fn a_request_is_repeated_as_soon_as_the_slot_map_changes() {
    let ((sender, mut wait), begun) = (routed_in(MovePhase::Started), Instant::now());
    let (frozen_for, current) = (Duration::from_millis(300), layout(MovePhase::Started));
    let switch = async {
        sleep(frozen_for).await;
        sender.send_replace(layout(MovePhase::Switched));
    };
    let waited = wait.wait(&current, begun + SLOT_MOVE_PATIENCE);
    assert!(tokio::join!(waited, switch).0);
    assert_eq!(begun.elapsed(), frozen_for);
}

#[tokio::test(start_paused = true)]
async fn a_stuck_move_delays_no_request_and_blocks_none_that_has_a_newer_map() {
    let ((_sender, mut wait), begun) = (routed_in(MovePhase::Started), Instant::now());
    assert!(!wait.wait(&layout(MovePhase::Started), begun).await);
    assert!(wait.wait(&layout(MovePhase::Switched), begun).await);
    assert!(begun.elapsed() < READ_PAUSE);
}

#[tokio::test(start_paused = true)]
async fn a_node_that_disagrees_with_its_peer_polls_until_the_deadline() {
    for phase in [MovePhase::Claimed, MovePhase::Switched] {
        let ((_sender, mut wait), begun) = (routed_in(phase), Instant::now());
        assert!(wait.wait(&layout(phase), begun).await);
        assert_eq!(begun.elapsed(), READ_PAUSE);
        while wait.wait(&layout(phase), begun).await {}
        assert_eq!(begun.elapsed(), SLOT_MOVE_PATIENCE);
    }
}
