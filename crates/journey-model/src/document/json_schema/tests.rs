//! Checks that the schema agrees with the reader on the examples, the samples, the documentation
//! and single-error mutations of the examples.

mod mistakes;

use std::path::{Path, PathBuf};

use boon::{Compiler, SchemaIndex, Schemas};
use serde_json::Value as Json;

use super::place::Place;
use super::{EXAMPLES, json_schema, places};
use crate::catalog::Catalog;
use crate::check::check;
use crate::diagnostic::Source;
use crate::diagnostic::problems::Problems;
use crate::reader::Form;
use crate::yaml::tests::json_of;
use crate::yaml::{Node, documents};

/// Validates documents against the schema, as an editor does.
struct Editor {
    schemas: Schemas,
    index: SchemaIndex,
}

impl Editor {
    fn new() -> Self {
        let schema: Json = serde_json::from_str(&json_schema()).unwrap();
        let mut compiler = Compiler::new();
        compiler.add_resource("file:///schema", schema).unwrap();
        let mut schemas = Schemas::new();
        let index = compiler.compile("file:///schema", &mut schemas).unwrap();
        Self { schemas, index }
    }

    /// The validation error of a document, if any.
    fn complaint(&self, root: &Node) -> Option<String> {
        let json = json_of(root);
        let result = self.schemas.validate(&json, self.index);
        result.err().map(|error| error.to_string())
    }
}

fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../..")
}

/// Finds fields that have no value or no description in the examples.
fn gaps(place: &Place, path: &str, found: &mut Vec<String>) {
    if place.forms.is_empty() {
        found.push(format!("{path}: no example gives it a value"));
    }
    let free = place.values.iter().map(|place| ("<name>", &**place));
    let named = place
        .fields
        .iter()
        .map(|(name, place)| (name.as_str(), place));
    for (name, inner) in named.chain(free) {
        let path = format!("{path}.{name}");
        if inner.description.is_none() && inner.forms != [Form::Anything] {
            found.push(format!("{path}: no comment stands above it"));
        }
        gaps(inner, &path, found);
    }
    if let Some(items) = &place.items {
        gaps(items, &format!("{path}[]"), found);
    }
}

#[test]
fn every_field_that_the_reader_knows_has_an_example() {
    let examples = Source::new("examples.yaml", EXAMPLES);
    let report = check(std::slice::from_ref(&examples), &Catalog::default());
    assert!(report.is_publishable(), "{}", report.render());
    let mut found = Vec::new();
    for (kind, place) in places(&examples) {
        gaps(&place, kind.word(), &mut found);
    }
    assert!(
        found.is_empty(),
        "add to crates/journey-model/src/document/json_schema/examples.yaml:\n{}",
        found.join("\n")
    );
}

#[test]
fn the_editor_schema_matches_the_reader() {
    let file = root().join("cluster/journeys/journeyd.schema.json");
    let written = std::fs::read_to_string(file).unwrap_or_default();
    assert!(
        written == json_schema(),
        "write it anew: cargo run -p journey-cli -- journey schema > cluster/journeys/journeyd.schema.json"
    );
}

/// Asserts that the schema accepts all documents of a file, and returns their number.
fn accept_all(editor: &Editor, name: &str, text: &str) -> usize {
    let source = Source::new(name, text);
    let mut problems = Problems::new(&source);
    let documents = documents(&source.text, &mut problems);
    for document in &documents {
        let complaint = editor.complaint(&document.root);
        assert_eq!(complaint, None, "{name}: {}", &text[document.range.clone()]);
    }
    documents.len()
}

#[test]
fn editors_accept_the_examples_and_the_samples() {
    let editor = Editor::new();
    assert!(accept_all(&editor, "examples.yaml", EXAMPLES) > 5);
    let mut n_samples = 0;
    for entry in std::fs::read_dir(root().join("cluster/journeys")).unwrap() {
        let path = entry.unwrap().path();
        if path
            .extension()
            .is_some_and(|extension| extension == "yaml")
        {
            let text = std::fs::read_to_string(&path).unwrap();
            accept_all(&editor, &path.display().to_string(), &text);
            n_samples += 1;
            for document in text.split("\n---\n") {
                let named = "# yaml-language-server: $schema=journeyd.schema.json\n";
                assert!(
                    document.starts_with(named),
                    "{}: {document}",
                    path.display()
                );
            }
        }
    }
    assert!(n_samples > 10);
}

/// The documents on a documentation page. Journey and step fragments are completed to documents.
fn on_page(text: &str) -> Vec<String> {
    let blocks = text.split("\n```yaml").skip(1);
    let blocks = blocks.map(|block| block.split("\n```").next().unwrap_or(""));
    let documents = blocks.filter_map(|block| {
        let (kind, text) = block.split_once('\n')?;
        let without = |name: &str| !text.starts_with(name) && !text.contains(&format!("\n{name}"));
        match kind.trim() {
            "" => Some(text.to_owned()),
            "journey" => {
                let mut journey = format!("journey: example\n{text}\n");
                if without("entry:") {
                    journey.push_str("entry: [ { event: order_placed } ]\n");
                }
                if without("steps:") {
                    journey.push_str("steps: { rest: { delay: 30d } }\n");
                }
                Some(journey)
            }
            "steps" => {
                let steps = text.replace('\n', "\n  ");
                Some(format!(
                    "journey: example\nentry: [ {{ event: order_placed }} ]\nsteps:\n  {steps}\n"
                ))
            }
            _ => None,
        }
    });
    documents.collect()
}

#[test]
fn editors_accept_the_documents_on_the_pages() {
    let editor = Editor::new();
    for page in [
        "docs/channels/consent.md",
        "docs/channels/delivery.md",
        "docs/data/import.md",
        "docs/data/inbound-webhooks.md",
        "docs/journeys/experiments.md",
        "docs/journeys/testing.md",
        "docs/language/content.md",
        "docs/language/language.md",
        "docs/language/policies.md",
        "docs/language/steps.md",
        "docs/language/triggers.md",
    ] {
        let text = std::fs::read_to_string(root().join(page)).unwrap();
        let documents = on_page(&text);
        assert!(!documents.is_empty(), "{page}");
        for document in documents {
            assert!(accept_all(&editor, page, &document) > 0, "{document}");
        }
    }
}
