//! Serves the stream of the partitions that this node leads, and forwards other requests.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use futures::future::try_join_all;
use journey_archive::{Archive, ArchiveKind, MovedErasures, StreamRecord};
use journey_partition::{ErasableEvent, ErasedEvents, PartitionError, PartitionHandle};
use journey_proto::internal::partition_streams_client::{PartitionStreamsClient, READ_PARTITION};
use journey_proto::internal::{
    PartitionMoves, PartitionRecords, ReadPartitionRequest, StreamIndexes,
};
use journey_proto::v1 as wire;
use journey_transport::CallChannel;
use journey_types::{Lsn, PartitionId, Timestamp, Value, slot_of};
use journey_wire::{
    STREAM_GAP, exact_map, struct_from_map, timestamp_from_wire, timestamp_to_wire,
};
use tonic::Status;

use super::scan::scan;
use crate::archive::archive_of_kind;
use crate::archive::moved::{erased_since, has_moved, slots_of};
use crate::error::{ServerError, internal};
use crate::limits::FORWARD_ANSWER_SIZE_BYTES_MAX;
use crate::node::Node;
use crate::router::route::Routed;
use crate::router::scope::RequestScope;

/// Returns the journal index of a position in each partition of the scope.
///
/// # Errors
/// When a partition has no leader, or its leader has the stream disabled.
pub async fn indexes(
    node: &Node,
    scope: &RequestScope,
    start: wire::StreamStart,
) -> Result<StreamIndexes, Status> {
    let scatter = node.scatter_now(scope).await?;
    let mut here = Vec::new();
    for handle in &scatter.here {
        here.push(index_in(node, handle, start));
    }
    let mut found = StreamIndexes {
        indexes: BTreeMap::from_iter(try_join_all(here).await?),
        ..StreamIndexes::default()
    };
    for handle in &scatter.here {
        let moves = handle.moves();
        let moves = PartitionMoves {
            last_move: moves.last,
            frozen_index: moves.frozen_at.get(),
        };
        if moves != PartitionMoves::default() {
            found.moves.insert(handle.partition().get(), moves);
        }
    }
    let call = |channel, request| async { service(channel).seek(request).await };
    for there in scatter.ask(node, &start, call).await? {
        found.indexes.extend(there.indexes);
        found.moves.extend(there.moves);
    }
    Ok(found)
}

async fn index_in(
    node: &Node,
    handle: &PartitionHandle,
    start: wire::StreamStart,
) -> Result<(u32, u64), ServerError> {
    let archive = archive_of_kind(node, ArchiveKind::Stream, handle, None).await?;
    let index = match start.since.as_ref().map(timestamp_from_wire) {
        Some(since) => {
            let found = node
                .archive_reader
                .read(move || archive.index_before(since));
            found.await?
        }
        None if start.latest => archive.end(),
        None => archive.start(),
    };
    Ok((handle.partition().get(), index.get()))
}

/// Returns the next records of one partition.
///
/// # Errors
/// As [`indexes`], and when the archive cannot be read.
pub async fn records(
    node: &Node,
    scope: &RequestScope,
    request: &ReadPartitionRequest,
) -> Result<PartitionRecords, Status> {
    let partition = PartitionId::new(request.partition);
    match node
        .route(scope, partition, READ_PARTITION, || request.clone())
        .await?
    {
        Routed::Local(handle) => {
            let through = Some(Lsn::new(request.last_index));
            let archive = archive_of_kind(node, ArchiveKind::Stream, &handle, through).await?;
            records_here(node, &handle, archive, request).await
        }
        Routed::Forwarded(response) => Ok(response),
    }
}

