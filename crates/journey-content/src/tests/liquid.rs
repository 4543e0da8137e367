//! The bounds of the filters with Liquid's meaning. `journey-migrate` tests their results.

use crate::fixture::render;

#[test]
fn undefined_results_fail_the_message() {
    for (source, reason) in [
        ("{{ 1 | through(5000) | text }}", "at most 1000 numbers"),
        ("{{ 1 | divided_by(vars.nothing) }}", "division by zero"),
        (
            "{{ '9999999999999999999999999999999999999999' | plus(1) }}",
            "too many digits",
        ),
        ("{{ customer.traits | text }}", "a map is not text"),
        ("{{ customer.traits | each | text }}", "a map has no order"),
        (
            "{{ '19.99' | money_from_cents('USD') }}",
            "not an amount in cents",
        ),
        (
            "{{ 1999 | money_from_cents(brand.currency) }}",
            "has no currency",
        ),
        ("{{ '03/09/2026' | strftime('%A') }}", "is not a date"),
        ("{{ '2' is gt(1) }}", "cannot be compared"),
        ("{{ [1, 'a'] | sorted | text }}", "items of one type"),
    ] {
        let error = render("sms", &[("body", source)]).expect_err(source);
        assert!(error.reason.contains(reason), "{source}: {}", error.reason);
    }
}
