//! Tests of the word budgets and of the rule on stored formats.

use std::path::Path;

use super::check_texts;

fn findings(pages: &[(&str, &str)]) -> Vec<String> {
    let pages = pages
        .iter()
        .map(|(path, text)| (Path::new(path), (*text).to_owned()));
    check_texts(&pages.collect::<Vec<_>>())
}

#[test]
fn the_runbooks_count_toward_operations_and_generated_pages_do_not_count() {
    let full = "word ".repeat(14_500);
    let generated = format!(
        "# Title\n\n<!-- Generated from code. -->\n{}",
        full.repeat(7)
    );
    assert!(findings(&[("runbooks.md", &full), ("reference/a.md", &generated)]).is_empty());
    assert_eq!(
        findings(&[("runbooks.md", &full), ("operations/a.md", "more")]),
        ["the part Operations has 14501 words, and its budget is 14500; shorten it"]
    );
    let found = findings(&[("reference/a.md", &full.repeat(7))]);
    assert!(
        found[0].starts_with("the part Start has 101500 words"),
        "{found:?}"
    );
    assert!(
        found[1].starts_with("the manual has 101500 words"),
        "{found:?}"
    );
}

#[test]
fn only_the_upgrade_page_and_the_internals_mention_stored_formats() {
    for text in ["Stored\nformats differ.", "It needs format 4."] {
        assert_eq!(findings(&[("operations/backup.md", text)]).len(), 1);
        assert!(findings(&[("operations/upgrade.md", text), ("internals/a.md", text)]).is_empty());
    }
    assert!(findings(&[("data/a.md", "Events are stored in any format.")]).is_empty());
}
