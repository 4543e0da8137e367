//! Reads the stream of all partitions from a cursor.

use futures::future::BoxFuture;
use journey_archive::RecordType;
use journey_proto::internal::{PartitionRecords, ReadPartitionRequest};
use journey_proto::v1 as wire;
use journey_types::{StoredFormat, WorkspaceId};
use tonic::Status;

use super::cursor::Cursor;
use super::partition;
use crate::error::ServerError;
use crate::node::Node;
use crate::router::scope::RequestScope;

/// The end of the stream.
pub(super) const LATEST: wire::StreamStart = wire::StreamStart {
    latest: true,
    since: None,
};

/// The records that a reader wants.
#[derive(Debug, Clone)]
pub struct Query {
    /// The workspace.
    pub workspace: WorkspaceId,
    /// The record types. Empty means all.
    pub types: Vec<String>,
    /// The maximum number of records, at least 1.
    pub limit: u32,
    /// Whether to skip unavailable partitions. The cursor keeps its position in them.
    pub allow_partial: bool,
}

/// The result of a read.
#[derive(Debug)]
pub struct StreamPage {
    /// The records, in order for each customer.
    pub records: Vec<wire::StreamRecord>,
    /// The position after the records.
    pub cursor: Cursor,
    /// Whether the reader has not reached the end of the stream.
    pub has_more: bool,
    /// The partitions that were skipped.
    pub partitions_missing: Vec<u32>,
}

/// Checks that each name is a record type.
///
/// # Errors
/// The message names the first unknown type and lists the known ones.
pub fn record_types(names: &[String]) -> Result<(), String> {
    let mut types = names.iter().map(|name| name.parse::<RecordType>());
    types.try_for_each(|it| it.map(drop))
}

/// Returns the cursor of a position.
///
/// # Errors
/// When the position is invalid, the stream is disabled, or a partition has no leader.
pub fn seek(node: &Node, start: wire::StreamStart) -> BoxFuture<'_, Result<Cursor, Status>> {
    Box::pin(async move {
        node.must_store(StoredFormat::OUTBOUND_STREAM)?;
        if start.latest && start.since.is_some() {
            return Err(ServerError::invalid("start", "set only one of latest and since").into());
        }
        let (origin, scope) = (node.origin(), RequestScope::default());
        let found = node.read(&scope, || partition::indexes(node, &scope, start));
        Ok(Cursor {
            origin,
            epoch: 0,
            partition: 0,
            ordinal: 0,
            indexes: found.await?.indexes.into_values().collect(),
        })
    })
}

/// Returns the records after a cursor.
///
/// # Errors
/// As [`seek`].
pub async fn read(node: &Node, query: &Query, mut cursor: Cursor) -> Result<StreamPage, Status> {
    node.must_store(StoredFormat::OUTBOUND_STREAM)?;
    if cursor.origin != node.origin() {
        return restart(node, query, &cursor).await;
    }
    let (end, partitions_missing) = end_of(node, query, &cursor).await?;
    if cursor.ordinal > 0 && partitions_missing.contains(&cursor.partition) {
        // A cursor holds only one position inside an entry, so that entry will be read again.
        cursor.ordinal = 0;
    }
    let (first, n_partitions) = (cursor.partition, node.n_partitions());
    let mut records = Vec::new();
    // The first partition comes twice, because its first turn may only finish a partly read entry.
    for partition in (first..=first + n_partitions).map(|it| it % n_partitions) {
        let (idx, n_records) = (partition as usize, records.len());
        let limit = query
            .limit
            .saturating_sub(n_records.try_into().unwrap_or(u32::MAX));
        let last_index = match cursor.ordinal {
            0 => end[idx],
            _ => cursor.indexes[idx] + 1,
        };
        if cursor.indexes[idx] >= last_index {
            continue;
        }
        let request = ReadPartitionRequest {
            workspace: query.workspace.to_string(),
            partition,
            after_index: cursor.indexes[idx],
            first_ordinal: cursor.ordinal,
            last_index,
            types: query.types.clone(),
            limit,
        };
        let page = read_partition(node, request).await?;
        records.extend(page.records);
        (cursor.indexes[idx], cursor.ordinal) = (page.next_index, page.next_ordinal);
        cursor.partition = (partition + u32::from(cursor.ordinal == 0)) % n_partitions;
        if cursor.ordinal > 0 || records.len() >= query.limit as usize {
            break;
        }
    }
    let mut indexes = cursor.indexes.iter().zip(&end);
    let has_more = indexes.any(|(read, end)| read < end);
    Ok(StreamPage {
        records,
        cursor,
        has_more,
        partitions_missing,
    })
}

/// The last index of each partition, and the unavailable partitions.
type End = (Vec<u64>, Vec<u32>);

/// Returns the end of the stream. In an unavailable partition, the end is at the cursor.
fn end_of<'a>(
    node: &'a Node,
    query: &'a Query,
    cursor: &'a Cursor,
) -> BoxFuture<'a, Result<End, Status>> {
    Box::pin(async move {
        let attempt = |scope| async move { partition::indexes(node, &scope, LATEST).await };
        let scope = RequestScope::default();
        let found = node.read_partial(&scope, query.allow_partial, attempt);
        let (found, missing) = found.await?;
        let end = (0_u32..).zip(&cursor.indexes);
        let end = end.map(|(partition, read)| *found.indexes.get(&partition).unwrap_or(read));
        Ok((end.collect(), missing))
    })
}

/// Reports a gap for a cursor of another incarnation, and moves it to the oldest record.
async fn restart(node: &Node, query: &Query, stale: &Cursor) -> Result<StreamPage, Status> {
    let mut cursor = seek(node, wire::StreamStart::default()).await?;
    cursor.epoch = stale.epoch;
    let origin = cursor.origin;
    let id = format!("{:x}-gap-{}", origin.cluster_id, origin.incarnation);
    let gap = partition::gap_record(id, query.workspace.as_str(), "restored", node.now());
    Ok(StreamPage {
        records: vec![gap],
        cursor,
        has_more: true,
        partitions_missing: Vec::new(),
    })
}

pub(super) fn read_partition(
    node: &Node,
    request: ReadPartitionRequest,
) -> BoxFuture<'_, Result<PartitionRecords, Status>> {
    Box::pin(async move {
        let scope = RequestScope::default();
        let attempt = || partition::records(node, &scope, &request);
        node.read(&scope, attempt).await
    })
}
