//! Tests of stamps and clock jump detection.

use journey_types::{TimeSpan, Timestamp};

use super::StampClock;

const DAY: TimeSpan = TimeSpan::from_days(1);

#[test]
fn stamps_follow_the_clock_forward_and_never_back() {
    let mut clock = StampClock::new(None);
    let noon = Timestamp::parse("2026-01-05T12:00:00Z").unwrap();
    assert_eq!(clock.stamp(noon), noon);
    assert_eq!(clock.stamp(noon.minus(DAY)), noon);
    assert_eq!(clock.stamp(noon.plus(DAY)), noon.plus(DAY));
}

#[test]
fn a_step_above_the_bound_is_held_and_a_step_at_it_is_not() {
    let mut clock = StampClock::new(Some(DAY));
    let noon = Timestamp::parse("2026-01-05T12:00:00Z").unwrap();
    assert!(!clock.look(noon));
    assert!(!clock.look(noon.plus(DAY)));
    assert_eq!(clock.held(), None);
    assert!(clock.look(noon), "back is said, and not held");
    assert!(!clock.look(noon.plus(DAY).plus(TimeSpan::from_ms(1))));
    assert!(clock.held().is_some());
    clock.accept();
    assert_eq!(clock.held(), None);
}

#[test]
fn a_partition_without_a_stamp_is_new_and_not_from_1970() {
    let mut clock = StampClock::new(Some(DAY));
    let noon = Timestamp::parse("2026-01-05T12:00:00Z").unwrap();
    clock.begin(Timestamp::EPOCH, noon);
    assert_eq!(clock.held(), None);
    clock.begin(noon.minus(DAY).minus(DAY), noon);
    assert!(clock.held().is_some());
}

#[test]
fn correcting_the_clock_is_a_backward_jump_only_after_a_wrong_stamp() {
    let noon = Timestamp::parse("2026-01-05T12:00:00Z").unwrap();
    let wrong = noon.plus(TimeSpan::from_days(60));
    for has_stamped in [false, true] {
        let mut clock = StampClock::new(Some(DAY));
        clock.look(noon);
        clock.look(wrong);
        if has_stamped {
            clock.stamp(wrong);
        }
        for now in [noon.minus(TimeSpan::from_days(2)), noon] {
            clock.look(now);
            assert_eq!(clock.held().unwrap().is_backward(), has_stamped);
        }
        clock.accept();
        clock.look(noon);
        assert_eq!(clock.held(), None);
    }
}
