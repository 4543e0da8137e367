//! Tests that the credit never exceeds the remaining effects, in any order of operations.

use super::EffectLimit;

/// Receives effects one by one and settles each immediately. Returns the number of outcomes sent on
/// the stream and the number sent in unary calls.
fn worked(limit: u64, credit: u32) -> (usize, usize) {
    let mut left = EffectLimit::of(limit);
    let mut with_nodes = left.begin_stream(credit);
    let (mut n_on_stream, mut n_aside) = (0, 0);
    while !left.is_reached() {
        assert!(with_nodes > 0, "nothing would come any more");
        with_nodes -= 1;
        assert!(left.take());
        let n_refilled = left.refill(1);
        with_nodes += u32::try_from(n_refilled).unwrap();
        n_on_stream += n_refilled;
        n_aside += 1 - n_refilled;
    }
    assert_eq!(with_nodes, 0, "an effect is claimed that nobody takes");
    assert!(!left.take());
    (n_on_stream, n_aside)
}

#[test]
fn nothing_is_left_claimed_when_the_last_effect_is_taken() {
    assert_eq!(worked(1, 100), (0, 1));
    assert_eq!(worked(5, 100), (0, 5));
    assert_eq!(worked(250, 100), (150, 100));
    assert_eq!(worked(250, 0), (150, 100));
    assert_eq!(worked(3, 1), (2, 1));
}

#[test]
fn a_new_stream_begins_with_what_is_still_taken() {
    let mut left = EffectLimit::of(10);
    assert_eq!(left.begin_stream(8), 8);
    for _ in 0..4 {
        assert!(left.take());
    }
    assert_eq!(left.begin_stream(8), 6);
    assert_eq!(left.refill(4), 0);
}
