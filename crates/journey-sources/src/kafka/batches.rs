//! Decodes the record batches of a fetch, as a `read_committed` consumer sees them.

use std::collections::BTreeSet;

use bytes::{Buf as _, Bytes};
use journey_model::LineProblem;
use kafka_protocol::messages::fetch_response::PartitionData;
use kafka_protocol::records::{BatchDecodeInfo, RecordBatchDecoder, TimestampType};

use super::compression::decompress;
use super::wire::WireError;
use crate::envelope::CloudEventHeaders;
use crate::error::SourceError;

/// Positions of the batch header's fields that `kafka-protocol` does not return. The length counts
/// the bytes after its own field.
const LENGTH_AT: usize = 8;
const LENGTH_END: usize = 12;
const MAGIC_AT: usize = 16;
const ATTRIBUTES_AT: usize = 21;
const LAST_OFFSET_DELTA_AT: usize = 23;
const MAX_TIMESTAMP_AT: usize = 35;
const PRODUCER_ID_AT: usize = 43;
const RECORDS_AT: usize = 61;
/// The attribute of a control batch, which holds a transaction marker.
const CONTROL: u16 = 1 << 5;
/// Size of a record with no key, value or header.
const RECORD_SIZE_BYTES_MIN: usize = 7;

/// One record of a topic, or a batch that cannot be decoded.
#[derive(Debug, Clone)]
pub(super) struct Message {
    pub(super) offset: u64,
    /// Not above 0 if the producer set no timestamp.
    pub(super) at_ms: i64,
    pub(super) value: Result<Option<Bytes>, LineProblem>,
    pub(super) headers: CloudEventHeaders,
}

/// A batch with a valid checksum.
struct Batch {
    bytes: Bytes,
    info: BatchDecodeInfo,
    last_offset: i64,
    max_timestamp: i64,
}

/// The end of a transaction.
struct Marker {
    producer: i64,
    offset: i64,
}

/// Returns the committed messages from an offset on, and the next offset to fetch. Transaction
/// markers, aborted records and records that compaction removed use up offsets too.
///
/// Subtracts the decompressed size from `budget_bytes`, and stops when nothing is left of it.
pub(super) fn committed(
    fetched: PartitionData,
    from: u64,
    budget_bytes: &mut usize,
) -> Result<(Vec<Message>, u64), SourceError> {
    let mut aborted = fetched.aborted_transactions.unwrap_or_default();
    aborted.sort_by_key(|transaction| transaction.first_offset);
    let mut aborted = aborted.into_iter().peekable();
    // Producers whose current transaction ends with an abort marker.
    let mut aborting = BTreeSet::new();
    let mut records = fetched.records.unwrap_or_default();
    let (mut messages, mut next) = (Vec::new(), from);
    while *budget_bytes > 0
        && let Some(bytes) = split_batch(&mut records)
    {
        if let Some(Marker { producer, offset }) = Marker::parse(&bytes) {
            // Register the transactions that began before the marker, because it may end one of
            // them.
            while let Some(begun) = aborted.next_if(|it| it.first_offset <= offset) {
                aborting.insert(begun.producer_id.0);
            }
            aborting.remove(&producer);
            next = next.max(u64::try_from(offset).map_or(0, |it| it + 1));
            continue;
        }
        let batch = Batch::parse(bytes).map_err(|error| {
            let partition = fetched.partition_index;
            let attempt = format!("reading offset {next} of partition {partition}");
            SourceError::of(&attempt, &*error)
        })?;
        while let Some(begun) = aborted.next_if(|it| it.first_offset <= batch.last_offset) {
            aborting.insert(begun.producer_id.0);
        }
        let end = u64::try_from(batch.last_offset).map_or(0, |last| last + 1);
        let is_aborted = batch.info.transactional && aborting.contains(&batch.info.producer_id);
        if !is_aborted && end > next && batch.info.record_count > 0 {
            match batch.messages(budget_bytes) {
                Ok(all) => messages.extend(all.into_iter().filter(|it| it.offset >= next)),
                Err(error) => messages.push(batch.unreadable(next, &error)),
            }
        }
        next = next.max(end);
    }
    Ok((messages, next))
}

