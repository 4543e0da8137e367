//! Builds and writes the documents that store operators' instructions.

pub mod write;

use journey_consensus::NewDocument;
use journey_model::{DocumentKind, JourneyControl};
use journey_types::JourneyId;

pub fn document_of(journey: &JourneyId, control: &JourneyControl) -> NewDocument {
    said(
        DocumentKind::Control,
        journey.to_string(),
        control.to_document(),
    )
}

pub use self::write::write;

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
