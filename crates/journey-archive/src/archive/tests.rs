//! What an archive holds after crashes, snapshots, expiry and damage.

use std::ops::RangeInclusive;
use std::sync::Arc;

use journey_codec::{Record, Turn};
use journey_customer::kernel::Fact;
use journey_customer::profile::{HistoryFact, IngestMode};
use journey_storage::EncryptionKey;
use journey_types::{
    BatchNumber, ClusterKey, CustomerEvent, CustomerId, CustomerKey, EventId, EventName, Sequence,
    SessionId, SourceName, TimeSpan, Timestamp, Value, WorkspaceId,
};
use tempfile::{TempDir, tempdir};

use super::*;

/// Entries are a minute apart, so a segment has at most about 360.
const MONTH: Retention = Retention {
    age_max: TimeSpan::from_days(30),
    size_bytes_max: 1 << 30,
};

pub(super) const CLUSTER_KEY: ClusterKey = ClusterKey::new([1; 16]);

fn keys(node: u8) -> ArchiveKeys {
    ArchiveKeys {
        node: Arc::new(EncryptionKey::new([node; 32])),
        cluster: CLUSTER_KEY,
    }
}

pub(super) fn position(index: u64) -> JournalPosition {
    JournalPosition {
        lsn: Lsn::new(index),
        stamp: Timestamp::from_unix_ms(index.cast_signed() * 60_000),
    }
}

fn open_with(directory: &TempDir, checkpoint: u64, retention: Retention) -> Archive {
    let key = keys(7);
    Archive::open(
        ArchiveKind::Events,
        directory.path().to_owned(),
        key,
        retention,
        position(checkpoint),
    )
    .unwrap()
}

pub(super) fn open(directory: &TempDir, checkpoint: u64) -> Archive {
    open_with(directory, checkpoint, MONTH)
}

/// Applies entries with one event each, whose sequence is the index.
fn apply(archive: &Archive, indexes: RangeInclusive<u64>) {
    for index in indexes {
        let customer = CustomerKey {
            workspace: WorkspaceId::default_workspace(),
            customer: CustomerId::new("ann@example.org").unwrap(),
        };
        let event = CustomerEvent {
            customer: customer.clone(),
            source: SourceName::new("shop").unwrap(),
            id: EventId::new(index.to_string()).unwrap(),
            name: EventName::new("purchase").unwrap(),
            occurred_at: position(index).stamp,
            channel: None,
            device: None,
            properties: [("note".to_owned(), Value::text("tent ".repeat(200)))].into(),
        };
        let accepted = HistoryFact::EventAccepted {
            fingerprint: None,
            event: Arc::new(event),
            raised_by: None,
            mode: IngestMode::Live,
            feeds: Vec::new(),
            is_summarized: false,
        };
        let events = vec![Fact {
            sequence: Sequence::new(index),
            stamp: position(index).stamp,
            body: accepted.into(),
        }];
        let batch = Batch {
            session: SessionId::new(1),
            number: BatchNumber::new(index),
            records: vec![Record::Turn(Turn { customer, events })],
        };
        archive.take(position(index), Some(&batch)).unwrap();
    }
}

pub(super) fn pages(archive: &Archive, mut after: Lsn, through: Lsn) -> impl Iterator<Item = Page> {
    std::iter::from_fn(move || {
        let page = archive
            .read(after, through, Timestamp::EPOCH)
            .unwrap()
            .page?;
        after = page.to.lsn;
        Some(page)
    })
}

fn indexes(pages: impl IntoIterator<Item = Page>) -> Vec<u64> {
    let events = pages.into_iter().flat_map(|page| page.events().unwrap());
    events.map(|event| event.sequence.get()).collect()
}

fn all(archive: &Archive) -> Vec<u64> {
    indexes(pages(archive, Lsn::default(), archive.end()))
}

pub(super) fn files(directory: &TempDir) -> Vec<PathBuf> {
    let segments = segments_in(directory.path()).unwrap();
    let mut files: Vec<_> = segments.into_iter().map(|it| it.path).collect();
    files.sort();
    files
}

