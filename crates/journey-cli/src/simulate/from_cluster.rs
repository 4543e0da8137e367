//! What a simulation takes from a cluster: the documents that are live, and archived events.

use anyhow::Context as _;
use journey_client::wire;
use journey_customer::profile::IngestMode;
use journey_dry_run::{CompileError, Compiled, RecordedEvents, compile};
use journey_model::{DocumentKind, PublishedDocument, Source};

use crate::arguments::PastInstant;
use crate::document::documents;
use crate::event::{ArchiveReader, Selection};
use crate::nodes::Nodes;
use crate::output::{counted, remark};

/// The newest version of every document that the caller may see.
pub(crate) async fn live(nodes: &Nodes) -> anyhow::Result<Compiled> {
    let client = nodes.connect().await?;
    let mut published = Vec::new();
    for wire::Document {
        kind, id, version, ..
    } in documents(&client, "").await?
    {
        let request = wire::GetDocumentRequest { kind, id, version };
        let document = client.get_document(request).await?.document;
        let document = document.context("the node's response contains no document")?;
        let unknown = || {
            format!(
                "this journeyctl version does not support documents of kind `{}`",
                document.kind
            )
        };
        published.push(PublishedDocument {
            kind: DocumentKind::from_word(&document.kind).with_context(unknown)?,
            id: document.id,
            version: 1,
            hash: document.hash,
            source_name: document.file,
            source: document.source,
        });
    }
    Ok(Compiled::of(published)?)
}

/// Compiles files alone. With `online`, files that fail alone are applied on top of the published
/// documents, to which they may refer.
pub(crate) async fn compile_draft(
    sources: &[Source],
    online: bool,
    nodes: &Nodes,
) -> anyhow::Result<Compiled> {
    match compile(sources) {
        Ok(compiled) => Ok(compiled),
        Err(_) if online => Ok(live(nodes).await?.with(sources)?),
        Err(error @ CompileError::Invalid(_)) => anyhow::bail!(
            "{}\nnote: if the files refer to published documents, add --online",
            error.to_string().trim_end()
        ),
        Err(error) => Err(error.into()),
    }
}

/// What a workspace has received since then.
pub(super) async fn archived(
    nodes: &Nodes,
    workspace: &str,
    since: PastInstant,
) -> anyhow::Result<RecordedEvents> {
    let selection = Selection {
        since: Some(since),
        ..Selection::default()
    };
    let mut reader = ArchiveReader::open(nodes, workspace, selection).await?;
    let mut events = RecordedEvents::named("archive");
    while let Some(received) = reader.next().await? {
        let mode = if received.is_history {
            IngestMode::History
        } else {
            IngestMode::Live
        };
        events.push(received.into_event()?, mode)?;
    }
    let n_events = counted(reader.n_events(), "event");
    remark(format_args!(
        "replaying {n_events} of workspace {workspace}; {}",
        reader.completeness()
    ));
    Ok(events)
}