/// Returns `None` at the end. A broker truncates the last batch at the fetch's size limit.
fn split_batch(records: &mut Bytes) -> Option<Bytes> {
    let length = records.get(LENGTH_AT..LENGTH_END)?.get_u32();
    let size_bytes = usize::try_from(length).ok()?.checked_add(LENGTH_END)?;
    (size_bytes <= records.len()).then(|| records.split_to(size_bytes))
}

impl Marker {
    /// Reads only the header. Like librdkafka, it ignores the checksum, which not every broker
    /// computes for its own markers.
    fn parse(batch: &[u8]) -> Option<Self> {
        let header = batch.get(..RECORDS_AT)?;
        let from = |at: usize| &header[at..];
        let is_marker = header[MAGIC_AT] == 2 && from(ATTRIBUTES_AT).get_u16() & CONTROL != 0;
        let delta = from(LAST_OFFSET_DELTA_AT).get_i32();
        is_marker.then(|| Self {
            producer: from(PRODUCER_ID_AT).get_i64(),
            offset: from(0).get_i64().saturating_add(delta.into()),
        })
    }
}

impl Batch {
    fn parse(bytes: Bytes) -> Result<Self, WireError> {
        let info = RecordBatchDecoder::decode_batch_info(&mut bytes.clone())?.pop();
        let info = info.ok_or(
            "the message format is older than Kafka 0.11; copy the records to a new topic",
        )?;
        let last_offset_delta = bytes.slice(LAST_OFFSET_DELTA_AT..).get_i32();
        Ok(Self {
            last_offset: info.min_offset.saturating_add(last_offset_delta.into()),
            max_timestamp: bytes.slice(MAX_TIMESTAMP_AT..).get_i64(),
            info,
            bytes,
        })
    }

    fn messages(&self, budget_bytes: &mut usize) -> Result<Vec<Message>, WireError> {
        let records = decompress(self.bytes.slice(RECORDS_AT..), self.info.compression)?;
        *budget_bytes = budget_bytes.saturating_sub(records.len());
        // The decoder allocates memory for the count before it reads a record.
        if usize::try_from(self.info.record_count)? > records.len() / RECORD_SIZE_BYTES_MIN {
            return Err("its record count is wrong".into());
        }
        let decompressed = Some(|_: &mut Bytes, _| Ok(records.clone()));
        let mut bytes = self.bytes.clone();
        let set = RecordBatchDecoder::decode_with_custom_compression(&mut bytes, decompressed)?;
        let messages = set.records.into_iter().filter_map(|record| {
            let headers = record.headers.iter();
            let headers = headers.filter_map(|(name, value)| {
                Some((name.as_str(), String::from_utf8_lossy(value.as_ref()?)))
            });
            Some(Message {
                offset: u64::try_from(record.offset).ok()?,
                at_ms: match self.info.timestamp_type {
                    TimestampType::LogAppend => self.max_timestamp,
                    TimestampType::Creation => record.timestamp,
                },
                headers: CloudEventHeaders::collect("ce_", headers),
                value: Ok(record.value),
            })
        });
        Ok(messages.collect())
    }

    /// The producer wrote these bytes, so a retry cannot succeed. The batch is rejected as a whole.
    fn unreadable(&self, from: u64, error: &WireError) -> Message {
        let last = self.last_offset;
        Message {
            offset: u64::try_from(self.info.min_offset).unwrap_or(0).max(from),
            at_ms: self.max_timestamp,
            value: Err(LineProblem::new(
                "unreadable_batch",
                format!("the record batch up to offset {last} cannot be decoded: {error}"),
            )),
            headers: CloudEventHeaders::default(),
        }
    }
}

#[cfg(test)]
mod tests;