#[test]
fn any_stretch_is_read_in_both_directions() {
    let directory = tempdir().unwrap();
    let archive = open(&directory, 0);
    apply(&archive, 1..=1_000);
    assert!(files(&directory).len() > 1);
    for (after, through) in [(0, 1_000), (17, 18), (333, 777), (5, 5), (9, 2)] {
        let read = indexes(pages(&archive, Lsn::new(after), Lsn::new(through)));
        assert_eq!(read, Vec::from_iter(after + 1..=through));
    }
    let back = |through| archive.read_back(through).unwrap();
    let pages = std::iter::successors(back(Lsn::new(901)), |page| back(page.from.lsn));
    assert_eq!(
        indexes(Vec::from_iter(pages).into_iter().rev()),
        Vec::from_iter(1..=901)
    );
    let late = archive.read(Lsn::default(), archive.end(), position(700).stamp);
    assert!(indexes(late.unwrap().page).contains(&700));
}

#[test]
fn whatever_a_crash_leaves_of_the_tail_replay_makes_it_whole() {
    let directory = tempdir().unwrap();
    let archive = open(&directory, 0);
    apply(&archive, 1..=3);
    archive.sync().unwrap();
    let file = files(&directory).remove(0);
    let synced = fs::read(&file).unwrap().len();
    for index in 4..=5 {
        apply(&archive, index..=index);
        all(&archive);
    }
    let written = fs::read(&file).unwrap();
    for size_bytes in synced..=written.len() {
        for n_zeros in [0, written.len() - size_bytes] {
            fs::write(&file, [&written[..size_bytes], &vec![0; n_zeros]].concat()).unwrap();
            let archive = open(&directory, 2);
            apply(&archive, 3..=6);
            assert_eq!(all(&archive), [1, 2, 3, 4, 5, 6]);
            assert_eq!(archive.complete_since(), None);
        }
    }
}

#[test]
fn torn_segment_before_a_whole_one_leaves_no_gap() {
    let directory = tempdir().unwrap();
    apply(&open(&directory, 0), 1..=1_000);
    fs::write(&files(&directory)[0], b"journ").unwrap();
    let archive = open(&directory, 0);
    apply(&archive, 1..=1_000);
    assert_eq!(all(&archive), Vec::from_iter(1..=1_000));
}

#[test]
fn gap_of_a_snapshot_is_filled_once_also_over_a_restart() {
    let (theirs, ours) = (tempdir().unwrap(), tempdir().unwrap());
    let (peer, archive) = (open(&theirs, 0), open(&ours, 0));
    apply(&peer, 1..=900);
    apply(&archive, 1..=25);
    archive.skip_to(position(800)).unwrap();
    apply(&archive, 801..=900);
    assert!(archive.is_fetching());
    assert!(archive.complete_since() > Some(position(800).stamp));
    assert_eq!(archive.read_back(Lsn::new(800)).unwrap(), None);
    let of_peer = || pages(&peer, Lsn::default(), peer.end());
    of_peer()
        .take(2)
        .for_each(|page| archive.insert(page).unwrap());
    archive.sync().unwrap();

    let archive = open(&ours, 900);
    assert!(archive.is_fetching());
    of_peer().for_each(|page| archive.insert(page).unwrap());
    assert_eq!(all(&archive), Vec::from_iter(1..=900));
    assert_eq!(
        (archive.is_fetching(), archive.complete_since()),
        (false, None)
    );
}

#[test]
fn oldest_expire_by_age_and_by_bytes_and_are_not_wanted_back() {
    let small = Retention {
        size_bytes_max: 8_000,
        ..MONTH
    };
    let late = position(600).stamp.plus(MONTH.age_max);
    for (retention, now) in [(MONTH, late), (small, position(1_000).stamp)] {
        let directory = tempdir().unwrap();
        let archive = open_with(&directory, 0, retention);
        apply(&archive, 1..=1_000);
        assert!(archive.expire(now).unwrap() <= retention.size_bytes_max);
        let left = all(&archive);
        assert!(left[0] > 1 && (now != late || left[0] <= 600));
        assert_eq!(left, Vec::from_iter(left[0]..=1_000));
        let since = archive.complete_since().unwrap();
        assert!(position(left[0] - 1).stamp < since && since <= position(left[0]).stamp);
        assert_eq!(archive.wanted(), []);
        assert_eq!(archive.expire(Timestamp::MAX).unwrap(), 0);
        assert!(files(&directory).is_empty());
    }
}

