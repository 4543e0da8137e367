//! Tests that formatted panic messages are redacted and static ones are kept.

use std::panic::catch_unwind;

use super::panic_words;

#[test]
fn only_words_of_the_program_are_told() {
    let customer = String::from("ann");
    let plain = catch_unwind(|| panic!("poisoned")).unwrap_err();
    assert_eq!(panic_words(plain.as_ref()), "poisoned");
    let with_value = catch_unwind(|| panic!("no turn for {customer}")).unwrap_err();
    assert!(!panic_words(with_value.as_ref()).contains("ann"));
}
