//! Measures the lag of consumers: the age of the oldest record after the committed cursor.

use journey_archive::ArchiveKind;
use journey_proto::internal::ReadPartitionRequest;
use journey_proto::v1 as wire;
use journey_proto::v1::stream_consumer::State;
use journey_types::{TimeSpan, Timestamp, WorkspaceId};
use journey_wire::{STREAM_GAP, timestamp_from_wire, timestamp_to_wire};
use tonic::{Code, Status};

use super::consumers::{Consumer, ConsumerKey};
use super::cursor::Cursor;
use super::read::{LATEST, read_partition, seek};
use crate::node::Node;

/// Returns the consumers of one workspace, or of all, as this node last saw them, with their lag.
///
/// # Errors
/// When a partition cannot be read.
pub async fn measure(
    node: &Node,
    workspace: Option<&WorkspaceId>,
) -> Result<Vec<wire::StreamConsumer>, Status> {
    let mut consumers = Consumer::all(&node.metadata().current());
    consumers.retain(|it| workspace.is_none_or(|only| it.key.workspace == only.as_str()));
    if consumers.is_empty() {
        return Ok(Vec::new());
    }
    let end = match seek(node, LATEST).await {
        Err(status) if status.code() == Code::FailedPrecondition => None,
        end => Some(end?),
    };
    let mut measured = Vec::new();
    for consumer in consumers {
        let (lag, state) = match &end {
            Some(end) => lag_of(node, &consumer, end).await?,
            None => (TimeSpan::ZERO, State::StreamDisabled),
        };
        let committed_at = Timestamp::from_unix_ms(consumer.committed_at_ms);
        measured.push(wire::StreamConsumer {
            workspace: consumer.key.workspace,
            name: consumer.key.name,
            committed_at: Some(timestamp_to_wire(committed_at)),
            lag_seconds: lag.to_duration().as_secs_f64(),
            state: state.into(),
            failure: consumer.failure,
        });
    }
    Ok(measured)
}

async fn lag_of(
    node: &Node,
    consumer: &Consumer,
    end: &Cursor,
) -> Result<(TimeSpan, State), Status> {
    let (cursor, now) = (consumer.cursor(node)?, node.now());
    if cursor.origin != end.origin {
        return Ok((TimeSpan::ZERO, State::Gap));
    }
    let (mut oldest, mut has_gap) = (now, false);
    for (partition, &last_index) in (0_u32..).zip(&end.indexes) {
        let after_index = cursor.indexes.get(partition as usize).map_or(0, |it| *it);
        if after_index >= last_index {
            continue;
        }
        let request = ReadPartitionRequest {
            workspace: consumer.key.workspace.clone(),
            partition,
            after_index,
            first_ordinal: cursor.ordinal * u32::from(partition == cursor.partition),
            last_index,
            types: Vec::new(),
            limit: 1,
        };
        let page = read_partition(node, request).await?;
        if let Some(record) = page.records.first() {
            has_gap |= record.r#type == STREAM_GAP;
            oldest = oldest.min(timestamp_from_wire(&record.recorded_at.unwrap_or_default()));
        } else if page.next_index < last_index {
            // The scan ended early, so the oldest record is no older than this.
            oldest = oldest.min(Timestamp::from_unix_ms(page.read_until_ms));
        }
    }
    let lag = now.since(oldest);
    let state = match lag_max(node, &consumer.key) {
        _ if has_gap => State::Gap,
        Some(lag_max) if lag > lag_max => State::Lagging,
        Some(_) | None => State::Ok,
    };
    Ok((lag, state))
}

/// A client may read in nightly batches, so it lags only when it is in danger of losing records.
fn lag_max(node: &Node, key: &ConsumerKey) -> Option<TimeSpan> {
    let of_webhook = node
        .configured_connectors()
        .iter()
        .find_map(|(name, connector)| {
            let is_own = ConsumerKey::of_webhook(&connector.workspace, name) == *key;
            Some(connector.stream.as_ref().filter(|_| is_own)?.lag_max)
        });
    let retention = node.archives().retention(ArchiveKind::Stream);
    of_webhook.or_else(|| Some(TimeSpan::from_ms(retention?.age_max.ms() / 2)))
}
