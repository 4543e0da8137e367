//! Batches as brokers send them of transactions and of compacted topics.

use rskafka::protocol::messages::{FetchResponseAbortedTransaction, FetchResponsePartition};
use rskafka::protocol::primitives::{Int32, Int64, Records};
use rskafka::protocol::record::{
    ControlBatchOrRecords, ControlBatchRecord, Record, RecordBatch, RecordBatchCompression,
    RecordBatchTimestampType,
};

use super::committed;

fn batch(base_offset: i64, producer_id: i64, deltas: &[i32]) -> RecordBatch {
    let record = |offset_delta: &i32| Record {
        timestamp_delta: 0,
        offset_delta: *offset_delta,
        key: None,
        value: Some(Vec::new()),
        headers: Vec::new(),
    };
    RecordBatch {
        base_offset,
        partition_leader_epoch: 0,
        last_offset_delta: deltas.last().copied().unwrap_or(0),
        first_timestamp: 1,
        max_timestamp: 1,
        producer_id,
        producer_epoch: 0,
        base_sequence: 0,
        records: ControlBatchOrRecords::Records(deltas.iter().map(record).collect()),
        compression: RecordBatchCompression::NoCompression,
        is_transactional: producer_id > 0,
        timestamp_type: RecordBatchTimestampType::CreateTime,
    }
}

fn marker(offset: i64, producer_id: i64, how: ControlBatchRecord) -> RecordBatch {
    RecordBatch {
        records: ControlBatchOrRecords::ControlBatch(how),
        ..batch(offset, producer_id, &[])
    }
}

fn seen(batches: Vec<RecordBatch>, aborted: &[(i64, i64)], from: u64) -> (Vec<u64>, u64) {
    let transaction = |(producer, first): &(i64, i64)| FetchResponseAbortedTransaction {
        producer_id: Int64(*producer),
        first_offset: Int64(*first),
    };
    let fetched = FetchResponsePartition {
        partition_index: Int32(0),
        error_code: None,
        high_watermark: Int64(100),
        last_stable_offset: None,
        aborted_transactions: aborted.iter().map(transaction).collect(),
        records: Records(batches),
    };
    let (messages, next) = committed(fetched, from);
    (messages.iter().map(|it| it.offset).collect(), next)
}

#[test]
fn aborted_transactions_give_nothing_and_those_around_them_all() {
    let batches = vec![
        batch(0, 7, &[0, 1]),
        marker(2, 7, ControlBatchRecord::Commit),
        batch(3, 7, &[0]),
        batch(4, 8, &[0]),
        batch(5, -1, &[0]),
        batch(6, 7, &[0]),
        marker(7, 7, ControlBatchRecord::Abort),
        marker(8, 8, ControlBatchRecord::Commit),
        batch(9, 7, &[0]),
        marker(10, 7, ControlBatchRecord::Commit),
    ];
    assert_eq!(seen(batches, &[(7, 3)], 1), (vec![1, 4, 5, 9], 11));
}

#[test]
fn markers_and_what_compaction_has_removed_are_passed() {
    let only_marker = vec![marker(5, 7, ControlBatchRecord::Commit)];
    assert_eq!(seen(only_marker, &[], 5), (vec![], 6));
    let compacted = RecordBatch {
        last_offset_delta: 9,
        ..batch(10, -1, &[2, 4])
    };
    assert_eq!(seen(vec![compacted], &[], 6), (vec![12, 14], 20));
}
