//! Which blocks an erasure reads, and that a missing or wrong filter hides no event.

mod index;

use std::ops::RangeInclusive;
use std::path::PathBuf;
use std::sync::Arc;

use bytes::Bytes;
use journey_codec::{Batch, JournalEntry, Record, SessionOpened, Turn};
use journey_customer::identity::IdentityFact;
use journey_customer::kernel::{CustomerState, Fact, FactBody};
use journey_customer::profile::{HistoryFact, IngestMode};
use journey_partition::{ArchiveSink as _, Replica, ReplicaOptions, Shredding};
use journey_storage::limits::STATE_VALUE_SIZE_BYTES_MAX;
use journey_storage::{EncryptionKeys, Engine as _, MemoryEngine};
use journey_types::{
    BatchNumber, CustomerEvent, CustomerKey, PartitionId, Sequence, SessionId, Slot, SlotMap, Value,
};
use parking_lot::Mutex;
use tempfile::{TempDir, tempdir};

use super::*;
use crate::archive::tests::{CLUSTER_KEY, files, open, pages, position};
use crate::{Archives, MovedErasures};

fn customer(number: u64) -> CustomerKey {
    let workspace = ["default", "shop"][usize::from(number.is_multiple_of(2))];
    CustomerKey {
        workspace: workspace.parse().unwrap(),
        customer: format!("c{number}").parse().unwrap(),
    }
}

fn batch(number: u64, customer: CustomerKey, bodies: Vec<FactBody>) -> Batch {
    let facts = (1..).zip(bodies).map(|(sequence, body)| Fact {
        sequence: Sequence::new(sequence),
        stamp: position(number).stamp,
        body,
    });
    let events = facts.collect();
    Batch {
        session: SessionId::new(1),
        number: BatchNumber::new(number),
        records: vec![Record::Turn(Turn { customer, events })],
    }
}

/// An entry with one event of a customer.
fn purchase(number: u64) -> Batch {
    let event = CustomerEvent {
        customer: customer(number),
        source: "shop".parse().unwrap(),
        id: number.to_string().parse().unwrap(),
        name: "purchase".parse().unwrap(),
        occurred_at: position(number).stamp,
        channel: Some("web".to_owned()),
        device: None,
        properties: [("note".to_owned(), Value::text("tent ".repeat(100)))].into(),
    };
    let accepted = HistoryFact::EventAccepted {
        fingerprint: None,
        event: Arc::new(event),
        raised_by: None,
        mode: IngestMode::Live,
        feeds: Vec::new(),
        is_summarized: false,
    };
    batch(number, customer(number), vec![accepted.into()])
}

/// Applies entries with one event each. The index is the number of the customer.
fn apply(archive: &Archive, indexes: RangeInclusive<u64>) {
    for index in indexes {
        archive
            .take(position(index), Some(&purchase(index)))
            .unwrap();
    }
    archive.sync().unwrap();
}

/// The erasures after step `after` of a partition that forgot these customers, one in each step.
fn erasures(numbers: &[u64], after: u64) -> Erasures {
    let engine = Arc::new(MemoryEngine::new(STATE_VALUE_SIZE_BYTES_MAX));
    let options = ReplicaOptions {
        partition: PartitionId::new(0),
        cluster_key: CLUSTER_KEY,
        tree: engine.tree("p0").unwrap(),
        engine,
        row_size_bytes_max: STATE_VALUE_SIZE_BYTES_MAX,
        customers_size_bytes_max: 1 << 20,
    };
    let mut replica = Replica::open(options).unwrap();
    let batches = (1..).zip(numbers).map(|(step, number)| {
        let generation = CustomerState::new(customer(*number)).generation;
        let created = FactBody::Created { generation };
        let bodies = vec![created, IdentityFact::Forgotten.into()];
        JournalEntry::Batch(batch(step, customer(*number), bodies))
    });
    let opened = JournalEntry::SessionOpened(SessionOpened { opener: 1 });
    for entry in std::iter::once(opened).chain(batches) {
        let lsn = replica.applied().next();
        replica.apply(lsn, Some(&entry), &Bytes::new()).unwrap();
    }
    let replica = Arc::new(Mutex::new(replica));
    let shredding = Shredding::begin(&replica, &Erasures::find(&replica).unwrap());
    shredding.unwrap().finish().unwrap();
    Erasures::find_after(&replica, after).unwrap()
}

fn missing(archive: &Archive) -> Vec<u64> {
    let pages = pages(archive, Lsn::default(), archive.end());
    let events = pages.flat_map(|page| page.events().unwrap());
    let left = Vec::from_iter(events.map(|event| event.index.get()));
    let all = 1..=archive.end().get();
    all.filter(|it| left.binary_search(it).is_err()).collect()
}

fn filter_files(directory: &TempDir) -> Vec<PathBuf> {
    let entries = fs::read_dir(directory.path()).unwrap();
    let paths = entries.map(|entry| entry.unwrap().path());
    let filters = paths.filter(|it| it.extension().is_some_and(|it| it == "customers"));
    let mut filters = Vec::from_iter(filters);
    filters.sort();
    filters
}

fn flip_last_byte(path: &Path) {
    let mut bytes = fs::read(path).unwrap();
    *bytes.last_mut().unwrap() ^= 1;
    fs::write(path, bytes).unwrap();
}

