//! Whose clock is believed.

use std::time::{Duration, Instant};

use journey_node::clock::monotonic_now;
use journey_types::Timestamp;

use super::{ANSWER_WAIT_MAX, ClockReading, ClusterClock, SKEW_MAX, millis};

const NOON: i64 = 1_790_000_000_000;
const YEAR: i64 = 365 * 24 * 3_600_000;

fn seen(at: Instant, clocks: &[i64]) -> Vec<ClockReading> {
    let clocks = clocks.iter();
    clocks
        .map(|unix_ms| ClockReading {
            unix_ms: *unix_ms,
            at,
        })
        .collect()
}

fn bounded(clock: &ClusterClock, own: i64, now: Instant) -> i64 {
    clock.bounded(Timestamp::from_unix_ms(own), now).unix_ms()
}

#[test]
fn clock_a_year_ahead_stamps_by_the_others() {
    let (clock, now) = (ClusterClock::default(), monotonic_now());
    clock.learn(&seen(now, &[NOON + YEAR, NOON, NOON + 20]), now);
    let limit = NOON + 20 + millis(SKEW_MAX);
    assert_eq!(bounded(&clock, NOON + YEAR, now), limit);
    // The limit goes on by itself, however long nobody answers.
    let later = now + Duration::from_secs(60);
    assert_eq!(bounded(&clock, NOON + YEAR, later), limit + 60_000);
    assert_eq!(bounded(&clock, NOON + 7, now), NOON + 7);
}

#[test]
fn clock_an_hour_behind_stamps_by_the_others() {
    const HOUR: i64 = 3_600_000;
    let (clock, now) = (ClusterClock::default(), monotonic_now());
    clock.learn(&seen(now, &[NOON - HOUR, NOON, NOON + 20]), now);
    let limit = NOON - millis(SKEW_MAX);
    assert_eq!(bounded(&clock, NOON - HOUR, now), limit);
    // It goes on, though nobody answers: a timer fires when it is due, and not an hour later.
    let later = now + Duration::from_secs(10);
    assert_eq!(bounded(&clock, NOON - HOUR + 10_000, later), limit + 10_000);
    assert_eq!(bounded(&clock, NOON - 7, now), NOON - 7);
}

#[test]
fn one_wrong_clock_of_three_moves_nobody_else() {
    let (clock, now) = (ClusterClock::default(), monotonic_now());
    for wrong in [NOON - YEAR, NOON + YEAR] {
        clock.learn(&seen(now, &[NOON, wrong, NOON + 3]), now);
        assert_eq!(bounded(&clock, NOON, now), NOON);
    }
}

#[test]
fn two_clocks_say_nothing_and_a_former_limit_stays() {
    let (clock, now) = (ClusterClock::default(), monotonic_now());
    clock.learn(&seen(now, &[NOON, NOON]), now);
    assert_eq!(bounded(&clock, NOON + YEAR, now), NOON + YEAR);
    clock.learn(&seen(now, &[NOON, NOON, NOON]), now);
    clock.learn(&seen(now, &[NOON + YEAR, NOON + YEAR]), now);
    assert_eq!(bounded(&clock, NOON + YEAR, now), NOON + millis(SKEW_MAX));
}

#[test]
fn answers_that_came_a_while_ago_are_brought_forward() {
    let (clock, start) = (ClusterClock::default(), monotonic_now());
    let now = start + Duration::from_millis(300);
    clock.learn(&seen(start, &[NOON, NOON, NOON]), now);
    let limit = NOON + 300 + millis(SKEW_MAX);
    assert_eq!(bounded(&clock, NOON + YEAR, now), limit);
}

#[test]
fn the_slowest_accepted_answers_do_not_move_a_correct_clock() {
    let (now, true_ms) = (monotonic_now(), 1_000_000);
    // Each reading was taken when its request left, or when its answer arrived.
    for delay_ms in [millis(ANSWER_WAIT_MAX), 0] {
        let pass_on = |unix_ms| ClockReading::received(unix_ms - delay_ms, ANSWER_WAIT_MAX, now);
        let clock = ClusterClock::default();
        *clock.median.write() = pass_on(pass_on(true_ms).unwrap().unix_ms);
        let own = Timestamp::from_unix_ms(true_ms);
        assert_eq!(clock.bounded(own, now), own);
    }
    assert!(ClockReading::received(true_ms, ANSWER_WAIT_MAX * 2, now).is_none());
}
