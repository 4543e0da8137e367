//! Splits a file into its documents, and rejects those that are too large to read.

use std::sync::Arc;

use journey_expression::{Budget, SOURCE_SIZE_BYTES_MAX};

use super::{File, Part};
use crate::diagnostic::Source;
use crate::diagnostic::problems::Problems;
use crate::document::context::CONTEXT_ID;
use crate::document::header;
use crate::document::kind::DocumentKind;
use crate::document::owners::workspace_of;
use crate::limits::DOCUMENT_TEXT_SIZE_BYTES_MAX;
use crate::yaml::{NodeValue, documents};

/// The estimated memory of an empty document.
const DOCUMENT_OVERHEAD_BYTES: usize = 6 * 1024;

impl<'s> File<'s> {
    pub(super) fn open(source: &'s Source, budget: &Arc<Budget>) -> Self {
        let mut problems = Problems::within(source, Arc::clone(budget));
        if source.text.len() > SOURCE_SIZE_BYTES_MAX {
            let message = format!(
                "the file has {} bytes, at most {SOURCE_SIZE_BYTES_MAX} are allowed",
                source.text.len()
            );
            problems.error(0..1, message, "split it into several files");
            return Self {
                source,
                problems,
                parts: Vec::new(),
                dependents: Vec::new(),
            };
        }
        let mut parts = Vec::new();
        let found = documents(&source.text, &mut problems);
        if found.is_empty() && problems.n_errors() == 0 {
            let advice = "begin with `journey: my_journey`";
            problems.error(0..1, "this file contains no document", advice);
        }
        for document in found {
            let Some((kind, id_node)) = header(&document.root, &mut problems) else {
                continue;
            };
            let (span, size_bytes) = (id_node.span.clone(), document.range.len());
            if size_bytes > DOCUMENT_TEXT_SIZE_BYTES_MAX {
                let message = format!(
                    "the document has {size_bytes} bytes, at most {DOCUMENT_TEXT_SIZE_BYTES_MAX} are allowed"
                );
                problems.error(span, message, "split it into several documents");
                continue;
            }
            // Each document has up to three copies of the file's name.
            let spent = problems.spend(span, DOCUMENT_OVERHEAD_BYTES + 3 * source.name.len());
            if spent.is_none() {
                break;
            }
            let id = match &id_node.value {
                NodeValue::Text(id) => Some(id.clone()),
                _ if kind == DocumentKind::Context => Some(CONTEXT_ID.to_owned()),
                _ => None,
            };
            parts.push(Part {
                kind,
                id,
                workspace: workspace_of(&document.root),
                id_span: id_node.span.clone(),
                root: document.root,
                range: document.range,
                document: None,
            });
        }
        Self {
            source,
            problems,
            parts,
            dependents: Vec::new(),
        }
    }
}
