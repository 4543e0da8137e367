//! How much of an indexed segment an erasure reads, and that a wrong index hides no event.

use super::*;

const CUSTOMERS_PER_ENTRY: u64 = 100;
/// A customer without events.
const ABSENT: u64 = 1_000_000;

/// Writes one closed segment with one event for each customer from 1 on.
fn closed_segment(directory: &TempDir, n_entries: u64) -> Archive {
    let archive = open(directory, 0);
    for index in 1..=n_entries {
        let numbers = (index - 1) * CUSTOMERS_PER_ENTRY + 1..=index * CUSTOMERS_PER_ENTRY;
        let records = numbers.flat_map(|number| purchase(number).records);
        let entry = Batch {
            records: records.collect(),
            ..purchase(index)
        };
        archive.take(position(index), Some(&entry)).unwrap();
    }
    close(&archive);
    assert_eq!(files(directory).len(), 1);
    archive
}

fn close(archive: &Archive) {
    archive.sync().unwrap();
    archive.expire(position(10_000).stamp).unwrap();
    archive.sync().unwrap();
}

/// Returns the number of segments that were waiting.
fn index_all(archive: &Archive) -> usize {
    let steps = std::iter::repeat_with(|| archive.index_next_segment().unwrap());
    steps.take_while(|has_worked| *has_worked).count()
}

fn index_path(directory: &TempDir) -> PathBuf {
    directory.path().join("0000000000000.index")
}

/// Makes every erasure fail that reads more of the only segment than its header and its index.
fn destroy_blocks_and_filters(directory: &TempDir) {
    let path = files(directory).remove(0);
    let mut bytes = fs::read(&path).unwrap();
    bytes[128..].fill(0);
    fs::write(path, bytes).unwrap();
    for path in filter_files(directory) {
        fs::remove_file(path).unwrap();
    }
}

fn erase(archive: &Archive, numbers: &[u64]) -> Result<bool, ArchiveError> {
    archive.erase_events(&erasures(numbers, 0).events(), || true)
}

fn n_events(archive: &Archive) -> usize {
    let pages = pages(archive, Lsn::default(), archive.end());
    pages.map(|page| page.events().unwrap().len()).sum()
}

#[test]
fn an_erasure_needs_about_4_kib_of_a_segment_of_any_size() {
    const STRIDE_BYTES: usize = 512;
    let erased = erasures(&[ABSENT], 0).events();
    for n_entries in [10, 200] {
        let directory = tempdir().unwrap();
        assert_eq!(index_all(&closed_segment(&directory, n_entries)), 1);
        destroy_blocks_and_filters(&directory);
        let archive = open(&directory, n_entries);
        assert!(archive.erase_events(&erased, || true).unwrap());

        // The erasure fails if it reads the damaged byte of the index.
        let index = fs::read(index_path(&directory)).unwrap();
        assert!((index.len() as u64) < 5 * n_entries * CUSTOMERS_PER_ENTRY);
        let is_read = |offset: &usize| {
            let mut damaged = index.clone();
            damaged[*offset] ^= 1;
            fs::write(index_path(&directory), damaged).unwrap();
            archive.erase_events(&erased, || true).is_err()
        };
        let offsets = (0..index.len()).step_by(STRIDE_BYTES);
        let read_bytes = offsets.filter(is_read).count() * STRIDE_BYTES;
        assert!((1_024..=4_608).contains(&read_bytes), "{read_bytes} bytes");
    }
}

#[test]
fn the_index_finds_the_customers_of_every_bucket() {
    let directory = tempdir().unwrap();
    let archive = closed_segment(&directory, 30);
    index_all(&archive);
    let file = archive.open_segment(Lsn::default()).unwrap().unwrap();
    let excludes =
        |numbers: &[u64]| file.index_excludes(&Wanted::of(&erasures(numbers, 0).events()));
    let mut numbers = Vec::from_iter(ABSENT..ABSENT + 30);
    assert_eq!(excludes(&numbers), Some(true));
    for number in (1..=3_000).step_by(97) {
        numbers[0] = number;
        assert_eq!(excludes(&[number]), Some(false));
        assert_eq!(excludes(&numbers), Some(false));
    }
}

#[test]
fn an_invalid_index_hides_no_event_and_is_rebuilt() {
    let other = tempdir().unwrap();
    index_all(&closed_segment(&other, 1));
    let foreign = fs::read(index_path(&other)).unwrap();
    for case in 0..6 {
        let directory = tempdir().unwrap();
        index_all(&closed_segment(&directory, 2));
        let path = index_path(&directory);
        let own = fs::read(&path).unwrap();
        let damage = || match case {
            0 => fs::remove_file(&path).unwrap(),
            1 => fs::write(&path, &own[..own.len() - 9]).unwrap(),
            2 => fs::write(&path, vec![0; own.len()]).unwrap(),
            3 => fs::write(&path, vec![0xff; own.len()]).unwrap(),
            4 => fs::write(&path, &foreign).unwrap(),
            _ => flip_last_byte(&path),
        };
        damage();
        let archive = open(&directory, 2);
        erase(&archive, &[ABSENT]).unwrap();
        assert_eq!(index_all(&archive), 1, "case {case}");
        erase(&archive, &[ABSENT]).unwrap();
        assert!(!archive.has_unindexed_segments(), "case {case}");

        damage();
        erase(&archive, &[150]).unwrap();
        assert_eq!(n_events(&archive), 199, "case {case}");
    }
}

