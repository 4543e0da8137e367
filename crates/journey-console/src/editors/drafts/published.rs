//! Reads published documents, and joins their sources into the text of a draft.

use std::collections::BTreeSet;

use futures::future::try_join_all;
use journey_client::{Client, ClientError, Pages, wire};
use journey_edit::Document;

use crate::shell::limits::LISTED_AT_ONCE;
use crate::widgets::graph::{Diagram, Subjects};

/// Reads a version of a document. Version 0 is the newest.
pub(crate) async fn read(
    client: &Client,
    kind: &str,
    id: &str,
    version: u32,
) -> Result<wire::Document, ClientError> {
    let request = wire::GetDocumentRequest {
        kind: kind.to_owned(),
        id: id.to_owned(),
        version,
    };
    let response = client.get_document(request).await?;
    let mut document = response.document.unwrap_or_default();
    // A text always ends its last line, and that can change the value of a block scalar.
    if !document.source.ends_with('\n') {
        document.source.push('\n');
    }
    Ok(document)
}

/// Like [`read`], but `None` if the document or the version does not exist.
pub(crate) async fn find(
    client: &Client,
    kind: &str,
    id: &str,
    version: u32,
) -> Result<Option<wire::Document>, ClientError> {
    match read(client, kind, id, version).await {
        Err(error) if error.is_not_found() => Ok(None),
        read => read.map(Some),
    }
}

/// A document, followed by the contents that it sends if it is a journey.
pub(crate) async fn with_contents(
    client: &Client,
    kind: &str,
    id: &str,
) -> Result<Vec<wire::Document>, ClientError> {
    let first = read(client, kind, id, 0).await?;
    let mut sent: Vec<String> = Vec::new();
    if let Ok(journey) = journey_edit::document(&first.source, "journey", id) {
        let steps = Diagram::of(&journey.value, &Subjects::default()).steps;
        for content in steps.into_iter().filter_map(|step| step.content) {
            if !sent.contains(&content) {
                sent.push(content);
            }
        }
    }
    let mut reads = Vec::new();
    for content in &sent {
        reads.push(find(client, "content", content, 0));
    }
    let contents = try_join_all(reads).await?.into_iter().flatten();
    Ok([first].into_iter().chain(contents).collect())
}

/// Opens the draft of a published document, and creates it if there is none. Also returns whether
/// the draft is new.
pub(super) async fn open_draft(
    client: &Client,
    kind: &str,
    id: &str,
) -> Result<(wire::Draft, bool), ClientError> {
    let mut documents = with_contents(client, kind, id).await?;
    // A tenant's draft must not hold a message that other workspaces share.
    let workspace = documents[0].workspace.clone();
    documents.retain(|it| it.workspace == workspace);
    let bases: Vec<_> = documents.into_iter().map(base_of).collect();
    let base = bases[0].clone();
    let request = wire::CreateDraftRequest {
        text: joined(bases.iter().map(editable)),
        bases,
        request_id: String::new(),
    };
    let response = client.create_draft(request).await?;
    let draft = response.draft.unwrap_or_default();
    if response.created || journey_edit::documents(&draft.text).is_err() {
        return Ok((draft, response.created));
    }
    Ok((add(client, draft, base).await?, false))
}

/// Adds a published document to a draft, unless the draft has it.
pub(super) async fn add(
    client: &Client,
    draft: wire::Draft,
    base: wire::DraftBase,
) -> Result<wire::Draft, ClientError> {
    if journey_edit::document(&draft.text, &base.kind, &base.id).is_ok() {
        return Ok(draft);
    }
    // A document that was removed from the draft still has its base, and the text must match it.
    let mut known = draft.bases.iter();
    let known = known.find(|it| it.kind == base.kind && it.id == base.id);
    let source = editable(known.unwrap_or(&base));
    let request = wire::SaveDraftRequest {
        text: joined([&draft.text, &source]),
        id: draft.id,
        revision: draft.revision,
        bases: vec![base],
    };
    client.save_draft(request).await
}

/// The ids of the published and the archived documents of one kind.
pub(crate) async fn ids(client: &Client, kind: &str) -> Result<BTreeSet<String>, ClientError> {
    let request = wire::ListDocumentsRequest {
        kind: kind.to_owned(),
        page_size: LISTED_AT_ONCE,
        page_token: String::new(),
    };
    let active = Pages::new(request.clone(), |it| client.list_documents(it));
    let archived = Pages::new(request, |it| client.list_archived_documents(it));
    let mut documents = active.all().await?.documents;
    documents.extend(archived.all().await?.documents);
    Ok(documents.into_iter().map(|it| it.id).collect())
}

pub(crate) fn base_of(document: wire::Document) -> wire::DraftBase {
    wire::DraftBase {
        kind: document.kind,
        id: document.id,
        version: document.version,
        source: document.source,
    }
}

/// The source without its `migrate` section, which applied only to the publish of that version.
fn editable(base: &wire::DraftBase) -> String {
    let (source, kind, id) = (&base.source, &base.kind, &base.id);
    let without = journey_edit::document(source, kind, id).and_then(|mut document| {
        document.value.remove("migrate");
        journey_edit::replace(source, kind, id, &document.value)
    });
    without.unwrap_or_else(|_| source.clone())
}

/// One text with these documents.
pub(crate) fn joined<S: AsRef<str>>(sources: impl IntoIterator<Item = S>) -> String {
    let mut text = String::new();
    for source in sources {
        let source = source.as_ref().trim_start_matches('\u{feff}');
        let source = source.trim_prefix("---\n");
        if !text.is_empty() && !text.ends_with('\n') {
            text.push('\n');
        }
        if !text.is_empty() && !source.starts_with("---") {
            text.push_str("---\n");
        }
        text.push_str(source);
    }
    text
}

/// The documents of a text, each with its source. Empty if the text is not valid YAML.
pub(crate) fn split(text: &str) -> Vec<(Document, String)> {
    let parsed = journey_model::yaml::parse(text).unwrap_or_default();
    let sources = parsed.into_iter().map(|it| joined([&text[it.range]]));
    let read = |source: String| Some((journey_edit::documents(&source).ok()?.pop()?, source));
    sources.filter_map(read).collect()
}