#[test]
fn interleaved_readers_each_get_all_their_events() {
    let directory = tempdir().unwrap();
    let archive = open(&directory, 0);
    apply(&archive, 1..=1_000);
    let starts = [0, 200, 0, 500];
    let mut readers = starts.map(|after| pages(&archive, Lsn::new(after), archive.end()));
    let mut read = starts.map(|_| Vec::new());
    for _ in 0..20 {
        for (reader, read) in readers.iter_mut().zip(&mut read) {
            read.extend(indexes(reader.next()));
        }
    }
    assert_eq!(read, starts.map(|after| Vec::from_iter(after + 1..=1_000)));
}

#[test]
fn a_sequential_reader_does_not_scan_earlier_blocks_again() {
    use std::os::unix::fs::FileExt as _;

    let directory = tempdir().unwrap();
    let archive = open(&directory, 0);
    apply(&archive, 1..=300);
    let mut pages = pages(&archive, Lsn::default(), archive.end());
    let first = pages.next().unwrap();
    assert!(first.to.lsn < archive.end());

    let path = files(&directory).remove(0);
    let empty = directory.path().join("empty");
    let empty = Segment::create_at(empty, position(0), Timestamp::EPOCH, &keys(7));
    let first_head = empty.unwrap().size_bytes;
    let file = File::options().write(true).open(path).unwrap();
    file.write_all_at(&[0xff; 4], first_head).unwrap();

    let all_pages = std::iter::once(first).chain(pages);
    assert_eq!(indexes(all_pages), Vec::from_iter(1..=300));
    let again = archive.read(Lsn::default(), archive.end(), Timestamp::EPOCH);
    assert!(matches!(again, Err(ArchiveError::Damaged { .. })));
}

#[test]
fn damage_to_a_closed_segment_is_named_and_so_is_another_key() {
    let directory = tempdir().unwrap();
    let archive = open(&directory, 0);
    apply(&archive, 1..=2);
    archive.sync().unwrap();
    archive.expire(position(1_000).stamp).unwrap();
    archive.sync().unwrap();
    let file = files(&directory).remove(0);
    let is_refused = |archive: Archive| {
        let read = archive.read(Lsn::default(), archive.end(), Timestamp::EPOCH);
        matches!(read, Err(ArchiveError::Damaged { path }) if path == file)
    };
    assert!(!is_refused(open(&directory, 2)));
    let key = keys(8);
    assert!(is_refused(Archive { key, ..archive }));
    let whole = fs::read(&file).unwrap();
    for at in 0..whole.len() {
        let mut flipped = whole.clone();
        flipped[at] ^= 1;
        for damaged in [&flipped, &whole[..at]] {
            fs::write(&file, damaged).unwrap();
            assert!(is_refused(open(&directory, 2)), "byte {at}");
        }
    }
}

/// The ranges that a follower gets after an entry: their last indexes, and whether they are gaps.
fn followed(archive: &Archive, mut after: Lsn) -> Vec<(u64, bool)> {
    let ranges = std::iter::from_fn(|| {
        let (end, is_gap) = match archive.read_next(after, archive.end()).unwrap()? {
            NextRange::Page(page) => (page.to.lsn, false),
            NextRange::Gap(end) => (end.lsn, true),
        };
        after = end;
        Some((end.get(), is_gap))
    });
    ranges.collect()
}

#[test]
fn a_follower_meets_every_gap_and_reads_recent_entries_from_memory() {
    let directory = tempdir().unwrap();
    let archive = open(&directory, 5);
    apply(&archive, 6..=10);
    archive.skip_to(position(20)).unwrap();
    apply(&archive, 21..=25);
    let ranges = [(5, true), (10, false), (20, true), (25, false)];
    assert_eq!(followed(&archive, Lsn::default()), ranges);
    assert_eq!(followed(&archive, Lsn::new(22)), [(25, false)]);
    assert_eq!(files(&directory).len(), 1, "following writes nothing");

    assert_eq!(archive.start(), Lsn::new(5));
    for (since, before) in [(3, 0), (8, 7), (15, 10), (23, 22), (99, 25)] {
        let found = archive.index_before(position(since).stamp).unwrap();
        assert_eq!(found, Lsn::new(before), "since {since}");
    }
    archive.expire(position(100_000).stamp).unwrap();
    assert_eq!(followed(&archive, Lsn::new(8)), [(25, true)]);
    assert_eq!(followed(&archive, Lsn::new(25)), []);
}
