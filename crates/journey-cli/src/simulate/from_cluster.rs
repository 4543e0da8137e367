//! What a simulation takes from a cluster: the documents that are live, and archived events.

use anyhow::Context as _;
use journey_client::{read_map, wire};
use journey_customer::IngestMode;
use journey_model::{DocumentKind, PublishedDocument};
use journey_rehearsal::{Compiled, RecordedEvents};
use journey_types::{CustomerEvent, EventId, EventName, SourceName};
use journey_wire::customer_of;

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
        let document = document.context("the node answered without a document")?;
        let unknown = || {
            format!(
                "this journeyctl knows no documents of kind `{}`",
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
        let sent = received.event;
        let event = CustomerEvent {
            customer: customer_of(&sent)?,
            source: SourceName::new(&sent.source)?,
            id: EventId::new(&sent.id)?,
            name: EventName::new(&sent.name)?,
            occurred_at: received.occurred_at,
            channel: Some(sent.channel).filter(|it| !it.is_empty()),
            device: Some(sent.device).filter(|it| !it.is_empty()),
            properties: read_map(sent.properties, &sent.properties_json)?,
        };
        let mode = match received.is_history {
            true => IngestMode::History,
            false => IngestMode::Live,
        };
        events.push(event, mode)?;
    }
    let n_events = counted(reader.n_events(), "event");
    remark(format_args!(
        "replaying {n_events} of workspace {workspace}; {}",
        reader.completeness()
    ));
    Ok(events)
}
