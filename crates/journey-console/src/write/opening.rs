//! The text with which the page opens: what is published, or a small journey to begin with.

use futures::future::try_join_all;
use journey_client::wire::{Document, GetDocumentRequest};
use journey_client::{Client, ClientError};
use journey_model::Catalog;
use journey_types::{CatalogRevision, JourneyId};

use super::draft::Draft;
use super::library::published;
use super::runnable::sent_by;
use crate::fault::Fault;
use crate::visit::Visit;

/// A journey that works, for whoever begins with an empty page.
pub(super) const BEGINNING: &str = include_str!("opening/beginning.yaml");

/// What the address asks for, and what people call it.
pub(super) async fn open(client: &Client, visit: &Visit) -> Result<(String, Draft), Fault> {
    let mut draft = Draft::default();
    draft.example.customer = visit.asked("customer").to_owned();
    let (journey, document) = (visit.asked("journey"), visit.asked("document"));
    let (name, documents) = match (journey, document.split_once(':')) {
        ("", None) if document.is_empty() => {
            draft.text = BEGINNING.to_owned();
            return Ok((String::new(), draft));
        }
        ("", None) => {
            let text = "Specify a kind and an id, such as `?document=content:welcome`.";
            return Err(Fault::unusable(text));
        }
        ("", Some((kind, id))) => match read(client, kind, id).await {
            Err(error) if error.is_not_found() => {
                draft.text = format!("# New document, not published yet.\n{kind}: {id}\n");
                return Ok((document.to_owned(), draft));
            }
            read => (document.to_owned(), vec![read?]),
        },
        (id, _) => (format!("journey:{id}"), with_contents(client, id).await?),
    };
    draft.seen = documents.iter().collect();
    let texts = documents.iter().map(|document| alone(&document.source));
    draft.text = texts.collect::<Vec<_>>().join("\n---\n") + "\n";
    Ok((name, draft))
}

/// A journey and what its steps send, so that correcting a message is one step.
async fn with_contents(client: &Client, id: &str) -> Result<Vec<Document>, ClientError> {
    let journey = read(client, "journey", id).await?;
    let around: Vec<_> = published(journey.clone()).into_iter().collect();
    let catalog = Catalog::build(CatalogRevision::new(1), &around);
    let sent = catalog.ok().zip(JourneyId::new(id).ok());
    let sent = sent.map_or_else(Vec::new, |(catalog, id)| sent_by(&catalog, &id));
    let contents = sent.iter().map(
        async |content| match read(client, "content", content).await {
            Err(error) if error.is_not_found() => Ok(None),
            read => read.map(Some),
        },
    );
    let contents = try_join_all(contents).await?;
    Ok([journey]
        .into_iter()
        .chain(contents.into_iter().flatten())
        .collect())
}

/// A document without the lines that divide it from others: they were in the same file.
fn alone(source: &str) -> &str {
    let source = source.trim();
    let source = source.strip_prefix("---\n").unwrap_or(source);
    source.strip_suffix("\n---").unwrap_or(source).trim()
}

async fn read(client: &Client, kind: &str, id: &str) -> Result<Document, ClientError> {
    let request = GetDocumentRequest {
        kind: kind.to_owned(),
        id: id.to_owned(),
        version: 0,
    };
    Ok(client
        .get_document(request)
        .await?
        .document
        .unwrap_or_default())
}
