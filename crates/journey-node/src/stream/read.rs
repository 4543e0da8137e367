//! Reads the stream of all partitions from a cursor.

use futures::future::BoxFuture;
use journey_archive::RecordType;
use journey_proto::internal::{PartitionRecords, ReadPartitionRequest, StreamIndexes};
use journey_proto::v1 as wire;
use journey_types::WorkspaceId;
use tonic::Status;

use super::cursor::Cursor;
use super::order::{MoveOrder, sources_of_missing};
use super::partition;
use crate::archive::moved::{n_founded_partitions, refresh_layout};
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
        if start.latest && start.since.is_some() {
            return Err(ServerError::invalid("start", "set only one of latest and since").into());
        }
        let (origin, scope) = (node.origin(), RequestScope::default());
        refresh_layout(node).await?;
        let found = node.read(&scope, || partition::indexes(node, &scope, start));
        Ok(Cursor {
            origin,
            epoch: 0,
            partition: 0,
            ordinal: 0,
            indexes: found.await?.indexes.into_values().collect(),
            last_move: 0,
        })
    })
}

/// Returns the records after a cursor.
///
/// # Errors
/// As [`seek`].
pub async fn read(node: &Node, query: &Query, mut cursor: Cursor) -> Result<StreamPage, Status> {
    if cursor.origin != node.origin() {
        return restart(node, query, &cursor).await;
    }
    if !query.allow_partial {
        refresh_layout(node).await?;
    }
    check_partitions(node, &cursor).await?;
    let layout = node.layout();
    let n_partitions = layout.slots.n_partitions();
    cursor.indexes.resize(n_partitions as usize, 0);
    let (found, mut partitions_missing) = end_of(node, query).await?;
    let mut order = MoveOrder::default();
    if MoveOrder::is_needed(&cursor, &found) {
        let (mut later, missing) = end_of(node, query).await?;
        let n_founded = n_founded_partitions(node);
        partitions_missing.extend(missing);
        let sources = sources_of_missing(
            &cursor,
            &later,
            &partitions_missing,
            &layout.slots,
            n_founded,
        );
        later.indexes.retain(|it, _| !sources.contains(it));
        order = MoveOrder::new(&cursor, &found, &later, n_founded, layout.n_moves);
        partitions_missing.extend(sources);
    }
    if cursor.ordinal > 0 && partitions_missing.contains(&cursor.partition) {
        // A cursor holds only one position inside an entry, so that entry will be read again.
        cursor.ordinal = 0;
    }
    partitions_missing.extend(order.stalled());
    partitions_missing.sort_unstable();
    partitions_missing.dedup();
    // In a skipped partition, the end is at the cursor.
    let end = (0_u32..).zip(&cursor.indexes).map(|(partition, read)| {
        let last = found.indexes.get(&partition);
        *last
            .filter(|_| !partitions_missing.contains(&partition))
            .unwrap_or(read)
    });
    let end: Vec<u64> = end.collect();
    let records = read_up_to(node, query, &mut cursor, &end, &order).await?;
    order.settle(&mut cursor);
    let mut indexes = cursor.indexes.iter().zip(&end);
    let has_grown = node.n_partitions() > n_partitions;
    let has_more = has_grown || indexes.any(|(read, end)| read < end);
    Ok(StreamPage {
        records,
        cursor,
        has_more,
        partitions_missing,
    })
}

/// Checks that the cluster has all partitions of a cursor. Another node may have seen a move first.
pub(super) async fn check_partitions(node: &Node, cursor: &Cursor) -> Result<(), ServerError> {
    let fits = || cursor.indexes.len() <= node.n_partitions() as usize;
    if cursor.origin != node.origin() || fits() {
        return Ok(());
    }
    node.metadata().latest().await?;
    let rule =
        "names more partitions than the cluster has; pass the cursor of a response unchanged";
    if fits() {
        Ok(())
    } else {
        Err(ServerError::invalid("cursor", rule))
    }
}

/// Reads the partitions in turn, each up to its index in `end`, and advances the cursor.
async fn read_up_to(
    node: &Node,
    query: &Query,
    cursor: &mut Cursor,
    end: &[u64],
    order: &MoveOrder,
) -> Result<Vec<wire::StreamRecord>, Status> {
    let (first, n_partitions) = (
        cursor.partition,
        u32::try_from(end.len()).unwrap_or(u32::MAX),
    );
    let mut records = Vec::new();
    // The first partition comes twice, because its first turn may only finish a partly read entry.
    for partition in (first..=first + n_partitions).map(|it| it % n_partitions) {
        let (idx, n_records) = (partition as usize, records.len());
        let limit = query
            .limit
            .saturating_sub(n_records.try_into().unwrap_or(u32::MAX));
        let last_index = match cursor.ordinal {
            0 if order.blocks(partition, cursor) => continue,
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
    Ok(records)
}

/// Returns the last index of each available partition, and the unavailable partitions.
fn end_of<'a>(
    node: &'a Node,
    query: &'a Query,
) -> BoxFuture<'a, Result<(StreamIndexes, Vec<u32>), Status>> {
    Box::pin(async move {
        let attempt = |scope| async move { partition::indexes(node, &scope, LATEST).await };
        let scope = RequestScope::default();
        let found = node.read_partial(&scope, query.allow_partial, attempt);
        found.await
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