#[test]
fn an_erasure_reads_only_the_segment_with_the_customer() {
    for n_events in [1_000, 10_000] {
        let directory = tempdir().unwrap();
        apply(&open(&directory, 0), 1..=n_events);
        let archive = open(&directory, n_events);
        let size = |path: &PathBuf| fs::metadata(path).unwrap().len();
        let size_bytes: u64 = filter_files(&directory).iter().map(size).sum();
        assert!(size_bytes < 5 * n_events, "{size_bytes} bytes of filters");
        archive.erase(&erasures(&[900], 0), || true).unwrap();

        // Reading any segment but the first now fails, including that of the earlier erasure.
        let others = files(&directory).split_off(1);
        assert!(others.len() as u64 >= n_events / 1_000);
        others.iter().for_each(|path| flip_last_byte(path));
        let erased = erasures(&[900, 7, 8], 1);
        archive.erase(&erased, || true).unwrap();
        assert_eq!(archive.n_erasures(), 3);
        fs::remove_file(filter_files(&directory).pop().unwrap()).unwrap();
        assert!(archive.erase(&erased, || true).is_err());
        others.iter().for_each(|path| flip_last_byte(path));
        assert_eq!(missing(&archive), [7, 8, 900]);
    }
}

#[test]
fn a_missing_torn_or_foreign_filter_hides_no_event() {
    let other = tempdir().unwrap();
    apply(&open(&other, 0), 1..=200);
    let foreign = fs::read(&filter_files(&other)[0]).unwrap();
    for case in 0..5 {
        let directory = tempdir().unwrap();
        apply(&open(&directory, 0), 1..=200);
        let path = filter_files(&directory).remove(0);
        let own = fs::read(&path).unwrap();
        match case {
            0 => fs::remove_file(&path).unwrap(),
            1 => fs::write(&path, &own[..own.len() - 9]).unwrap(),
            2 => fs::write(&path, vec![0; own.len()]).unwrap(),
            3 => fs::write(&path, &foreign).unwrap(),
            _ => flip_last_byte(&path),
        }
        let archive = open(&directory, 200);
        apply(&archive, 201..=300);
        archive
            .erase(&erasures(&[1, 200, 250], 0), || true)
            .unwrap();
        assert_eq!(missing(&archive), [1, 200, 250], "case {case}");
        // The rewritten segment has new filters.
        let erased = erasures(&[1, 200, 250, 2, 150], 3);
        archive.erase(&erased, || true).unwrap();
        assert_eq!(missing(&archive), [1, 2, 150, 200, 250], "case {case}");
    }
}

#[test]
fn fetched_pages_need_all_erasures_again() {
    let (theirs, ours) = (tempdir().unwrap(), tempdir().unwrap());
    let (peer, archive) = (open(&theirs, 0), open(&ours, 0));
    apply(&peer, 1..=20);
    archive.skip_to(position(10)).unwrap();
    apply(&archive, 11..=20);
    archive.erase(&erasures(&[5], 0), || true).unwrap();
    assert_eq!(archive.n_erasures(), 1);
    pages(&peer, Lsn::default(), peer.end()).for_each(|page| archive.insert(page).unwrap());

    archive.erase(&erasures(&[5, 15], 1), || true).unwrap();
    assert_eq!(archive.n_erasures(), 0);
    archive.erase(&erasures(&[5, 15], 0), || true).unwrap();
    assert_eq!(missing(&archive), [5, 15]);
    assert_eq!(open(&ours, 20).n_erasures(), 2);
    assert_eq!(open(&ours, 0).n_erasures(), 0, "a new replica starts over");
}

#[test]
fn erasures_of_another_partition_remove_events_and_leave_the_own_mark() {
    let directory = tempdir().unwrap();
    let archive = open(&directory, 0);
    apply(&archive, 1..=20);
    archive.erase(&erasures(&[5], 0), || true).unwrap();
    let moved = erasures(&[7, 8, 9], 0).events();
    assert!(!archive.erase_events(&moved, || false).unwrap());
    assert!(archive.erase_events(&moved, || true).unwrap());
    assert_eq!(missing(&archive), [5, 7, 8, 9]);
    assert_eq!((archive.n_erasures(), archive.n_erasure_passes()), (1, 2));
}

#[test]
fn the_progress_of_moved_erasures_starts_over_after_a_fetch_and_a_reopening() {
    let (theirs, ours) = (tempdir().unwrap(), tempdir().unwrap());
    let peer = open(&theirs, 0);
    apply(&peer, 1..=10);
    let keys = EncryptionKeys::for_memory();
    let archives = Archives::new(ours.path(), &keys, Some(peer.retention));
    let (partition, owners) = (PartitionId::new(0), SlotMap::founded(2));
    let reopen = || archives.open(partition, position(10), CLUSTER_KEY).unwrap();
    let group = |it: &MovedErasures| {
        it.unfinished(partition, Slot::new(4_000), &owners)
            .remove(0)
    };
    let step = || group(&archives.moved_erasures(partition)).step;
    let advanced = || {
        let mut progress = archives.moved_erasures(partition);
        progress.advance(&group(&progress), 7);
        progress
    };
    let archive = reopen().remove(0);
    archives.set_moved_erasures(partition, advanced());
    assert_eq!(step(), 7);

    let outdated = advanced();
    pages(&peer, Lsn::default(), peer.end()).for_each(|page| archive.insert(page).unwrap());
    assert_eq!(step(), 0);
    archives.set_moved_erasures(partition, outdated);
    assert_eq!(step(), 0);

    let outdated = advanced();
    reopen();
    archives.set_moved_erasures(partition, outdated);
    assert_eq!(step(), 0);
}

#[test]
fn filters_are_removed_with_their_segments() {
    let directory = tempdir().unwrap();
    apply(&open(&directory, 0), 1..=1_000);
    // As an earlier release expires a segment.
    fs::remove_file(&files(&directory)[0]).unwrap();
    let archive = open(&directory, 1_000);
    assert_eq!(filter_files(&directory).len(), files(&directory).len());
    archive.expire(position(1_000_000).stamp).unwrap();
    assert!(filter_files(&directory).is_empty());
}
