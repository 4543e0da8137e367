//! What a reader of committed records sees of the batches that a broker has sent.

use std::collections::BTreeSet;

use rskafka::protocol::messages::FetchResponsePartition;
use rskafka::protocol::record::{ControlBatchOrRecords, RecordBatchTimestampType};

/// One record of a topic.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Message {
    pub(super) offset: u64,
    /// Not above 0 where its producer gave none.
    pub(super) at_ms: i64,
    pub(super) value: Option<Vec<u8>>,
}

/// The messages from an offset on, and the offset behind all that was sent: markers of
/// transactions, what was aborted and what compaction has removed have offsets too.
pub(super) fn committed(fetched: FetchResponsePartition, from: u64) -> (Vec<Message>, u64) {
    let mut aborted = fetched.aborted_transactions;
    aborted.sort_by_key(|transaction| transaction.first_offset.0);
    let mut aborted = aborted.into_iter().peekable();
    // Producers whose transaction has begun, and ends with a marker that aborts it.
    let mut aborting = BTreeSet::new();
    let (mut messages, mut next) = (Vec::new(), from);
    for batch in fetched.records.0 {
        let offset_of = |delta: i32| batch.base_offset.saturating_add(delta.into());
        let last = offset_of(batch.last_offset_delta);
        while let Some(begun) = aborted.next_if(|it| it.first_offset.0 <= last) {
            aborting.insert(begun.producer_id.0);
        }
        next = next.max(u64::try_from(last).map_or(0, |last| last + 1));
        let ControlBatchOrRecords::Records(records) = batch.records else {
            aborting.remove(&batch.producer_id);
            continue;
        };
        if batch.is_transactional && aborting.contains(&batch.producer_id) {
            continue;
        }
        let read = records.into_iter().filter_map(|record| {
            let offset = u64::try_from(offset_of(record.offset_delta)).ok()?;
            let at_ms = match batch.timestamp_type {
                RecordBatchTimestampType::LogAppendTime => batch.max_timestamp,
                RecordBatchTimestampType::CreateTime => {
                    batch.first_timestamp.saturating_add(record.timestamp_delta)
                }
            };
            (offset >= from).then_some(Message {
                offset,
                at_ms,
                value: record.value,
            })
        });
        messages.extend(read);
    }
    (messages, next)
}

#[cfg(test)]
mod tests;
