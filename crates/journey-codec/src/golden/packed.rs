//! The packed customer, which format 4 stores in head rows.

use bytes::Bytes;

use super::rows::customer;
use super::{lines, table};
use crate::PackedCustomer;

const GOLDEN: &str = include_str!("packed_4.txt");

#[test]
fn a_packed_customer_keeps_its_bytes() {
    let state = customer();
    let packed = PackedCustomer::of(&state, state.next_wake_at());
    let written = table([("packed", Bytes::copy_from_slice(packed.bytes()))]);
    assert!(
        written == GOLDEN,
        "the format of packed customers has changed:\n{written}"
    );

    let (read, unpacked) = PackedCustomer::read(&lines(GOLDEN)["packed"], &state.key).unwrap();
    assert_eq!(unpacked, state);
    assert_eq!(read.outline(), packed.outline());
    assert_eq!(read.first_segment(), state.dedupe.first_segment());
}

#[test]
fn damaged_bytes_and_those_of_another_customer_do_not_panic() {
    let state = customer();
    let packed = PackedCustomer::of(&state, state.next_wake_at());
    let bytes = packed.bytes();
    let other = state.key.beside(&"another".parse().unwrap());
    assert!(PackedCustomer::read(bytes, &other).is_err());
    for at in 0..bytes.len() {
        let cut = PackedCustomer::read(&bytes[..at], &state.key);
        assert!(!cut.is_ok_and(|(_, read)| read == state), "cut at {at}");
        let mut changed = bytes.to_vec();
        changed[at] ^= 0xff;
        if let Ok((read, _)) = PackedCustomer::read(&changed, &state.key) {
            assert_eq!(read.key(), state.key);
        }
    }
}
