//! The journal of a release: what its partitions' logs carried, and the state that comes of it.
//!
//! The file is gzip; in it each entry stands after its length (u32 big-endian), partition after
//! partition.

use std::collections::BTreeMap;
use std::io::{Read as _, Write as _};
use std::path::Path;

use anyhow::Context as _;
use bytes::{Buf as _, Bytes};
use flate2::Compression;
use flate2::read::GzDecoder;
use flate2::write::GzEncoder;
use journey_codec::{HashChain, JournalEntry, Record, decode_entry, state_hash};
use journey_consensus::{GroupId, LogStorage};
use journey_customer::kernel::{CustomerState, apply};
use journey_storage::{DataDirectory, DataDirectoryOptions};
use journey_types::{CustomerKey, PartitionId};

/// Bytes of a database's cache: more than its files have.
const CACHE_BYTES: u64 = 16 * 1024 * 1024;

/// Writes the journal that a data directory holds. Opens the directory, which changes its files.
pub(super) fn keep(data: &Path, n_partitions: u32, path: &Path) -> anyhow::Result<()> {
    let directory = DataDirectory::open(DataDirectoryOptions {
        path: data.to_path_buf(),
        log_cache_bytes: CACHE_BYTES,
        state_cache_bytes: CACHE_BYTES,
    })?;
    let log = LogStorage::open(directory.log(), directory.keys())?;
    let mut packed = GzEncoder::new(std::fs::File::create(path)?, Compression::best());
    for partition in 0..n_partitions {
        let group = GroupId::of_partition(PartitionId::new(partition));
        for entry in log.payloads(group)? {
            packed.write_all(&u32::try_from(entry.len())?.to_be_bytes())?;
            packed.write_all(&entry)?;
        }
    }
    packed.finish()?;
    Ok(())
}

/// Applies a kept journal from its beginning and answers the hash of all customers, without their
/// timelines: words are not state.
///
/// # Errors
/// When an entry does not read.
///
/// # Panics
/// When a fact does not follow the one before.
pub fn replay(path: &Path) -> anyhow::Result<u128> {
    let mut bytes = Vec::new();
    let packed = std::fs::File::open(path).with_context(|| path.display().to_string())?;
    GzDecoder::new(packed).read_to_end(&mut bytes)?;
    let mut bytes = Bytes::from(bytes);
    let mut customers: BTreeMap<CustomerKey, CustomerState> = BTreeMap::new();
    while bytes.has_remaining() {
        let size = usize::try_from(bytes.get_u32())?;
        let JournalEntry::Batch(batch) = decode_entry(&bytes.split_to(size))? else {
            continue;
        };
        for record in batch.records {
            let Record::Turn(turn) = record else {
                continue;
            };
            let state = customers.entry(turn.customer.clone());
            let state = state.or_insert_with(|| CustomerState::new(turn.customer));
            for fact in &turn.events {
                apply(state, fact);
            }
        }
    }
    let mut hash = HashChain::default();
    for state in customers.values() {
        hash.push(state_hash(state));
    }
    Ok(hash.finish())
}
