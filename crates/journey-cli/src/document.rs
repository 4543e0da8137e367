//! `journeyctl document`: list, show.

use std::process::ExitCode;

use anyhow::Context as _;
use journey_client::{Client, wire};
use serde_json::json;

use crate::arguments::DocumentCommand;
use crate::nodes::Nodes;
use crate::output::{Output, instant};

/// Documents of one page.
const PAGE_SIZE: u32 = 1_000;

pub(crate) async fn run(
    command: DocumentCommand,
    nodes: &Nodes,
    output: &Output,
) -> anyhow::Result<ExitCode> {
    let client = nodes.connect().await?;
    match command {
        DocumentCommand::List { kind } => {
            let documents = documents(&client, &kind.unwrap_or_default()).await?;
            list(&documents, *output)?;
        }
        DocumentCommand::Show { kind, id, version } => {
            let request = wire::GetDocumentRequest {
                kind,
                id,
                version: version.unwrap_or(0),
            };
            let document = client.get_document(request).await?.document;
            let document = document.context("the node's response contains no document")?;
            if output.is_json() {
                output.json(&document)?;
            } else {
                output.text(&document.source)?;
            }
        }
    }
    Ok(ExitCode::SUCCESS)
}

pub(crate) async fn documents(client: &Client, kind: &str) -> anyhow::Result<Vec<wire::Document>> {
    let mut documents = Vec::new();
    let mut page_token = String::new();
    loop {
        let request = wire::ListDocumentsRequest {
            kind: kind.to_owned(),
            page_size: PAGE_SIZE,
            page_token,
        };
        let page = client.list_documents(request).await?;
        documents.extend(page.documents);
        if page.next_page_token.is_empty() {
            return Ok(documents);
        }
        page_token = page.next_page_token;
    }
}

fn list(documents: &[wire::Document], output: Output) -> anyhow::Result<()> {
    if output.is_json() {
        return output.json(&json!({ "documents": documents }));
    }
    // Who has one workspace, or none that matters, sees no column for it.
    let has_tenants = documents.iter().any(|it| !it.workspace.is_empty());
    let row = |document: &wire::Document| {
        let mut row = vec![
            document.kind.clone(),
            document.id.clone(),
            document.version.to_string(),
            instant(document.published_at.as_ref()),
            document.file.clone(),
        ];
        row.extend(has_tenants.then(|| document.workspace.clone()));
        row
    };
    let mut headings = vec!["kind", "id", "version", "published", "file"];
    headings.extend(has_tenants.then_some("workspace"));
    output.table(&headings, documents.iter().map(row).collect())
}
