//! The JSON Schema of all documents, for completion and validation in editors.
//!
//! The schema is generated: the reader records the forms that it accepts while it reads examples
//! that set every field.
//!
//! ```text
//!   examples.yaml ──► reader ──► notes ──► a place for each field ──► JSON Schema
//! ```

mod place;

use std::collections::BTreeMap;

use serde_json::{Value, json};

use crate::diagnostic::Source;
use crate::diagnostic::problems::Problems;
use crate::document::kind::DocumentKind;
use crate::document::{header, read_document};
use crate::reader::{Known, Reader};
use crate::yaml::documents;
use place::Place;

const EXAMPLES: &str = include_str!("json_schema/examples.yaml");

/// The JSON Schema (draft-07) of the documents that authors write.
#[must_use]
pub fn json_schema() -> String {
    let places = places(&Source::new("examples.yaml", EXAMPLES));
    let definitions = places.iter();
    let definitions = definitions.map(|(kind, place)| (kind.word(), place.schema()));
    let mut schema = by_kind();
    schema["$schema"] = json!("http://json-schema.org/draft-07/schema#");
    schema["title"] = json!("journeyd");
    schema["definitions"] = definitions.collect();
    format!("{schema:#}\n")
}

/// The structure that the reader accepts for each document kind.
fn places(examples: &Source) -> BTreeMap<DocumentKind, Place> {
    let mut problems = Problems::with_notes(examples);
    let known = Known::default();
    let documents = documents(&examples.text, &mut problems);
    let mut read = Vec::new();
    for document in &documents {
        if let Some((kind, _)) = header(&document.root, &mut problems) {
            let mut reader = Reader::new(&mut problems, &known);
            read_document(&mut reader, kind, &document.root);
            read.push((kind, &document.root));
        }
    }
    let notes = problems.into_notes();
    let mut places: BTreeMap<DocumentKind, Place> = BTreeMap::new();
    for (kind, root) in read {
        let place = places.entry(kind).or_default();
        place.learn(root, &notes, &examples.text);
    }
    places
}

/// Selects the definition by document kind, so that editors report only on that kind.
fn by_kind() -> Value {
    let words = DocumentKind::ALL.map(DocumentKind::word);
    let first_field = |word| {
        let place = format!("#/definitions/{word}/properties/{word}");
        (word, json!({ "$ref": place }))
    };
    let unknown = json!({
        "anyOf": words.map(|word| json!({ "required": [word] })),
        "properties": words.map(first_field).into_iter().collect::<Value>(),
    });
    // The kinds are tried in their order: a journey may have a field `policy`, too.
    words.into_iter().rev().fold(unknown, |others, word| {
        json!({
            "if": { "required": [word] },
            "then": { "$ref": format!("#/definitions/{word}") },
            "else": others,
        })
    })
}

#[cfg(test)]
mod tests;
