//! Publishing documents: limits, changes and per-document results.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::state::{MetadataState, StoredDocument};
use crate::MetadataError;
use crate::limits::{
    DOCUMENT_NAME_SIZE_BYTES_MAX, DOCUMENT_SOURCE_SIZE_BYTES_MAX, METADATA_SIZE_BYTES_MAX,
    PUBLISH_DOCUMENTS_MAX, PUBLISH_SIZE_BYTES_MAX, RETIREMENT_SIZE_BYTES_MAX,
};

/// Bytes that the framing of one document in an entry takes at most.
const DOCUMENT_FRAMING_BYTES: usize = 64;
/// Bytes that the number of a version takes in an entry at most.
const VERSION_SIZE_BYTES_MAX: usize = 5;

/// What a publish changes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Publication {
    /// The documents, each of which becomes the next version where its hash is a new one.
    pub documents: Vec<NewDocument>,
    /// Unused older versions. If any document changes, as many as fit in the entry are removed.
    pub retired: Vec<RetiredVersions>,
}

impl From<Vec<NewDocument>> for Publication {
    fn from(documents: Vec<NewDocument>) -> Self {
        let retired = Vec::new();
        Self { documents, retired }
    }
}

/// A document to publish.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NewDocument {
    /// Its kind, for example `journey`; 1 to [`DOCUMENT_NAME_SIZE_BYTES_MAX`] bytes, as are all
    /// names here.
    pub kind: String,
    /// Its id, unique within its kind.
    pub id: String,
    /// The content hash: a document with the hash of its newest version is unchanged.
    pub hash: String,
    /// Where its text came from, for messages.
    pub source_name: String,
    /// Its text, at most [`DOCUMENT_SOURCE_SIZE_BYTES_MAX`] bytes.
    pub source: String,
}

/// Unused versions of one document. The newest version is always kept.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RetiredVersions {
    /// Its kind.
    pub kind: String,
    /// Its id.
    pub id: String,
    /// The version numbers. Unknown ones are ignored.
    pub versions: BTreeSet<u32>,
}

/// What a publish did.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PublishOutcome {
    /// The catalog's revision after it; the expected one when nothing was changed.
    pub revision: u64,
    /// The result for each document, in the order given.
    pub versions: Vec<PublishedVersion>,
}

/// The result for one document of a publish.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PublishedVersion {
    /// Its kind.
    pub kind: String,
    /// Its id.
    pub id: String,
    /// The version that holds its text.
    pub version: u32,
    /// Whether that version was there before.
    pub unchanged: bool,
}

/// Checks everything about a publish that does not depend on concurrent publishes.
pub(super) fn check(documents: &[NewDocument]) -> Result<(), MetadataError> {
    if documents.is_empty() {
        return Err(MetadataError::NoDocuments);
    }
    let mut seen = BTreeMap::new();
    for document in documents {
        check_one(document)?;
        let name = (document.kind.as_str(), document.id.as_str());
        if let Some(first) = seen.insert(name, document.source_name.as_str()) {
            return Err(MetadataError::DocumentTwice {
                kind: document.kind.clone(),
                id: document.id.clone(),
                first: first.to_owned(),
                second: document.source_name.clone(),
            });
        }
    }
    let size_bytes = documents.iter().map(size_bytes_of).sum();
    if documents.len() > PUBLISH_DOCUMENTS_MAX || size_bytes > PUBLISH_SIZE_BYTES_MAX {
        return Err(MetadataError::PublishTooLarge {
            n_documents: documents.len(),
            n_documents_max: PUBLISH_DOCUMENTS_MAX,
            size_bytes,
            size_bytes_max: PUBLISH_SIZE_BYTES_MAX,
        });
    }
    Ok(())
}

/// As many of the retired versions as an entry has room for beside the largest documents.
pub(super) fn fitting(retired: Vec<RetiredVersions>) -> Vec<RetiredVersions> {
    let mut left = RETIREMENT_SIZE_BYTES_MAX;
    let mut fitting = Vec::new();
    for mut retired in retired {
        let names = retired.kind.len() + retired.id.len() + DOCUMENT_FRAMING_BYTES;
        let n_versions_max = left.saturating_sub(names) / VERSION_SIZE_BYTES_MAX;
        if n_versions_max == 0 {
            break;
        }
        if let Some(beyond) = retired.versions.iter().nth(n_versions_max).copied() {
            retired.versions.split_off(&beyond);
        }
        left -= names + retired.versions.len() * VERSION_SIZE_BYTES_MAX;
        fitting.push(retired);
    }
    fitting
}

