//! Tests of the rules for handlers.

use super::{DIRECTORY, Source, TURN_METHODS_MAX, check};

fn n_findings(file: &str, text: &str) -> usize {
    let source = Source {
        path: format!("{DIRECTORY}{file}"),
        text: text.to_owned(),
    };
    check(&[source]).len()
}

#[test]
fn a_converted_area_uses_the_turn_only_in_constructors() {
    for (text, expected) in [
        ("\nimpl Turn<'_> {\n    fn a_handler(&self) {}\n}", 0),
        ("\nimpl AHandler<'_> {\n    fn go(&self) {}\n}", 0),
        ("\nimpl Turn<'_> {\n    pub(crate) fn go(&self) {}\n}", 1),
        ("fn go(turn: &mut Turn<'_>) {}", 1),
        ("struct AHandler<'t> { turn: &'t Turn<'t> }", 1),
    ] {
        assert_eq!(n_findings("profile/a.rs", text), expected, "{text}");
        assert_eq!(n_findings("journeys/a.rs", text), 0, "{text}");
    }
}

#[test]
fn the_number_of_turn_methods_is_limited() {
    for n_extra in [0, 1] {
        let methods = "    fn go() {}\n".repeat(TURN_METHODS_MAX + n_extra);
        let text = format!("\nimpl<'a> Turn<'a> {{\n{methods}    fn a_handler() {{}}\n}}");
        assert_eq!(n_findings("journeys/a.rs", &text), n_extra);
    }
}
