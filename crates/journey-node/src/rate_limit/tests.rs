//! Both kinds of counters, and the bound on keys.

use journey_types::{TimeSpan, Timestamp};
use tokio::time::{Duration, Instant};

use super::{RateLimiter, SlidingWindow, TokenBucket, WhenFull, WindowLimit};

const TEN_PER_MINUTE: [WindowLimit; 1] = [WindowLimit {
    n_max: 10,
    period: TimeSpan::from_secs(60),
}];

fn at_second(second: i64) -> Timestamp {
    Timestamp::EPOCH.plus(TimeSpan::from_secs(second))
}

#[test]
fn no_period_has_more_requests_than_the_limit() {
    let limiter = RateLimiter::<SlidingWindow>::new(1, WhenFull::Reject);
    let admit = |second| limiter.admit("ann", &TEN_PER_MINUTE, at_second(second));
    let admitted: Vec<i64> = (0..120).filter(|second| admit(*second).is_ok()).collect();
    assert_eq!(admitted, Vec::from_iter((0..10).chain(60..70)));
    assert_eq!(admit(100).unwrap_err().retry_after, TimeSpan::from_secs(20));
    limiter.clear("ann");
    assert_eq!(admit(100), Ok(()));
}

#[test]
fn a_batch_above_the_burst_is_admitted_and_delays_the_next() {
    let limiter = RateLimiter::<TokenBucket>::new(1, WhenFull::Reject);
    let start = Instant::now();
    assert_eq!(limiter.admit("shop", 100, 299, start), Ok(()));
    assert_eq!(
        limiter.admit("shop", 100, 1, start),
        Err(Duration::from_secs(2))
    );
    // A higher quota applies at once.
    assert_eq!(limiter.admit("shop", 1_000, 1, start), Ok(()));
}

#[test]
fn a_full_limiter_rejects_new_keys_until_others_are_idle() {
    let limiter = RateLimiter::<SlidingWindow>::new(4, WhenFull::Reject);
    let admit = |key: u32, second| limiter.admit(key, &TEN_PER_MINUTE, at_second(second));
    assert_eq!((0..100).filter(|key| admit(*key, 0).is_ok()).count(), 4);
    assert_eq!(admit(0, 0), Ok(()));
    assert_eq!(admit(99, 60), Ok(()));
    assert_eq!(limiter.counters.lock().len(), 1);
}

#[test]
fn a_limiter_that_resets_admits_a_flood_in_bounded_memory() {
    let limiter = RateLimiter::<SlidingWindow>::new(4, WhenFull::Reset);
    for key in 0..100 {
        assert_eq!(limiter.admit(key, &TEN_PER_MINUTE, at_second(0)), Ok(()));
        assert!(limiter.counters.lock().len() <= 4);
    }
}

#[test]
fn a_refund_makes_room_for_one_request() {
    let limiter = RateLimiter::<SlidingWindow>::new(1, WhenFull::Reject);
    let admit = |second| limiter.admit("ann", &TEN_PER_MINUTE, at_second(second));
    assert!((0..10).all(|second| admit(second).is_ok()));
    limiter.refund("ann", at_second(3));
    limiter.refund("ann", at_second(3));
    assert_eq!((10..20).filter(|second| admit(*second).is_ok()).count(), 1);
}
