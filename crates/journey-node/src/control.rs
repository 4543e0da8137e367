//! Builds and writes the documents that store operators' instructions.

pub mod write;

pub use self::write::write;

use journey_consensus::NewDocument;
use journey_model::{DocumentKind, JourneyControl};
use journey_types::JourneyId;

/// Builds the document that stores a journey's control state.
pub fn document_of(journey: &JourneyId, control: &JourneyControl) -> NewDocument {
    let (source, hash) = control.to_document();
    said(DocumentKind::Control, journey.to_string(), source, hash)
}

/// Builds a document for an operator's instruction, which has no source file.
pub fn said(kind: DocumentKind, id: String, source: String, hash: String) -> NewDocument {
    NewDocument {
        kind: kind.to_string(),
        id,
        hash,
        source_name: "journeyctl".to_owned(),
        source,
    }
}
