//! Builds and writes the documents that store operators' instructions.

pub mod write;

pub use self::write::write;

use journey_consensus::NewDocument;
use journey_model::{DocumentKind, JourneyControl};
use journey_types::JourneyId;

/// Builds the document that stores a journey's control state.
pub fn document_of(journey: &JourneyId, control: &JourneyControl) -> NewDocument {
    said(
        DocumentKind::Control,
        journey.to_string(),
        control.to_document(),
    )
}

/// A document that comes from no file of an author.
pub fn said(kind: DocumentKind, id: String, (source, hash): (String, String)) -> NewDocument {
    NewDocument {
        kind: kind.to_string(),
        id,
        hash,
        source_name: "journeyctl".to_owned(),
        source,
    }
}
