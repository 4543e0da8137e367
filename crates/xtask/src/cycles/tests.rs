//! Tests of the limit on import cycles.

use super::{Source, check, graph};

fn source(path: &str, text: &str) -> Source {
    Source {
        path: path.to_owned(),
        text: text.to_owned(),
    }
}

/// Files in which each module imports the next, and the last imports the first.
fn ring(directory: &str, modules: &[&str]) -> Vec<Source> {
    let pairs = modules.iter().zip(modules.iter().cycle().skip(1));
    pairs
        .map(|(module, next)| {
            let path = format!("{directory}/{module}.rs");
            source(&path, &format!("use super::{next}::Item;"))
        })
        .collect()
}

/// The modules that `a/child.rs` imports if it contains `text`.
fn imports(text: &str) -> String {
    let others = ["a", "a/child/leaf", "a/sibling", "b", "b/inner", "c"];
    let mut sources = Vec::from(others.map(|it| source(&format!("x/src/{it}.rs"), "")));
    sources.push(source("x/src/a/child.rs", text));
    let graph = graph(&sources);
    let imports: Vec<&str> = graph["x/src/a/child"].iter().copied().collect();
    imports.join(" ").replace("x/src/", "")
}

#[test]
fn imports_resolve_to_the_innermost_file() {
    for (text, expected) in [
        ("use crate::b::Item;", "b"),
        ("pub(crate) use crate::b::inner::Item as Other;", "b/inner"),
        ("use crate::{\nb::{self, inner::A},\nc,\n};", "b b/inner c"),
        ("use super::sibling::*;", "a/sibling"),
        ("use self::leaf::Item;", "a/child/leaf"),
        ("use leaf::Item;", "a/child/leaf"),
        ("fn f() { super::super::b::g(crate::c::N) }", "b c"),
        ("fn f() { let cause = crate::c::N; }", "c"),
    ] {
        assert_eq!(imports(text), expected, "{text}");
    }
}

#[test]
fn comments_ancestors_and_other_crates_are_ignored() {
    for text in ["// use crate::b::A;", "use super::A;", "use other::b::A;"] {
        assert_eq!(imports(text), "", "{text}");
    }
}

#[test]
fn a_cycle_of_six_files_is_reported_once_without_its_importers() {
    assert!(check(&ring("x/src", &["a", "b", "c", "d", "e"])).is_empty());
    let mut sources = ring("x/src", &["a", "b", "c", "d", "e", "f"]);
    sources.push(source("x/src/outside.rs", "use crate::a::Item;"));
    let findings = check(&sources);
    assert_eq!(findings.len(), 1);
    assert!(findings[0].contains("x/src/f") && !findings[0].contains("outside"));
}

#[test]
fn any_cycle_through_the_node_or_its_context_is_reported() {
    for (directory, module) in [
        ("crates/journey-node/src", "node"),
        ("cluster/src/node", "context"),
    ] {
        let findings = check(&ring(directory, &[module, "other"]));
        assert_eq!(findings.len(), 1);
        assert!(findings[0].contains(&format!("through {directory}/{module}.rs")));
    }
}

#[test]
fn an_import_from_the_root_of_an_area_leads_to_the_defining_file() {
    let path = |module: &str| format!("crates/journey-customer/src/{module}");
    let sources = [
        source(&path("profile.rs"), "pub use self::traits::{A, B};"),
        source(&path("profile/traits.rs"), ""),
        source(&path("journeys/step.rs"), "use crate::profile::B;"),
    ];
    let imports = &graph(&sources)[path("journeys/step").as_str()];
    assert!(imports.iter().eq([&path("profile/traits")]));
}

#[test]
fn modules_of_tests_are_ignored() {
    assert!(check(&ring("cluster/src/node", &["context", "tests"])).is_empty());
}