#[test]
fn the_index_of_a_segment_that_has_grown_since_is_ignored() {
    let directory = tempdir().unwrap();
    index_all(&closed_segment(&directory, 1));
    // As a crash undoes the renaming.
    let growing = directory.path().join("0000000000000-0.open");
    fs::rename(&files(&directory)[0], growing).unwrap();
    let archive = open(&directory, 1);
    archive.take(position(2), Some(&purchase(500))).unwrap();
    close(&archive);
    assert_eq!((files(&directory).len(), n_events(&archive)), (1, 101));
    erase(&archive, &[500]).unwrap();
    assert_eq!(n_events(&archive), 100);
}

#[test]
fn a_segment_without_filters_is_indexed_once() {
    let directory = tempdir().unwrap();
    closed_segment(&directory, 10);
    fs::remove_file(filter_files(&directory).remove(0)).unwrap();
    assert_eq!(index_all(&open(&directory, 10)), 1);

    let archive = open(&directory, 10);
    assert!(!archive.has_unindexed_segments());
    let path = files(&directory).remove(0);
    let intact = fs::read(&path).unwrap();
    destroy_blocks_and_filters(&directory);
    erase(&archive, &[ABSENT]).unwrap();
    fs::write(path, intact).unwrap();
    erase(&archive, &[1_000]).unwrap();
    assert_eq!(n_events(&archive), 999);
}

#[test]
fn a_rewrite_replaces_the_index_and_makes_the_old_one_unreadable() {
    let directory = tempdir().unwrap();
    let archive = closed_segment(&directory, 2);
    index_all(&archive);
    let old = fs::read(index_path(&directory)).unwrap();
    erase(&archive, &[7]).unwrap();
    assert_eq!(n_events(&archive), 199);
    assert!(!index_path(&directory).exists());
    assert_eq!(index_all(&archive), 1);

    let excludes = |archive: &Archive, number: u64| {
        let file = archive.open_segment(Lsn::default()).unwrap().unwrap();
        file.index_excludes(&Wanted::of(&erasures(&[number], 0).events()))
    };
    assert_eq!(excludes(&archive, 7), Some(true));
    assert_eq!(excludes(&archive, 8), Some(false));
    fs::write(index_path(&directory), old).unwrap();
    assert_eq!(excludes(&open(&directory, 2), 7), None);
}

#[test]
fn an_index_counts_toward_the_size_and_expires_with_its_segment() {
    let directory = tempdir().unwrap();
    let archive = closed_segment(&directory, 2);
    let before_bytes = archive.files_size_bytes();
    index_all(&archive);
    let size_bytes = before_bytes + fs::metadata(index_path(&directory)).unwrap().len();
    assert_eq!(archive.expire(position(2).stamp).unwrap(), size_bytes);
    assert_eq!(open(&directory, 2).files_size_bytes(), size_bytes);
    assert_eq!(archive.expire(position(1_000_000).stamp).unwrap(), 0);
    assert_eq!(fs::read_dir(directory.path()).unwrap().count(), 0);
}

#[test]
fn an_orphaned_index_is_removed() {
    let directory = tempdir().unwrap();
    index_all(&closed_segment(&directory, 2));
    // As an earlier release expires a segment.
    fs::remove_file(&files(&directory)[0]).unwrap();
    open(&directory, 2);
    assert!(!index_path(&directory).exists());
}

#[test]
fn growing_expired_and_abandoned_segments_get_no_index() {
    for case in 0..3 {
        let directory = tempdir().unwrap();
        let archive = open(&directory, 0);
        apply(&archive, 1..=10);
        erase(&archive, &[ABSENT]).unwrap();
        if case > 0 {
            close(&archive);
        }
        assert_eq!(archive.has_unindexed_segments(), case > 0);
        if case == 1 {
            archive.expire(position(1_000_000).stamp).unwrap();
        } else if case == 2 {
            archive.abandon();
        }
        index_all(&archive);
        assert!(!index_path(&directory).exists(), "case {case}");
    }
}

#[test]
fn a_damaged_segment_is_not_indexed_in_a_loop() {
    let directory = tempdir().unwrap();
    let archive = closed_segment(&directory, 2);
    destroy_blocks_and_filters(&directory);
    assert!(archive.index_next_segment().is_err());
    assert!(!archive.has_unindexed_segments());
}
