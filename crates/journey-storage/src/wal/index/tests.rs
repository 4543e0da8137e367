//! The index against a map.

use proptest::prelude::*;

use super::*;

fn location(position: u64) -> Location {
    Location {
        position,
        size_bytes: 1,
    }
}

fn key() -> impl Strategy<Value = Vec<u8>> {
    prop::collection::vec(0..8_u8, 0..4)
}

fn bound() -> impl Strategy<Value = Bound<Vec<u8>>> {
    prop_oneof![
        Just(Bound::Unbounded),
        key().prop_map(Bound::Included),
        key().prop_map(Bound::Excluded),
    ]
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(64))]

    #[test]
    fn it_agrees_with_a_map(
        changes in prop::collection::vec((key(), prop::bool::weighted(0.7)), 0..1_500),
        (from, to) in (bound(), bound()),
    ) {
        let (mut index, mut map) = (Index::default(), BTreeMap::new());
        for (position, (key, is_set)) in (0..).zip(changes) {
            prop_assert_eq!(index.get(&key), map.get(&key).copied());
            if is_set {
                let at = location(position);
                prop_assert_eq!(index.insert(&key, at), map.insert(key, at));
            } else {
                prop_assert_eq!(index.remove(&key), map.remove(&key));
            }
        }
        let bounds = (from.as_ref().map(Vec::as_slice), to.as_ref().map(Vec::as_slice));
        let expected = map.iter().map(|(key, at)| (key.as_slice(), *at));
        let expected = expected.filter(|(key, _)| RangeBounds::<[u8]>::contains(&bounds, *key));
        prop_assert!(index.range(bounds).eq(expected));
        for (key, at) in map {
            prop_assert_eq!(index.remove(&key), Some(at));
        }
        prop_assert!(index.leaves.is_empty());
    }
}

#[test]
fn logs_that_grow_side_by_side_fill_their_leaves() {
    let mut index = Index::default();
    for group in 0..16_u8 {
        index.insert(&[group, 2], location(0));
    }
    for entry in 0..1_000_u64 {
        for group in 0..16_u8 {
            let key = [&[group, 1][..], &entry.to_be_bytes()].concat();
            index.insert(&key, location(entry));
        }
    }
    let n_leaves = index.leaves.len();
    assert!(n_leaves <= 16 * (1_000 / LEAF_ROWS_MAX + 3), "{n_leaves}");
}
