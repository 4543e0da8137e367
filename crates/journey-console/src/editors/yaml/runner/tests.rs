//! Work that does not end by itself.

use std::sync::mpsc;
use std::time::Duration;

use journey_types::IsOver;
use tokio::time::timeout;

use super::Runner;

/// Goes on until it is over, then says so.
fn endless(ended: mpsc::SyncSender<()>) -> impl FnOnce(IsOver) + Send + 'static {
    move |is_over| {
        while !is_over() {
            std::thread::yield_now();
        }
        ended.send(()).unwrap();
    }
}

#[tokio::test]
async fn work_ends_when_nobody_waits_any_more() {
    let runner = Runner::new(1, Duration::from_secs(60));
    let (ended, has_ended) = mpsc::sync_channel(1);
    let waited = timeout(Duration::from_millis(20), runner.run(endless(ended))).await;
    assert!(waited.is_err());
    has_ended.recv_timeout(Duration::from_secs(30)).unwrap();
    assert_eq!(runner.run(|_| 7).await, Ok(7), "its seat is free again");
}

#[tokio::test]
async fn who_finds_no_seat_is_told_so() {
    let runner = Runner::new(1, Duration::from_millis(50));
    let (leave, may_leave) = mpsc::sync_channel::<()>(1);
    let stubborn = runner.run(move |_| may_leave.recv().is_ok());
    let other = async {
        tokio::time::sleep(Duration::from_millis(10)).await;
        let told = runner.run(|_| ()).await.unwrap_err();
        leave.send(()).unwrap();
        told
    };
    let (done, told) = tokio::join!(stubborn, other);
    assert!(told.contains("Try again"), "{told}");
    assert_eq!(done, Ok(true), "what ends late is still told");
}

#[tokio::test]
async fn a_panic_is_told() {
    let runner = Runner::new(1, Duration::from_secs(60));
    let told = runner.run(|_| panic!("oh")).await;
    let told: Result<(), String> = told;
    assert!(told.unwrap_err().contains("Internal error"));
}