/// Predicts the outcome of a publish on `state`, and checks the catalog's size limit. Exact if the
/// publish takes effect, because no other publish can then have intervened.
pub(super) fn expected_outcome(
    state: &MetadataState,
    Publication { documents, retired }: &Publication,
) -> Result<PublishOutcome, MetadataError> {
    let changed = changes(state, 0, documents);
    let outcome = outcome(state, documents);
    if !changed.is_empty() {
        let mut after = state.clone();
        after.add_revision(changed, retired);
        let size_bytes = after.size_bytes();
        if size_bytes > METADATA_SIZE_BYTES_MAX {
            return Err(MetadataError::CatalogFull {
                size_bytes,
                size_bytes_max: METADATA_SIZE_BYTES_MAX,
            });
        }
    }
    Ok(outcome)
}

/// The next revision: a version for each document whose hash is not that of its newest one. Empty
/// when there is none.
pub(super) fn changes(
    state: &MetadataState,
    at_ms: i64,
    documents: &[NewDocument],
) -> Vec<Arc<StoredDocument>> {
    let mut changed = Vec::new();
    for document in documents {
        let published = next_version(state, document);
        if published.unchanged {
            continue;
        }
        changed.push(Arc::new(StoredDocument {
            kind: published.kind,
            id: published.id,
            version: published.version,
            hash: document.hash.clone(),
            revision: state.revision() + 1,
            ordinal: u32::try_from(changed.len()).expect("a publish has some thousand documents"),
            source_name: document.source_name.clone(),
            source: document.source.clone(),
            published_at_ms: at_ms,
        }));
    }
    changed
}

fn outcome(state: &MetadataState, documents: &[NewDocument]) -> PublishOutcome {
    let versions = documents
        .iter()
        .map(|document| next_version(state, document));
    let versions: Vec<_> = versions.collect();
    let is_changed = versions.iter().any(|version| !version.unchanged);
    PublishOutcome {
        revision: state.revision() + u64::from(is_changed),
        versions,
    }
}

/// The version that holds a document once it is published: the newest one where that has its hash.
fn next_version(state: &MetadataState, document: &NewDocument) -> PublishedVersion {
    let newest = state.versions(&document.kind, &document.id).last();
    let unchanged = newest.is_some_and(|newest| newest.hash == document.hash);
    let newest = newest.map_or(0, |newest| newest.version);
    PublishedVersion {
        kind: document.kind.clone(),
        id: document.id.clone(),
        version: if unchanged { newest } else { newest + 1 },
        unchanged,
    }
}

fn check_one(document: &NewDocument) -> Result<(), MetadataError> {
    let fields = [
        ("kind", &document.kind),
        ("id", &document.id),
        ("hash", &document.hash),
        ("source name", &document.source_name),
    ];
    for (field, text) in fields {
        if text.is_empty() || text.len() > DOCUMENT_NAME_SIZE_BYTES_MAX {
            return Err(MetadataError::DocumentName {
                field,
                kind: document.kind.chars().take(80).collect(),
                id: document.id.chars().take(80).collect(),
                size_bytes: text.len(),
                size_bytes_max: DOCUMENT_NAME_SIZE_BYTES_MAX,
            });
        }
    }
    if document.source.len() > DOCUMENT_SOURCE_SIZE_BYTES_MAX {
        return Err(MetadataError::DocumentTooLarge {
            kind: document.kind.clone(),
            id: document.id.clone(),
            source_name: document.source_name.clone(),
            size_bytes: document.source.len(),
            size_bytes_max: DOCUMENT_SOURCE_SIZE_BYTES_MAX,
        });
    }
    Ok(())
}

fn size_bytes_of(document: &NewDocument) -> usize {
    let names = [
        &document.kind,
        &document.id,
        &document.hash,
        &document.source_name,
    ];
    let names: usize = names.iter().map(|name| name.len()).sum();
    names + document.source.len() + DOCUMENT_FRAMING_BYTES
}
