//! Tests documents with one mistake: a misspelled or missing field, a wrong type or an unknown
//! keyword. The schema must accept valid documents and flag the reader's structural errors.

use super::Editor;
use crate::diagnostic::Source;
use crate::diagnostic::problems::Problems;
use crate::document::{header, read_document};
use crate::reader::{Known, Reader};
use crate::yaml::{Node, NodeValue, documents};

/// A text that is not a keyword.
const NO_WORD: &str = "xyzzy";

/// A document with one mistake.
struct Mistake {
    /// `steps.wait.delay: true`.
    what: String,
    root: Node,
}

fn with_value(node: &Node, value: NodeValue) -> Node {
    Node {
        value,
        ..node.clone()
    }
}

/// Every mistake that can be made in a node and inside it.
fn mistakes(node: &Node) -> Vec<Mistake> {
    let values = [
        NodeValue::Null,
        NodeValue::Bool(true),
        NodeValue::Int(7),
        NodeValue::Double(0.5),
        NodeValue::Text(NO_WORD.to_owned()),
        NodeValue::List(vec![with_value(node, NodeValue::Int(7))]),
        NodeValue::Map(Vec::new()),
    ];
    let mut found: Vec<Mistake> = values
        .into_iter()
        .map(|value| with_value(node, value))
        .map(|root| Mistake {
            what: format!(": {}", root.description()),
            root,
        })
        .collect();
    match &node.value {
        NodeValue::List(items) => {
            for (idx, item) in items.iter().enumerate() {
                found.extend(mistakes(item).into_iter().map(|inner| {
                    let mut items = items.clone();
                    items[idx] = inner.root;
                    Mistake {
                        what: format!("[{idx}]{}", inner.what),
                        root: with_value(node, NodeValue::List(items)),
                    }
                }));
            }
        }
        NodeValue::Map(entries) => {
            for (idx, entry) in entries.iter().enumerate() {
                let name = &entry.key.text;
                let mut left_out = entries.clone();
                left_out.remove(idx);
                found.push(Mistake {
                    what: format!(" without {name}"),
                    root: with_value(node, NodeValue::Map(left_out)),
                });
                let mut misspelt = entries.clone();
                misspelt[idx].key.text.push_str(NO_WORD);
                found.push(Mistake {
                    what: format!(".{name}{NO_WORD}"),
                    root: with_value(node, NodeValue::Map(misspelt)),
                });
                found.extend(mistakes(&entry.value).into_iter().map(|inner| {
                    let mut entries = entries.clone();
                    entries[idx].value = inner.root;
                    Mistake {
                        what: format!(".{name}{}", inner.what),
                        root: with_value(node, NodeValue::Map(entries)),
                    }
                }));
            }
        }
        _ => {}
    }
    found
}

/// The reader's errors for a document.
fn complaints(source: &Source, root: &Node) -> Vec<String> {
    let mut problems = Problems::new(source);
    let known = Known::default();
    if let Some((kind, _)) = header(root, &mut problems) {
        read_document(&mut Reader::new(&mut problems, &known), kind, root);
    }
    let diagnostics = problems.into_diagnostics().into_iter();
    let errors = diagnostics.filter(|it| it.severity == crate::diagnostic::Severity::Error);
    errors.map(|error| error.message).collect()
}

/// Whether a message concerns fields, types or keywords, rather than a string's content.
fn is_structural(message: &str) -> bool {
    let is_lack = [
        " lacks `",
        "needs one of",
        "has no action",
        "has no target",
        "has nothing to wait for",
        "needs exactly one of `when` and `else`",
        "without `days` and `hours`",
        "this variant is empty",
        "does not declare its kind",
    ];
    let names_words = message.starts_with('`') && !message.contains("as text");
    let has_other_type = message.contains(" expected here, found ")
        && (names_words || !message.ends_with(&format!("the text `{NO_WORD}`")));
    message.starts_with("unknown field `")
        || has_other_type
        || message.contains(" must be a map of fields, found ")
        || message.starts_with("a duration needs a unit")
        || is_lack.iter().any(|lack| message.contains(lack))
}

/// The errors of the reader and the editor, if they disagree about a document.
fn disagreement(editor: &Editor, source: &Source, root: &Node) -> Option<String> {
    let complaints = complaints(source, root);
    let complaint = editor.complaint(root);
    let is_missed = complaint.is_none() && complaints.iter().any(|it| is_structural(it));
    let is_made_up = complaint.is_some() && complaints.is_empty();
    (is_missed || is_made_up).then(|| format!("reader: {complaints:?}\neditor: {complaint:?}"))
}

#[test]
fn editors_and_the_reader_agree_on_every_mistake_in_the_examples() {
    if !journey_test_env::long_tests_wanted() {
        return;
    }
    let editor = Editor::new();
    let source = Source::new("examples.yaml", super::EXAMPLES);
    let mut n_mistakes = 0;
    for document in documents(&source.text, &mut Problems::new(&source)) {
        for Mistake { what, root } in mistakes(&document.root) {
            assert_eq!(disagreement(&editor, &source, &root), None, "{what}");
            n_mistakes += 1;
        }
    }
    assert!(n_mistakes > 1_000);
}

#[test]
fn editors_and_the_reader_agree_on_the_files_that_show_every_message() {
    let editor = Editor::new();
    let mut n_documents = 0;
    for table in [
        include_str!("../../../check/tests/bad_journeys.golden"),
        include_str!("../../../check/tests/doubts.golden"),
    ] {
        let parts = table.split("######## ").skip(1);
        for case in parts.filter(|part| !part.starts_with("says\n")) {
            let (name, text) = case.split_once('\n').unwrap();
            let source = Source::new(name, text);
            let mut problems = Problems::new(&source);
            let documents = documents(&source.text, &mut problems);
            // Invalid YAML has no structure to compare.
            if problems.n_errors() > 0 {
                continue;
            }
            for document in documents {
                let disagreement = disagreement(&editor, &source, &document.root);
                assert_eq!(disagreement, None, "{name}\n{text}");
                n_documents += 1;
            }
        }
    }
    assert!(n_documents > 50);
}
