//! Tests of the rule for `#[async_trait]` implementations.

use super::{ASYNC_TRAIT, REQUIRED, Source, check};

const SERVICE: &str = "crates/journey-server/src/ingest.rs";

/// Checks a file that has `item` below `#[async_trait]`.
fn findings(path: &str, item: &str) -> Vec<String> {
    check(&[Source {
        path: path.to_owned(),
        text: format!("//! A service.\n{ASYNC_TRAIT}\n{item}\n"),
    }])
}

#[test]
fn an_impl_without_the_attribute_is_reported_with_its_line() {
    for item in ["impl A for B {}", "#[cfg(unix)]\nimpl<T> A for B<T> {}"] {
        let found = findings(SERVICE, item);
        assert_eq!(found.len(), 1, "{item}");
        assert!(found[0].starts_with(&format!("{SERVICE}:2: ")));
    }
}

#[test]
fn an_impl_with_the_attribute_passes() {
    let item = format!("{REQUIRED}\nimpl A for B {{}}");
    assert!(findings(SERVICE, &item).is_empty());
}

#[test]
fn traits_tests_and_other_crates_are_exempt() {
    assert!(findings(SERVICE, "pub trait A {}").is_empty());
    for path in ["crates/journey-node/src/a/tests.rs", "loadtest/src/a.rs"] {
        assert!(findings(path, "impl A for B {}").is_empty(), "{path}");
    }
}
