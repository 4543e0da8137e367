//! Tests that draws never change, because existing customer assignments depend on them.

use super::draw;

#[test]
fn draws_are_golden() {
    let drawn = ["ann", "bob"].map(|customer| draw(["holdout", "default", "cart", customer]));
    assert_eq!(
        drawn,
        [14_138_409_353_586_162_374, 1_003_764_996_197_113_137]
    );
}

#[test]
fn words_do_not_run_into_one_another() {
    assert_ne!(draw(["ab", "c"]), draw(["a", "bc"]));
}
