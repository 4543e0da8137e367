//! The published documents that a text needs to run. Versions are immutable, so they are cached.

use std::collections::{BTreeMap, HashSet};

use futures::stream::{self, StreamExt as _, TryStreamExt as _};
use journey_client::wire::{Document, DocumentSummary, GetDocumentRequest, ListDocumentsRequest};
use journey_client::{Client, ClientError, Pages};
use journey_model::{DocumentKind, PublishedDocument};
use parking_lot::Mutex;

use crate::shell::limits::{
    DOCUMENTS_KEPT_SIZE_BYTES_MAX, DOCUMENTS_READ_AT_ONCE_MAX, LISTED_AT_ONCE,
};

/// Published documents by kind, id and version.
#[derive(Debug, Default)]
pub(crate) struct Library {
    cache: Mutex<Cache>,
}

#[derive(Debug, Default)]
struct Cache {
    documents: BTreeMap<(DocumentKind, String, u32), PublishedDocument>,
    size_bytes: usize,
}

impl Library {
    /// The published documents that a text needs, directly or indirectly, except those that it
    /// defines.
    pub(super) async fn around(
        &self,
        client: &Client,
        text: &str,
        written: &[DocumentSummary],
    ) -> Result<Vec<PublishedDocument>, ClientError> {
        let is_written = |document: &Document| {
            let mut written = written.iter();
            written.any(|it| it.kind == document.kind && it.id == document.id)
        };
        let mut left = newest(client).await?;
        left.retain(|document| !is_written(document));
        let mut found: Vec<PublishedDocument> = Vec::new();
        let mut texts = vec![text.to_owned()];
        while !texts.is_empty() {
            let words: HashSet<&str> = texts.iter().flat_map(|text| words(text)).collect();
            let (needed, others) = left
                .into_iter()
                .partition(|document| is_needed(document, &words));
            left = others;
            let read = self.read_all(client, needed).await?;
            let referring = read.iter().filter(|document| has_references(document.kind));
            texts = referring.map(|document| document.source.clone()).collect();
            found.extend(read);
        }
        Ok(found)
    }

    /// The newest version of every document.
    pub(crate) async fn all(&self, client: &Client) -> Result<Vec<PublishedDocument>, ClientError> {
        self.read_all(client, newest(client).await?).await
    }

    async fn read_all(
        &self,
        client: &Client,
        listed: Vec<Document>,
    ) -> Result<Vec<PublishedDocument>, ClientError> {
        let reads = listed
            .into_iter()
            .map(|document| self.read(client, document));
        let reads = stream::iter(reads).buffered(DOCUMENTS_READ_AT_ONCE_MAX);
        let read: Vec<Option<PublishedDocument>> = reads.try_collect().await?;
        Ok(read.into_iter().flatten().collect())
    }

    /// A version with its text; `None` for a kind that this release does not know.
    async fn read(
        &self,
        client: &Client,
        listed: Document,
    ) -> Result<Option<PublishedDocument>, ClientError> {
        let Some(kind) = DocumentKind::from_word(&listed.kind) else {
            return Ok(None);
        };
        let key = (kind, listed.id.clone(), listed.version);
        if let Some(cached) = self.cache.lock().documents.get(&key) {
            return Ok(Some(cached.clone()));
        }
        let request = GetDocumentRequest {
            kind: listed.kind,
            id: listed.id,
            version: listed.version,
        };
        let response = client.get_document(request).await?;
        let published = response.document.and_then(published);
        if let Some(document) = &published {
            self.cache.lock().insert(document.clone());
        }
        Ok(published)
    }
}

impl Cache {
    fn insert(&mut self, document: PublishedDocument) {
        if self.size_bytes + document.source.len() > DOCUMENTS_KEPT_SIZE_BYTES_MAX {
            // Active editors read their few documents again.
            *self = Self::default();
        }
        self.size_bytes += document.source.len();
        let key = (document.kind, document.id.clone(), document.version);
        self.documents.insert(key, document);
    }
}

/// The newest version of every published document, without its source.
pub(super) async fn newest(client: &Client) -> Result<Vec<Document>, ClientError> {
    let request = ListDocumentsRequest {
        page_size: LISTED_AT_ONCE,
        ..Default::default()
    };
    let pages = Pages::new(request, |it| client.list_documents(it));
    Ok(pages.all().await?.documents)
}

/// Converts a document. Returns `None` for a kind that this release does not know.
fn published(document: Document) -> Option<PublishedDocument> {
    Some(PublishedDocument {
        kind: DocumentKind::from_word(&document.kind)?,
        id: document.id,
        version: document.version,
        hash: document.hash,
        source_name: document.file,
        source: document.source,
    })
}

/// Whether a text with these words may need a document. Some kinds apply to every journey, and
/// others are referenced by id. A false positive is harmless.
fn is_needed(document: &Document, words: &HashSet<&str>) -> bool {
    match DocumentKind::from_word(&document.kind) {
        Some(
            DocumentKind::Policy
            | DocumentKind::Schema
            | DocumentKind::Identity
            | DocumentKind::Context
            | DocumentKind::Brand
            | DocumentKind::Layout
            | DocumentKind::Partial,
        ) => true,
        Some(DocumentKind::Journey | DocumentKind::Content | DocumentKind::Segment) => {
            words.contains(document.id.as_str())
        }
        Some(
            DocumentKind::Map
            | DocumentKind::InboundWebhook
            | DocumentKind::TouchpointMap
            | DocumentKind::Form
            | DocumentKind::Control
            | DocumentKind::ContextValue
            | DocumentKind::Operations
            | DocumentKind::WorkspaceDeletion,
        )
        | None => false,
    }
}

/// Whether documents of this kind need the documents that they name.
const fn has_references(kind: DocumentKind) -> bool {
    matches!(kind, DocumentKind::Journey | DocumentKind::Segment)
}

/// The words of a text that can be ids.
fn words(text: &str) -> impl Iterator<Item = &str> {
    let is_of_id = |c: char| c.is_ascii_alphanumeric() || matches!(c, '_' | '/');
    text.split(move |c| !is_of_id(c))
        .filter(|word| !word.is_empty())
}
