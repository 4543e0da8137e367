//! Tests that daily counts are independent of order and partitioning.

use proptest::prelude::*;

use super::*;

const DAY_MS: i64 = 86_400_000;

fn met(at_ms: i64, n: u64) -> SkipCount {
    SkipCount {
        last_at: Timestamp::from_unix_ms(at_ms),
        customer: CustomerKey {
            workspace: "shop".parse().unwrap(),
            customer: format!("c{at_ms}").parse().unwrap(),
        },
        n,
        n_on_last_day: n,
    }
}

fn summed(parts: &[SkipCount]) -> SkipCount {
    let mut sum = parts[0].clone();
    for part in &parts[1..] {
        sum.add(part.clone());
    }
    sum
}

proptest! {
    #[test]
    fn the_latest_day_is_counted_alike_in_any_order_and_parts(
        found in prop::collection::vec((0..3 * DAY_MS, 1_u64..9), 1..9),
        cut in any::<prop::sample::Index>(),
    ) {
        let parts: Vec<_> = found.iter().map(|(at_ms, n)| met(*at_ms, *n)).collect();
        let last_day = found.iter().map(|(at_ms, _)| at_ms / DAY_MS).max().unwrap();
        let of_it = found.iter().filter(|(at_ms, _)| at_ms / DAY_MS == last_day);
        let expected: u64 = of_it.map(|(_, n)| n).sum();
        let whole = summed(&parts);
        prop_assert_eq!(whole.n_on_last_day, expected);
        let reversed: Vec<_> = parts.iter().rev().cloned().collect();
        prop_assert_eq!(&summed(&reversed), &whole);
        let (one, other) = parts.split_at(cut.index(parts.len()));
        if !one.is_empty() {
            prop_assert_eq!(summed(&[summed(one), summed(other)]), whole);
        }
    }
}

#[test]
fn a_day_that_is_over_counts_for_no_other() {
    let met = met(DAY_MS - 1, 4);
    let on = |at_ms| met.n_on_day_of(Timestamp::from_unix_ms(at_ms));
    assert_eq!([on(0), on(DAY_MS - 1), on(DAY_MS)], [4, 4, 0]);
}

#[test]
fn counts_of_an_earlier_release_have_no_day() {
    let mut stored = SkipCount {
        n_on_last_day: 0,
        ..met(5, 7)
    };
    assert_eq!(stored.n_on_day_of(stored.last_at), 0);
    stored.add(met(6, 1));
    assert_eq!((stored.n, stored.n_on_last_day), (8, 1));
}
