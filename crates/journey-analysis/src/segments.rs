//! Segments and their member counts.

use journey_model::{Catalog, ConditionOwner, DocumentKind, Segment};
use journey_node::archive::backfill_requests::BackfillRequest;
use journey_node::error::ServerError;
use journey_node::node::Node;
use journey_node::paging::{Page, page_size, token_parts, token_text};
use journey_node::router::scope::RequestScope;
use journey_proto::v1 as wire;
use journey_types::{ConditionId, SegmentId};
use journey_wire::timestamp_to_wire;
use tonic::Status;

use crate::requests::service;

/// Lists one page of segments, with counts summed over the partitions in scope.
pub async fn list(
    node: &Node,
    scope: &RequestScope,
    request: &wire::ListSegmentsRequest,
) -> Result<wire::ListSegmentsResponse, Status> {
    let scatter = node.scatter(scope).await?;
    let n_max = page_size(request.page_size)?;
    let after = token_parts(&request.page_token)?.map(|(_, last)| last);
    let catalog = node.catalog_for(&scope.workspaces);
    let later = catalog.segments.values();
    let later = later.filter(|it| after.as_deref().is_none_or(|after| it.id.as_str() > after));
    // Filled without counts, so that a page has the same segments at every node.
    let mut page = Page::new(n_max);
    let is_whole = later
        .into_iter()
        .all(|it| page.push(segment_to_wire(node, it)));
    let last = page.last().filter(|_| !is_whole);
    let next_page_token = last.map_or_else(String::new, |last| token_text(0, &last.id));
    let mut segments = page.into_items();
    let n_sweeps = node.catalog().n_sweeps();
    let backfills: Vec<_> = BackfillRequest::all(&node.metadata().current()).collect();
    for segment in &mut segments {
        let published = segment_named(&catalog, &segment.id)?;
        let (id, aggregates) = (
            id_of(published),
            &published.condition.dependencies().aggregates,
        );
        for partition in &scatter.here {
            let awaits_backfill = backfills.iter().any(|request| {
                !request.is_done_in(partition.partition())
                    && !request.aggregates.is_disjoint(aggregates)
            });
            let count = partition.n_meeting(id, n_sweeps);
            segment.members += count.n_members;
            segment.partitions_behind += u32::from(awaits_backfill || !count.is_complete);
        }
    }
    let call = |channel, request| async move { service(channel).list_segments(request).await };
    let elsewhere: Vec<wire::ListSegmentsResponse> = scatter.ask(node, request, call).await?;
    for other in elsewhere.into_iter().flat_map(|page| page.segments) {
        if let Some(segment) = segments.iter_mut().find(|segment| segment.id == other.id) {
            segment.members += other.members;
            segment.partitions_behind += other.partitions_behind;
        }
    }
    Ok(wire::ListSegmentsResponse {
        segments,
        next_page_token,
        partitions_missing: Vec::new(),
    })
}

/// The membership condition of a segment.
///
/// # Errors
/// [`ServerError::NotFound`] where there is no such segment.
pub fn condition_of(catalog: &Catalog, segment: &str) -> Result<ConditionId, ServerError> {
    segment_named(catalog, segment).map(id_of)
}

/// A published segment.
///
/// # Errors
/// [`ServerError::NotFound`] where there is no such segment.
pub fn segment_named<'c>(catalog: &'c Catalog, name: &str) -> Result<&'c Segment, ServerError> {
    let id = SegmentId::new(name).ok();
    let found = id.and_then(|id| catalog.segments.get(&id));
    let segment: &Segment = found.ok_or_else(|| ServerError::NotFound {
        kind: "segment",
        name: name.to_owned(),
        hint: "`journeyctl segment list` lists the segments",
    })?;
    Ok(segment)
}

fn id_of(segment: &Segment) -> ConditionId {
    ConditionOwner::Segment(segment.id.clone()).ask(&segment.condition)
}

fn segment_to_wire(node: &Node, segment: &Segment) -> wire::Segment {
    let metadata = node.metadata().current();
    let versions = metadata.versions(DocumentKind::Segment.word(), segment.id.as_str());
    let published = versions.iter().find(|it| it.version == segment.version);
    wire::Segment {
        id: segment.id.to_string(),
        version: segment.version,
        when: segment.condition.source().to_owned(),
        published_at: published.map(|document| {
            timestamp_to_wire(journey_types::Timestamp::from_unix_ms(
                document.published_at_ms,
            ))
        }),
        members: 0,
        partitions_behind: 0,
    }
}
