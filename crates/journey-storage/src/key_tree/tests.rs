//! What is forgotten cannot be made again, and nothing else is.

use proptest::prelude::*;

use super::*;

fn tree() -> KeyTree {
    KeyTree::new(KeyHash::Sha256, [7; 32])
}

#[test]
fn each_number_has_a_key_of_its_own_that_stays() {
    let numbers = [0, 1, 2, 3, 4, 1 << 40, u64::MAX - 1, u64::MAX];
    let keys: Vec<_> = numbers.map(|number| tree().key(number).unwrap()).into();
    for (idx, key) in keys.iter().enumerate() {
        assert!(!keys[..idx].contains(key));
        assert_eq!(tree().key(numbers[idx]), Some(*key));
    }
    // Stored data is encrypted with them: they must never be made in another way.
    assert_eq!(keys[0][..4], [30, 80, 188, 86]);
}

/// The expected values are from Python's `hashlib` and `blake3`.
#[test]
fn each_hash_function_derives_its_known_key() {
    let key = |hash| {
        KeyTree::new(hash, [7; 32])
            .key(0x0123_4567_89ab_cdef)
            .unwrap()
    };
    assert_eq!(key(KeyHash::Sha256)[..4], [82, 202, 214, 250]);
    assert_eq!(key(KeyHash::Blake3)[..4], [229, 237, 211, 77]);
}

#[test]
fn keys_derived_together_equal_keys_derived_alone() {
    let numbers = [0, 69, 70, 71, 70, 1 << 40, u64::MAX];
    let mut tree = tree();
    assert_eq!(tree.keys(&numbers), numbers.map(|it| tree.key(it)));
    tree.forget(&(0..=0));
    tree.forget(&(70..=70));
    assert_eq!(tree.keys(&numbers), numbers.map(|it| tree.key(it)));
}

proptest! {
    /// The batch uses an undocumented function of `blake3`, so this guards upgrades of that crate.
    #[test]
    fn blake3_keys_of_a_batch_of_any_size_equal_those_derived_alone(
        numbers in prop::collection::vec(number(), 0..70),
    ) {
        let tree = KeyTree::new(KeyHash::Blake3, [7; 32]);
        let alone: Vec<_> = numbers.iter().map(|it| tree.key(*it)).collect();
        prop_assert_eq!(tree.keys(&numbers), alone);
    }
}

#[test]
fn numbers_in_a_row_take_no_more_room_than_one() {
    let mut tree = tree();
    for number in 0..1_000 {
        tree.forget(&(number..=number));
        assert!(tree.secrets.len() <= 3 * usize::from(LEVELS));
    }
    assert_eq!(tree.key(999), None);
    assert!(tree.key(1_000).is_some());
}

#[test]
fn renewed_numbers_have_other_keys() {
    let mut tree = tree();
    let (before, beside) = (tree.key(70), tree.key(64 + 64));
    assert!(!tree.lacks(64, 3));
    tree.forget(&(64..=80));
    assert!(tree.lacks(64, 3) && !tree.lacks(128, 3) && tree.lacks(0, LEVELS));
    tree.renew(64, 3, [9; 32]);
    assert!(!tree.lacks(64, 3) && !tree.lacks(0, LEVELS));
    assert!(tree.key(70).is_some() && tree.key(70) != before);
    assert_eq!(tree.key(64 + 64), beside);
}

#[test]
fn bytes_that_are_no_tree_are_refused() {
    let mut bytes = Vec::new();
    tree().write(&mut bytes);
    for n_bytes in 0..bytes.len() {
        assert!(KeyTree::read(KeyHash::Sha256, &mut &bytes[..n_bytes]).is_none());
    }
    bytes[..8].fill(0xff);
    assert!(KeyTree::read(KeyHash::Sha256, &mut bytes.as_slice()).is_none());
}

proptest! {
    /// Whatever was asked for before, and wherever what is left begins.
    #[test]
    fn the_way_to_another_number_changes_no_key(
        numbers in prop::collection::vec(number(), 1..40),
        forgotten in number(),
    ) {
        let mut tree = tree();
        tree.forget(&(forgotten..=forgotten));
        let mut path = KeyPath::default();
        for number in numbers {
            for number in [number, number.saturating_add(1)] {
                prop_assert_eq!(tree.key_along(&mut path, number), tree.key(number));
            }
        }
    }
}

fn number() -> impl Strategy<Value = u64> {
    // Near one another, so that what is forgotten has neighbours.
    prop_oneof![0..300_u64, (u64::MAX - 300)..=u64::MAX, any::<u64>()]
}

proptest! {
    #[test]
    fn exactly_what_was_forgotten_has_no_key(
        ranges in prop::collection::vec((number(), 0..70_u64), 0..20),
        numbers in prop::collection::vec(number(), 50),
    ) {
        let whole = tree();
        let mut tree = tree();
        let ranges: Vec<_> = ranges
            .into_iter()
            .map(|(first, length)| first..=first.saturating_add(length))
            .collect();
        for range in &ranges {
            tree.forget(range);
        }
        let mut bytes = Vec::new();
        tree.write(&mut bytes);
        bytes.push(1);
        let mut rest = bytes.as_slice();
        prop_assert!(KeyTree::read(KeyHash::Sha256, &mut rest).as_ref() == Some(&tree));
        prop_assert_eq!(rest, [1]);
        let bounds = ranges.iter().flat_map(|range| {
            let (first, last) = (*range.start(), *range.end());
            [first, last, first.saturating_sub(1), last.saturating_add(1)]
        });
        for number in numbers.into_iter().chain(bounds) {
            let is_forgotten = ranges.iter().any(|range| range.contains(&number));
            prop_assert_eq!(tree.key(number), whole.key(number).filter(|_| !is_forgotten));
        }
    }
}

proptest! {
    #[test]
    fn compaction_keeps_exactly_the_used_keys_that_are_not_forgotten(
        numbers in prop::collection::btree_map(number(), any::<(bool, bool)>(), 0..60),
        earlier in number(),
    ) {
        let (mut forgotten, mut used) = (Vec::<u64>::new(), Vec::<u64>::new());
        for (&number, &(is_forgotten, is_used)) in &numbers {
            forgotten.extend(is_forgotten.then_some(number));
            used.extend(is_used.then_some(number));
        }
        let whole = tree();
        let mut tree = tree();
        tree.forget(&(earlier..=earlier));
        tree.compact(&forgotten, &used);
        forgotten.push(earlier);
        used.retain(|it| !forgotten.contains(it));
        prop_assert!(tree.secrets.len() <= used.len());
        for number in forgotten {
            prop_assert_eq!(tree.key(number), None);
        }
        for number in used {
            prop_assert_eq!(tree.key(number), whole.key(number));
        }
    }
}
