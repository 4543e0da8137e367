//! Equal states hash alike, others do not, and the hash itself is golden.

use std::collections::BTreeMap;

use journey_types::{CustomerKey, Lsn, Value};
use proptest::prelude::*;

use super::*;
use crate::{arbitrary, decode_head_key, encode_and_hash_customer, encode_customer};

fn customer(double: f64) -> CustomerState {
    let mut state = CustomerState::new(CustomerKey {
        workspace: "default".parse().unwrap(),
        customer: "c-1".parse().unwrap(),
    });
    state.profile.traits = BTreeMap::from([("score".to_owned(), Value::Double(double))]);
    state
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(journey_test_env::case_count(64)))]

    #[test]
    fn customers_that_differ_hash_differently(
        one in arbitrary::state::customer(),
        other in arbitrary::state::customer(),
    ) {
        prop_assert_eq!(one == other, state_hash(&one) == state_hash(&other));
    }

    #[test]
    fn one_pass_gives_the_same_rows_and_hash(state in arbitrary::state::customer()) {
        check_one_pass(&state);
    }
}

fn check_one_pass(state: &CustomerState) {
    let (rows, hash) = encode_and_hash_customer(state, Lsn::new(7));
    assert_eq!(rows, encode_customer(state, Lsn::new(7), None));
    assert_eq!(hash, state_hash(state));
    assert_eq!(decode_head_key(&rows.head).unwrap(), state.key);
}

#[test]
fn one_pass_stores_exact_doubles_and_hashes_canonical_ones() {
    for double in [0.0, -0.0, 0.5, f64::NAN, -f64::NAN] {
        check_one_pass(&customer(double));
    }
}

#[test]
fn doubles_that_are_equal_hash_alike() {
    assert_eq!(state_hash(&customer(0.0)), state_hash(&customer(-0.0)));
    let other_nan = f64::from_bits(f64::NAN.to_bits() ^ 1);
    assert_eq!(
        state_hash(&customer(f64::NAN)),
        state_hash(&customer(other_nan))
    );
    assert_ne!(state_hash(&customer(0.1)), state_hash(&customer(0.2)));
}

#[test]
fn a_chain_of_hashes_depends_on_their_order() {
    let chain = |hashes: &[u128]| {
        let mut chain = HashChain::default();
        hashes.iter().for_each(|hash| chain.push(*hash));
        chain.finish()
    };
    assert_eq!(chain(&[1, 2]), chain(&[1, 2]));
    assert_ne!(chain(&[1, 2]), chain(&[2, 1]));
    assert_ne!(chain(&[1]), chain(&[1, 1]));
}

#[test]
fn the_hash_of_a_state_is_golden() {
    // Compared between machines: a change needs another `HASH_VERSION`.
    assert_eq!(
        format!("{:032x}", state_hash(&customer(0.5))),
        "bf16702fa29921f77dfce833a9abf049"
    );
}
