//! Tests of the embedded files and of their rendering.

use super::files::{EMBEDDED, embedded, read};
use super::markdown::render;

#[test]
fn the_program_has_the_manual_without_a_checkout() {
    assert!(EMBEDDED.len() > 60, "{}", EMBEDDED.len());
    assert!(embedded("README.md").unwrap().starts_with(b"# journeyd"));
    assert!(embedded("images/home.png").unwrap().starts_with(b"\x89PNG"));
}

#[test]
fn files_outside_the_manual_are_not_read() {
    let absolute = concat!(env!("CARGO_MANIFEST_DIR"), "/Cargo.toml");
    for path in [
        "../Cargo.toml",
        "images/../../Cargo.toml",
        absolute,
        "images",
        "",
    ] {
        assert_eq!(read(path), None, "{path}");
    }
}

#[test]
fn headings_get_anchors_and_links_into_the_repository_name_their_target() {
    let markdown =
        "## The `ask` step's limits\n## Same\n## Same\n[a](../../LICENSE#b) [c](../d.md#e)";
    let html = render("language/steps.md", markdown).into_string();
    for expected in [
        r#"<h2 id="the-ask-steps-limits">"#,
        r#"<h2 id="same">"#,
        r#"<h2 id="same-1">"#,
        r#"<p>a <span class="quiet">(<code>LICENSE</code> in the repository)</span>"#,
        r#"<a href="../d.md#e">c</a>"#,
    ] {
        assert!(html.contains(expected), "{expected}: {html}");
    }
}
