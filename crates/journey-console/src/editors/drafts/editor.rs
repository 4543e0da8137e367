//! The editors of a draft, their URLs, and the names of the documents that they show.

use journey_edit::Document;

use super::OpenDraft;
use crate::routes;
use crate::shell::address::with_query;
use crate::widgets::graph::{Diagram, Subjects};

/// A view of a draft.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Editor<'a> {
    Canvas,
    Message(&'a str),
    Segment(&'a str),
    Yaml,
    Review,
}

impl<'a> Editor<'a> {
    /// The editor for a document.
    pub(crate) fn of(kind: &str, id: &'a str) -> Self {
        match kind {
            "journey" => Self::Canvas,
            "content" => Self::Message(id),
            "segment" => Self::Segment(id),
            _ => Self::Yaml,
        }
    }

    /// The editor's name in forms, and the id of the document that it shows.
    pub(super) const fn parts(self) -> (&'static str, &'a str) {
        match self {
            Self::Canvas => ("canvas", ""),
            Self::Message(id) => ("message", id),
            Self::Segment(id) => ("segment", id),
            Self::Yaml => ("yaml", ""),
            Self::Review => ("review", ""),
        }
    }
}

/// The URL of an editor.
pub(crate) fn address(draft_id: &str, editor: Editor<'_>) -> String {
    let route = match editor {
        Editor::Canvas => routes::canvas,
        Editor::Message(_) => routes::message_editor,
        Editor::Segment(_) => routes::segment_builder,
        Editor::Yaml => routes::draft_yaml,
        Editor::Review => routes::draft_review,
    };
    with_query(route(draft_id), &[("id", editor.parts().1)])
}

/// The document that a draft is about: its first journey, or else its first document.
pub(super) fn main_document(documents: &[Document]) -> Option<&Document> {
    let journey = documents.iter().find(|it| it.kind == "journey");
    journey.or(documents.first())
}

/// Whether the document is a new broadcast, or an edit that the wizard can show.
pub(super) fn is_broadcast(draft: &OpenDraft, document: &Document) -> bool {
    let mut bases = draft.bases.iter();
    let is_new = bases.all(|it| it.kind != "journey");
    document.kind == "journey"
        && document.id.starts_with("broadcast/")
        && (is_new || crate::marketing::broadcasts::wizard::broadcast_in(&draft.text).is_some())
}

/// The name of a draft.
pub(crate) fn name_of(draft: &OpenDraft) -> String {
    let documents = journey_edit::documents(&draft.text).unwrap_or_default();
    let name = main_document(&documents).map(|it| match it.kind.as_str() {
        "brand" => "Sender and brand".to_owned(),
        "policy" => format!("Rules ({})", it.id),
        _ => document_name(it),
    });
    let name = name.or_else(|| Some(draft.bases.first()?.id.clone()));
    name.unwrap_or_else(|| "Untitled draft".to_owned())
}

/// The title or the subject of a document, or else its id.
pub(crate) fn document_name(document: &Document) -> String {
    let title = Subjects::of(std::slice::from_ref(document)).title(&document.kind, &document.id);
    title.unwrap_or_else(|| document.id.clone())
}

/// The name of each document. A message has the name of the step that sends it, as on the canvas.
pub(crate) fn document_names(documents: &[Document]) -> Vec<String> {
    let subjects = Subjects::of(documents);
    let journeys = documents.iter().filter(|it| it.kind == "journey");
    let steps = journeys.flat_map(|it| Diagram::of(&it.value, &subjects).steps);
    let steps: Vec<_> = steps.collect();
    let name = |document: &Document| {
        let mut steps = steps.iter().filter(|_| document.kind == "content");
        let step = steps.find(|step| step.content.as_ref() == Some(&document.id));
        step.map_or_else(|| document_name(document), |step| step.name.clone())
    };
    documents.iter().map(name).collect()
}

/// The name of a document's kind in the console.
pub(crate) fn kind_name(kind: &str) -> String {
    let kind = if kind == "content" { "message" } else { kind };
    let mut name = kind.replace('_', " ");
    if let Some(first) = name.get_mut(..1) {
        first.make_ascii_uppercase();
    }
    name
}