async fn records_here(
    node: &Node,
    handle: &PartitionHandle,
    archive: Arc<Archive>,
    request: &ReadPartitionRequest,
) -> Result<PartitionRecords, Status> {
    let (n_erasures, _) = handle.n_erasures().map_err(internal)?;
    let progress = node.archives().moved_erasures(handle.partition());
    let (query, reader) = (request.clone(), handle.clone());
    let scanned = node.archive_reader.read(move || {
        // Checked before the scan, because the files can be rewritten during it.
        let may_have_erased = n_erasures > 0 && archive.n_erasures() < n_erasures;
        let mut scan = scan(&archive, &query)?;
        Ok(if may_have_erased {
            drop_erased(&reader, &mut scan.records).map(|()| scan)
        } else {
            Ok(scan)
        })
    });
    let mut scan = scanned.await?.map_err(internal)?;
    drop_erased_elsewhere(node, handle, &progress, &mut scan.records).await?;
    let prefix = format!("{:x}-{}", node.origin().cluster_id, request.partition);
    let gap = scan.gap.map(|end| {
        let id = format!("{prefix}-{}-gap-{}", end.lsn, end.stamp.unix_ms());
        gap_record(id, &request.workspace, "not_retained", end.stamp)
    });
    let records = scan.records.into_iter().map(|it| to_wire(&prefix, &it));
    Ok(PartitionRecords {
        records: gap.into_iter().chain(records).collect(),
        next_index: scan.index.get(),
        next_ordinal: scan.ordinal,
        read_until_ms: scan.read_until.unix_ms(),
    })
}

/// Removes the records of erased customers that the archive's files still contain.
fn drop_erased(
    handle: &PartitionHandle,
    records: &mut Vec<StreamRecord>,
) -> Result<(), PartitionError> {
    let erasures = handle.erasures_among(&records.iter().map(|it| &it.customer).collect())?;
    drop_covered(&erasures.events(), records);
    Ok(())
}

/// Like [`drop_erased`], for customers that have moved to other partitions. `progress` must be from
/// before the records were read.
async fn drop_erased_elsewhere(
    node: &Node,
    handle: &PartitionHandle,
    progress: &MovedErasures,
    records: &mut Vec<StreamRecord>,
) -> Result<(), Status> {
    let (partition, moves) = (handle.partition(), handle.moves());
    let earlier = records.iter().take_while(|it| it.index <= moves.frozen_at);
    let slots = earlier.map(|it| slot_of(node.cluster_key(), &it.customer));
    let slots: BTreeSet<_> = slots.collect();
    let layout = node.layout();
    let is_unknown = |slot| slots.contains(&slot) && layout.slots.partition_of(slot) == partition;
    if slots_of(&moves.released).any(is_unknown) {
        return Err(has_moved(partition).into());
    }
    for moved in progress.unfinished(partition, slots, &layout.slots) {
        drop_covered(&erased_since(node, &moved).await?.0, records);
    }
    Ok(())
}

fn drop_covered(erased: &ErasedEvents, records: &mut Vec<StreamRecord>) {
    records.retain(|it| {
        !erased.cover(ErasableEvent {
            customer: &it.customer,
            sent_for: it.sent_for.as_ref(),
            sequence: it.sequence,
            stamp: it.recorded_at,
            is_raised: it.is_of_journey,
        })
    });
}

/// A restored cluster reuses journal indexes, but at later times, so the ID includes the time.
fn to_wire(id_prefix: &str, record: &StreamRecord) -> wire::StreamRecord {
    let (index, ordinal, at_ms) = (record.index, record.ordinal, record.recorded_at.unix_ms());
    wire::StreamRecord {
        id: format!("{id_prefix}-{index}-{ordinal}-{at_ms}"),
        r#type: record.type_name.to_string(),
        workspace: record.customer.workspace.to_string(),
        customer_id: record.customer.customer.to_string(),
        sequence: record.sequence.get(),
        recorded_at: Some(timestamp_to_wire(record.recorded_at)),
        data: Some(struct_from_map(&record.data)),
        data_json: exact_map(&record.data),
    }
}

/// The record that reports that records up to a time may be missing.
pub(super) fn gap_record(
    id: String,
    workspace: &str,
    reason: &str,
    until: Timestamp,
) -> wire::StreamRecord {
    let data = BTreeMap::from([("reason".to_owned(), Value::text(reason))]);
    wire::StreamRecord {
        id,
        r#type: STREAM_GAP.to_owned(),
        workspace: workspace.to_owned(),
        recorded_at: Some(timestamp_to_wire(until)),
        data: Some(struct_from_map(&data)),
        ..wire::StreamRecord::default()
    }
}

fn service(channel: CallChannel) -> PartitionStreamsClient<CallChannel> {
    PartitionStreamsClient::new(channel).max_decoding_message_size(FORWARD_ANSWER_SIZE_BYTES_MAX)
}
