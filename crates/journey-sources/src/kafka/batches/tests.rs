//! Batches of transactions and compacted topics, written byte by byte from Kafka's message format.

use kafka_protocol::messages::fetch_response::{AbortedTransaction, PartitionData};

use super::{Message, committed};
use crate::error::SourceError;

const ZSTD: i16 = 4;
const LOG_APPEND_TIME: i16 = 0x08;
const TRANSACTIONAL: i16 = 0x10;
const CONTROL: i16 = 0x30;

struct Batch {
    base_offset: i64,
    last_offset_delta: i32,
    attributes: i16,
    producer_id: i64,
    n_records: i32,
    records: Vec<u8>,
}

/// Each record has no key, the value `v` and a header `h` whose value is null.
fn batch(base_offset: i64, producer_id: i64, deltas: &[u8]) -> Batch {
    let record = |delta: &u8| [20, 0, 0, delta * 2, 1, 2, b'v', 2, 2, b'h', 1];
    Batch {
        base_offset,
        last_offset_delta: deltas.last().copied().unwrap_or(0).into(),
        attributes: if producer_id > 0 { TRANSACTIONAL } else { 0 },
        producer_id,
        n_records: deltas.len().try_into().unwrap(),
        records: deltas.iter().flat_map(record).collect(),
    }
}

/// The key of a marker's record holds its version and its type.
fn marker(offset: i64, producer_id: i64, commits: bool) -> Batch {
    let (key, value) = ([8, 0, 0, 0, u8::from(commits)], [12, 0, 0, 0, 0, 0, 0]);
    Batch {
        attributes: CONTROL,
        records: [&[32, 0, 0, 0][..], &key, &value, &[0]].concat(),
        ..batch(offset, producer_id, &[0])
    }
}

fn encode(batches: &[Batch]) -> Vec<u8> {
    let mut bytes = Vec::new();
    for batch in batches {
        let checked = [
            &batch.attributes.to_be_bytes()[..],
            &batch.last_offset_delta.to_be_bytes(),
            &1_000_i64.to_be_bytes(),
            &2_000_i64.to_be_bytes(),
            &batch.producer_id.to_be_bytes(),
            &[0; 6],
            &batch.n_records.to_be_bytes(),
            &batch.records,
        ]
        .concat();
        bytes.extend(batch.base_offset.to_be_bytes());
        bytes.extend(u32::try_from(checked.len() + 9).unwrap().to_be_bytes());
        bytes.extend([0, 0, 0, 0, 2]);
        bytes.extend(crc32c::crc32c(&checked).to_be_bytes());
        bytes.extend(checked);
    }
    bytes
}

fn decode(bytes: Vec<u8>, mut budget_bytes: usize) -> Result<(Vec<Message>, u64), SourceError> {
    let fetched = PartitionData::default().with_records(Some(bytes.into()));
    committed(fetched, 0, &mut budget_bytes)
}

fn seen(batches: &[Batch], aborted: &[(i64, i64)], from: u64) -> (Vec<u64>, u64) {
    let transaction = |(producer, first): &(i64, i64)| {
        AbortedTransaction::default()
            .with_producer_id((*producer).into())
            .with_first_offset(*first)
    };
    let fetched = PartitionData::default()
        .with_aborted_transactions(Some(aborted.iter().map(transaction).collect()))
        .with_records(Some(encode(batches).into()));
    let (messages, next) = committed(fetched, from, &mut 1_000).unwrap();
    assert!(messages.iter().all(|it| it.value == Ok(Some("v".into()))));
    (messages.iter().map(|it| it.offset).collect(), next)
}

#[test]
fn only_aborted_transactions_are_skipped() {
    let batches = [
        batch(0, 7, &[0, 1]),
        marker(2, 7, true),
        batch(3, 7, &[0]),
        batch(4, 8, &[0]),
        batch(5, -1, &[0]),
        batch(6, 7, &[0]),
        marker(7, 7, false),
        marker(8, 8, true),
        batch(9, 7, &[0]),
        marker(10, 7, true),
    ];
    assert_eq!(seen(&batches, &[(7, 3)], 1), (vec![1, 4, 5, 9], 11));
}

#[test]
fn markers_and_compacted_records_use_up_offsets() {
    assert_eq!(seen(&[marker(5, 7, true)], &[], 5), (vec![], 6));
    let empty_marker = Batch {
        attributes: CONTROL,
        ..batch(7, 9, &[])
    };
    let compacted = Batch {
        last_offset_delta: 9,
        ..batch(10, -1, &[2, 4])
    };
    let batches = [empty_marker, batch(8, -1, &[]), compacted];
    assert_eq!(seen(&batches, &[], 6), (vec![12, 14], 20));
}

#[test]
fn decoding_stops_at_a_truncated_batch_or_at_the_budget_and_fails_on_corruption() {
    let appended = Batch {
        attributes: LOG_APPEND_TIME,
        ..batch(1, -1, &[0])
    };
    let mut bytes = encode(&[batch(0, -1, &[0]), appended]);
    let (messages, _) = decode(bytes.clone(), 1_000).unwrap();
    assert_eq!((messages[0].at_ms, messages[1].at_ms), (1_000, 2_000));
    assert_eq!(decode(bytes.clone(), 1).unwrap().1, 1);
    for end in 0..bytes.len() {
        let (_, next) = decode(bytes[..end].to_vec(), 1_000).unwrap();
        assert_eq!(next, u64::from(end >= bytes.len() / 2));
    }
    *bytes.last_mut().unwrap() ^= 1;
    let error = decode(bytes, 1_000).unwrap_err().to_string();
    assert!(error.contains("offset 1 of partition 0"), "{error}");
}

#[test]
fn an_undecodable_batch_does_not_block_the_next_one() {
    let not_zstd = Batch {
        attributes: ZSTD,
        ..batch(0, -1, &[0, 1])
    };
    let miscounted = Batch {
        n_records: i32::MAX,
        ..batch(2, -1, &[0])
    };
    let bytes = encode(&[not_zstd, miscounted, batch(3, -1, &[0])]);
    let (messages, next) = decode(bytes, 1_000).unwrap();
    let results = messages.iter().map(|it| (it.offset, it.value.is_ok()));
    let expected = vec![(0, false), (2, false), (3, true)];
    assert_eq!((results.collect::<Vec<_>>(), next), (expected, 4));
}
