//! Tests when a node gets a value, waits for one, or must compute it.

use std::time::Duration;

use bytes::Bytes;
use futures::FutureExt as _;
use journey_proto::internal::{AwaitValueRequest, Topic};
use tokio::time::{Instant, advance, sleep};

use super::Board;

const SECOND: Duration = Duration::from_secs(1);

fn request(known_version: u64) -> AwaitValueRequest {
    AwaitValueRequest {
        topic: Topic::Usage.into(),
        known_version,
        age_max_ms: 5_000,
        ..AwaitValueRequest::default()
    }
}

#[tokio::test(start_paused = true)]
async fn a_caller_gets_the_latest_value_and_then_waits_for_the_next() {
    let board = Board::default();
    let topic = board.topic(Topic::Usage);
    topic.publish(Bytes::from_static(b"first"));
    advance(SECOND).await;
    let first = board.await_value(request(0)).await;
    assert_eq!(first.value(), b"first");
    assert_eq!((first.age_ms, first.held_ms), (1_000, 0));

    let (second, ()) = tokio::join!(board.await_value(request(first.version)), async {
        sleep(SECOND * 2).await;
        topic.publish(Bytes::from_static(b"second"));
    });
    assert_eq!(second.value(), b"second");
    assert_eq!((second.age_ms, second.held_ms), (0, 2_000));
}

#[tokio::test(start_paused = true)]
async fn a_missing_or_outdated_value_is_not_returned() {
    let (board, start) = (Board::default(), Instant::now());
    let topic = board.topic(Topic::Usage);
    assert_eq!(board.await_value(request(0)).await.value, None);

    topic.publish(Bytes::new());
    assert_eq!(board.await_value(request(1)).await.value, None);
    assert_eq!(start.elapsed(), SECOND * 5);
    assert_eq!(board.await_value(request(0)).await.value, None);
}

#[tokio::test(start_paused = true)]
async fn a_new_subject_wakes_the_job_and_expires_without_further_requests() {
    let board = Board::default();
    let topic = board.topic(Topic::Usage);
    let asking = || AwaitValueRequest {
        subjects: vec!["orders".to_owned()],
        ..request(0)
    };
    board.await_value(asking()).await;
    assert!(topic.newly_requested().now_or_never().is_some());
    board.await_value(asking()).await;
    assert!(topic.newly_requested().now_or_never().is_none());
    assert!(topic.requested().contains("orders"));
    advance(SECOND * 10).await;
    assert!(topic.requested().is_empty());
}
