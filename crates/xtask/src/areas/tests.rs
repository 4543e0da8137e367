//! Tests of the rules for the areas of `journey-customer`.

use super::{CROSSING_MAX, DIRECTORY, Source, check};

const METHOD: &str = "\nimpl Turn<'_> {\n    pub(crate) fn go(&mut self) {}\n}";
const FUNCTION: &str = "\npub(crate) fn go(turn: &mut Turn<'_>) {}";

fn findings(files: &[(&str, &str)]) -> Vec<String> {
    let sources = files.iter().map(|(path, text)| Source {
        path: format!("{DIRECTORY}{path}"),
        text: (*text).to_owned(),
    });
    check(&sources.collect::<Vec<_>>())
}

#[test]
fn an_area_imports_only_the_kernel_and_lower_areas() {
    for (text, n_findings) in [
        ("use crate::{kernel::Turn, profile::Feed, journeys::A};", 0),
        ("use super::messaging::A;", 0),
        ("use crate::messaging::A;", 1),
        ("use super::super::messaging::A;", 1),
        ("fn f() -> crate::OutboxRow {}", 1),
    ] {
        assert_eq!(
            findings(&[("journeys/a.rs", text)]).len(),
            n_findings,
            "{text}"
        );
    }
}

#[test]
fn a_crossing_function_is_listed_and_is_called_downward_or_by_a_hook() {
    let root = ("journeys.rs", "//! Other areas may call: `go`.");
    for (definition, call) in [
        (METHOD, "self\n.go()"),
        (FUNCTION, "use crate::journeys::go;"),
        (FUNCTION, "use crate::journeys::a; a::go(turn)"),
    ] {
        let definition = ("journeys/a.rs", definition);
        for caller in ["messaging/b.rs", "kernel/hooks.rs"] {
            assert!(findings(&[root, definition, (caller, call)]).is_empty());
            assert!(findings(&[definition, (caller, call)])[0].contains("list `go`"));
        }
        assert!(findings(&[root, definition])[0].contains("list `go`"));
        let upward = findings(&[root, definition, ("profile/b.rs", call)]);
        assert!(upward.iter().any(|it| it.contains("calls `go`")));
    }
}

#[test]
fn the_number_of_crossing_functions_is_limited() {
    for n_functions in [CROSSING_MAX, CROSSING_MAX + 1] {
        let repeat = |text: &str| -> String {
            let names = (0..n_functions).map(|it| format!("go{it}"));
            names.map(|name| text.replace("go", &name)).collect()
        };
        let found = findings(&[
            (
                "journeys.rs",
                &format!("Other areas may call {}", repeat("`go`")),
            ),
            ("journeys/a.rs", &repeat(METHOD)),
            ("messaging/b.rs", &repeat("turn.go();")),
        ]);
        assert_eq!(found.len(), n_functions - CROSSING_MAX);
    }
}
