//! Varints have fixed encodings, and malformed ones are rejected.

use super::{
    VarintError, fill_length_prefix, push_varint, take_canonical_varint, take_varint, unzigzag,
    zigzag,
};

/// Nine bytes with all bits set, followed by `last`.
fn ten_bytes(last: u8) -> Vec<u8> {
    [vec![0xff; 9], vec![last]].concat()
}

#[test]
fn values_round_trip_through_their_known_encodings() {
    for (value, expected) in [
        (0, vec![0]),
        (127, vec![0x7f]),
        (128, vec![0x80, 1]),
        (300, vec![0xac, 2]),
        (16_384, vec![0x80, 0x80, 1]),
        (u64::MAX, ten_bytes(1)),
    ] {
        let mut bytes = Vec::new();
        push_varint(&mut bytes, value);
        assert_eq!(bytes, expected);
        bytes.push(42);
        let (mut rest, mut canonical_rest) = (bytes.as_slice(), bytes.as_slice());
        assert_eq!(take_varint(&mut rest), Ok(value));
        assert_eq!(take_canonical_varint(&mut canonical_rest), Some(value));
        assert_eq!(rest, [42]);
        assert_eq!(canonical_rest, [42]);
    }
}

#[test]
fn a_length_prefix_grows_without_changing_the_bytes_around_it() {
    for length in [0, 127, 128, 16_383, 16_384] {
        let content: Vec<u8> = (0..=u8::MAX).cycle().take(length).collect();
        let mut expected = vec![42];
        push_varint(&mut expected, length as u64);
        expected.extend(&content);
        let mut bytes = [vec![42, 0], content].concat();
        fill_length_prefix(&mut bytes, 1);
        assert_eq!(bytes, expected);
    }
}

#[test]
fn malformed_varints_are_rejected_and_not_consumed() {
    for (bytes, error) in [
        (vec![], VarintError::Truncated),
        (vec![0x80], VarintError::Truncated),
        ([ten_bytes(0x81), vec![0]].concat(), VarintError::Truncated),
        (ten_bytes(2), VarintError::Overflow),
    ] {
        let mut rest = bytes.as_slice();
        assert_eq!(take_varint(&mut rest), Err(error));
        assert_eq!(take_canonical_varint(&mut rest), None);
        assert_eq!(rest, bytes);
    }
}

#[test]
fn a_padded_varint_is_valid_but_not_canonical() {
    let mut rest: &[u8] = &[0x81, 0];
    assert_eq!(take_canonical_varint(&mut rest), None);
    assert_eq!(take_varint(&mut rest), Ok(1));
}

#[test]
fn signed_numbers_near_zero_are_small() {
    for number in [0, 1, -1, i64::MAX, i64::MIN] {
        assert_eq!(unzigzag(zigzag(number)), number);
    }
    assert_eq!([0, -1, 1, -2].map(zigzag), [0, 1, 2, 3]);
}
