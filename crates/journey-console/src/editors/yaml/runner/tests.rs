//! The cancellation and the limits of work.

use std::sync::mpsc;
use std::time::Duration;

use journey_types::IsOver;
use tokio::time::timeout;

use super::Runner;

/// Runs until it is cancelled, and then sends a signal.
fn endless(ended: mpsc::SyncSender<()>) -> impl FnOnce(IsOver) + Send + 'static {
    move |is_over| {
        while !is_over() {
            std::thread::yield_now();
        }
        ended.send(()).unwrap();
    }
}

#[tokio::test]
async fn work_is_cancelled_when_its_caller_is_dropped() {
    let runner = Runner::new(1, Duration::from_secs(60));
    let (ended, has_ended) = mpsc::sync_channel(1);
    let waited = timeout(Duration::from_millis(20), runner.run(endless(ended))).await;
    assert!(waited.is_err());
    has_ended.recv_timeout(Duration::from_secs(30)).unwrap();
    assert_eq!(runner.run(|_| 7).await, Ok(7), "the permit is released");
}

#[tokio::test]
async fn a_busy_runner_returns_an_error() {
    let runner = Runner::new(1, Duration::from_millis(50));
    let (leave, may_leave) = mpsc::sync_channel::<()>(1);
    let stubborn = runner.run(move |_| may_leave.recv().is_ok());
    let other = async {
        tokio::time::sleep(Duration::from_millis(10)).await;
        let error = runner.run(|_| ()).await.unwrap_err();
        leave.send(()).unwrap();
        error
    };
    let (done, error) = tokio::join!(stubborn, other);
    assert!(error.contains("Try again"), "{error}");
    assert_eq!(done, Ok(true), "a late result is returned");
}

#[tokio::test]
async fn a_panic_becomes_an_error() {
    let runner = Runner::new(1, Duration::from_secs(60));
    let error = runner.run(|_| panic!("oh")).await;
    let error: Result<(), String> = error;
    assert!(error.unwrap_err().contains("Internal error"));
}
