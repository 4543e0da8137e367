//! Tests the parsing and ordering of decimals.

use super::Decimal;

#[test]
fn only_the_plain_form_spells_a_number() {
    for text in [
        "0",
        "7",
        "-7",
        "60.00",
        "0.5",
        "-0.0",
        "123456789012345678901234567890.1",
    ] {
        assert!(Decimal::parse(text).is_some(), "{text}");
    }
    for text in [
        "", "-", ".5", "5.", "007", "-01", "+7", "1e3", "1,5", " 1", "1 ", "1_000", "0x1", "٣",
        "--1", "1.2.3",
    ] {
        assert!(Decimal::parse(text).is_none(), "{text}");
    }
}

#[test]
fn decimals_stand_in_the_order_of_their_values() {
    let sorted = [
        "-100000000000000000000",
        "-10",
        "-9.5",
        "-9.49",
        "-0.1",
        "0",
        "0.09",
        "0.1",
        "0.11",
        "9",
        "10",
        "9007199254740993",
    ];
    for (idx, left) in sorted.iter().enumerate() {
        for (other_idx, right) in sorted.iter().enumerate() {
            let order = Decimal::parse(left).cmp(&Decimal::parse(right));
            assert_eq!(order, idx.cmp(&other_idx), "{left} {right}");
        }
    }
    for (left, right) in [("60", "60.00"), ("-0", "0.0"), ("1.10", "1.1")] {
        assert_eq!(Decimal::parse(left), Decimal::parse(right));
    }
}

#[test]
fn amounts_are_exact_to_nine_digits() {
    let nanos = |text: &str| Decimal::parse(text).and_then(Decimal::nanos);
    assert_eq!(nanos("60.00"), Some(60_000_000_000));
    assert_eq!(nanos("-0.1234567899"), Some(-123_456_789));
    assert_eq!(nanos("99999999999999999999"), None);
}
