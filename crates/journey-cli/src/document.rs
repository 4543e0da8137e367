//! `journeyctl document`: list, show, archive, restore, delete.

use std::process::ExitCode;

use anyhow::Context as _;
use journey_client::{Client, Pages, wire};
use serde_json::json;

use crate::arguments::{DocumentCommand, DocumentsArguments};
use crate::nodes::Nodes;
use crate::output::{Output, confirm, instant, remark, table_text};

/// Documents of one page.
const PAGE_SIZE: u32 = 1_000;

pub(crate) async fn run(
    command: DocumentCommand,
    nodes: &Nodes,
    output: &Output,
) -> anyhow::Result<ExitCode> {
    match command {
        DocumentCommand::List { kind, archived } => {
            let client = nodes.connect().await?;
            let documents = all_pages(&client, &kind.unwrap_or_default(), archived).await?;
            list(&documents, *output)?;
        }
        DocumentCommand::Archive { kind, documents } => {
            return Change::Archive.run(&kind, documents, nodes, *output).await;
        }
        DocumentCommand::Restore { kind, documents } => {
            return Change::Restore.run(&kind, documents, nodes, *output).await;
        }
        DocumentCommand::Delete {
            kind,
            documents,
            yes,
        } => {
            let delete = Change::Delete { yes };
            return delete.run(&kind, documents, nodes, *output).await;
        }
        DocumentCommand::Show { kind, id, version } => {
            let request = wire::GetDocumentRequest {
                kind,
                id,
                version: version.unwrap_or(0),
            };
            let document = nodes.connect().await?.get_document(request).await?.document;
            let document = document.context("the node's response contains no document")?;
            output.print_with(&document, || output.file(&document.source))?;
        }
    }
    Ok(ExitCode::SUCCESS)
}

/// A change of whether documents are in use.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Change {
    Archive,
    Restore,
    Delete { yes: bool },
}

impl Change {
    pub(crate) async fn run(
        self,
        kind: &str,
        DocumentsArguments { ids, approve }: DocumentsArguments,
        nodes: &Nodes,
        output: Output,
    ) -> anyhow::Result<ExitCode> {
        let named = format!("{kind} {}", ids.join(", "));
        if self == (Self::Delete { yes: false }) && !approve {
            confirm(&format!("permanently delete {named}"))?;
        }
        let client = nodes.connect().await?;
        let paused = match (self, kind) {
            (Self::Archive, "journey") => paused_among(&client, &ids).await,
            _ => Vec::new(),
        };
        let kind = kind.to_owned();
        let request = wire::ChangeDocumentsRequest { kind, ids, approve };
        let (response, done) = match self {
            Self::Archive => (client.archive_documents(request).await?, "archived"),
            Self::Restore => (client.restore_documents(request).await?, "restored"),
            Self::Delete { .. } => (client.delete_documents(request).await?, "deleted"),
        };
        for id in paused {
            remark(format!(
                "warning: journey {id} is not fully running; any pending entries wait until you restore and resume it"
            ));
        }
        if response.documents.is_empty() {
            let state = if self == Self::Archive {
                "already"
            } else {
                "not"
            };
            let text = format!("{named}: {state} archived; nothing changed");
            output.print(&response, text)?;
        } else {
            let line = |wire::DocumentSummary { kind, id, .. }: &_| {
                if approve {
                    format!("approved: {kind} {id} can be {done} by another user within seven days")
                } else {
                    format!("{done} {kind} {id}")
                }
            };
            output.print_lines(&response, response.documents.iter().map(line))?;
        }
        Ok(ExitCode::SUCCESS)
    }
}

/// The journeys that are paused for all or some customers. The archive call reports unknown ids.
async fn paused_among(client: &Client, ids: &[String]) -> Vec<String> {
    let mut paused = Vec::new();
    for id in ids {
        let request = wire::GetJourneyRequest {
            id: id.clone(),
            version: 0,
            ..Default::default()
        };
        let response = client.get_journey(request).await;
        let journey = response.ok().and_then(|it| it.journey);
        if journey.is_some_and(|it| it.paused.is_some() || !it.filters.is_empty()) {
            paused.push(id.clone());
        }
    }
    paused
}

pub(crate) async fn documents(client: &Client, kind: &str) -> anyhow::Result<Vec<wire::Document>> {
    all_pages(client, kind, false).await
}

async fn all_pages(
    client: &Client,
    kind: &str,
    archived: bool,
) -> anyhow::Result<Vec<wire::Document>> {
    let request = wire::ListDocumentsRequest {
        kind: kind.to_owned(),
        page_size: PAGE_SIZE,
        page_token: String::new(),
    };
    let pages = Pages::new(request, |it| async move {
        if archived {
            client.list_archived_documents(it).await
        } else {
            client.list_documents(it).await
        }
    });
    Ok(pages.all().await?.documents)
}

fn list(documents: &[wire::Document], output: Output) -> anyhow::Result<()> {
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
    let table = table_text(&headings, documents.iter().map(row).collect());
    output.print(&json!({ "documents": documents }), table)
}
