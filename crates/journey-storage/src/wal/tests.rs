//! The write-ahead log against the contract, a crash at every byte, damage, and its bound on disk.

use std::fs;
use std::ops::Bound::Unbounded;
use std::path::Path;

use super::*;
use crate::conformance::{self, Fixture, VALUE_SIZE_BYTES_MAX, crash};
use crate::limits::WAL_SPARE_SEGMENTS;
use crate::witness::Witness;

/// Small, so that every test has several.
const SEGMENT_SIZE_BYTES: u64 = 64 * 1024;

fn options(path: &Path, segment_size_bytes: u64) -> WalOptions {
    WalOptions {
        path: path.to_owned(),
        segment_size_bytes,
        value_size_bytes_max: VALUE_SIZE_BYTES_MAX,
    }
}

fn open(path: &Path) -> Result<WalEngine, StorageError> {
    WalEngine::open(options(path, SEGMENT_SIZE_BYTES))
}

/// Without the thread that cleans.
fn open_store(path: &Path) -> Result<Store, StorageError> {
    open::open(options(path, SEGMENT_SIZE_BYTES))
}

fn clean_all(store: &Store) {
    while let Some(oldest) = store.segment_to_clean() {
        cleaner::clean(store, oldest).unwrap();
    }
}

fn put(store: &Store, tree: &str, put: Put) {
    store.put(&store.open_tree(tree).unwrap(), &[put]).unwrap();
}

fn rows(store: &Store, tree: &str) -> Vec<Row> {
    let tree = store.open_tree(tree).unwrap();
    store.range(&tree, (Unbounded, Unbounded), 9_999).unwrap()
}

fn entry(number: u32) -> Put {
    Put::set(number.to_be_bytes(), vec![number.to_be_bytes()[3]; 1_000])
}

/// A synced log of four segments, and their files.
fn filled() -> (tempfile::TempDir, Vec<PathBuf>) {
    let directory = tempfile::tempdir().unwrap();
    let store = open_store(directory.path()).unwrap();
    (0..230).for_each(|number| put(&store, "raft", entry(number)));
    store.flush().unwrap();
    let files = files(directory.path());
    assert_eq!(files.len(), 4);
    (directory, files)
}

fn files(directory: &Path) -> Vec<PathBuf> {
    let starts = segment::list(directory).unwrap().into_iter();
    starts
        .map(|start| segment::path(directory, start))
        .collect()
}

struct WalFixture(tempfile::TempDir);

impl Fixture for WalFixture {
    fn open(&self) -> Result<Arc<dyn Engine>, StorageError> {
        Ok(Arc::new(WalEngine::open(options(self.0.path(), 1 << 20))?))
    }
}

#[test]
fn it_holds_the_contract() {
    conformance::holds_the_contract(|| WalFixture(tempfile::tempdir().unwrap()));
}

#[test]
fn it_agrees_with_a_map_while_it_is_cleaned() {
    let directory = tempfile::tempdir().unwrap();
    let engine = WalEngine::open(options(directory.path(), 4_096)).unwrap();
    conformance::model::agrees_with_a_map(&engine, 128);
}

#[test]
fn its_thread_gives_room_back_while_rows_are_written_and_read() {
    let directory = tempfile::tempdir().unwrap();
    let engine = open(directory.path()).unwrap();
    let mut round = 0;
    while round < 60 || segment::path(directory.path(), 0).exists() {
        round += 1;
        crash::write_round(&engine, round).unwrap();
        crash::check_survivor(&engine, round).unwrap();
    }
    drop(engine);
    crash::check_survivor(&open(directory.path()).unwrap(), round).unwrap();
}

#[test]
fn write_that_is_cut_off_at_any_byte_is_dropped_with_all_behind_it() {
    let directory = tempfile::tempdir().unwrap();
    let store = open_store(directory.path()).unwrap();
    put(&store, "t", Put::set("a", "synced"));
    store.flush().unwrap();
    let end_of = |store: &Store| usize::try_from(store.size_bytes()).unwrap();
    let synced = end_of(&store);
    put(&store, "t", Put::set("b", "torn"));
    let torn = end_of(&store);
    put(&store, "t", Put::set("c", "behind"));
    let (file, end) = (segment::path(directory.path(), 0), end_of(&store));
    drop(store);
    let whole = fs::read(&file).unwrap();
    let expected = [("a", "synced"), ("d", "next")].map(|(key, value)| (key.into(), value.into()));
    for at in synced..torn {
        let mut flipped = whole[..end].to_vec();
        flipped[at] ^= 0x10;
        for left in [&whole[..at], &flipped] {
            fs::write(&file, left).unwrap();
            // As long as the torn one: the frame behind that would fit its place again.
            put(
                &open_store(directory.path()).unwrap(),
                "t",
                Put::set("d", "next"),
            );
            assert_eq!(rows(&open_store(directory.path()).unwrap(), "t"), expected);
        }
    }
}

#[test]
fn damage_to_what_was_synced_is_refused_and_left_as_it_is() {
    let damages: [fn(&mut Vec<u8>); 4] = [
        |bytes| bytes[3_000] ^= 1,
        |bytes| bytes[4_096..8_192].fill(0),
        |bytes| bytes.truncate(5_000),
        Vec::clear,
    ];
    let (directory, files) = filled();
    for file in files {
        let whole = fs::read(&file).unwrap();
        for damage in damages {
            let mut bytes = whole.clone();
            damage(&mut bytes);
            fs::write(&file, &bytes).unwrap();
            let error = open(directory.path()).unwrap_err();
            let is_named =
                matches!(&error, StorageError::DamagedFile { path, .. } if *path == file);
            assert!(is_named, "{error}");
            assert_eq!(fs::read(&file).unwrap(), bytes);
        }
        fs::write(&file, whole).unwrap();
    }
    assert_eq!(
        rows(&open_store(directory.path()).unwrap(), "raft").len(),
        230
    );
}

#[test]
fn missing_file_is_named_also_after_earlier_ones_were_cleaned() {
    for n_purged in [0, 70] {
        let (directory, _) = filled();
        let store = open_store(directory.path()).unwrap();
        (0..n_purged).for_each(|number| put(&store, "raft", Put::remove(entry(number).key)));
        clean_all(&store);
        drop(store);
        let files = files(directory.path());
        assert_eq!(files.len(), if n_purged > 0 { 3 } else { 4 });
        for file in &files {
            let whole = fs::read(file).unwrap();
            fs::remove_file(file).unwrap();
            let error = open(directory.path()).unwrap_err();
            let is_named = matches!(&error, StorageError::MissingFile { path } if path == file);
            assert!(is_named, "{error}");
            fs::write(file, whole).unwrap();
        }
        files.iter().for_each(|file| fs::remove_file(file).unwrap());
        let error = open(directory.path()).unwrap_err();
        assert!(matches!(error, StorageError::MissingFile { .. }), "{error}");
    }
}

#[test]
fn cleaning_keeps_rows_that_stay_and_brings_back_none_that_went() {
    let directory = tempfile::tempdir().unwrap();
    let store = open_store(directory.path()).unwrap();
    put(&store, "votes", Put::set("idle", ""));
    put(&store, "gone", Put::set("a", "1"));
    store.open_tree("empty").unwrap();
    assert!(store.remove_tree("gone").unwrap());
    for number in 0..2_000 {
        put(&store, "raft", entry(number));
        // One in ten stays, which is more than is cheap to move.
        if let Some(purged) = number.checked_sub(100).filter(|it| it % 10 > 0) {
            put(&store, "raft", Put::remove(entry(purged).key));
        }
        clean_all(&store);
        let in_use = u64::from(100 + number / 10) * 1_050;
        assert!(store.size_bytes() <= 2 * in_use + WAL_SPARE_SEGMENTS * SEGMENT_SIZE_BYTES);
    }
    assert!(!segment::path(directory.path(), 0).exists());
    drop(store);
    let store = open_store(directory.path()).unwrap();
    assert_eq!(store.tree_names(), ["empty", "raft", "votes"]);
    assert_eq!(rows(&store, "votes"), [(b"idle".to_vec(), Vec::new())]);
    let left = (0..2_000).filter(|number| number % 10 == 0 || *number >= 1_900);
    let found = rows(&store, "raft").into_iter();
    assert!(
        found
            .map(|(key, value)| Put::set(key, value))
            .eq(left.map(entry))
    );
}

#[test]
fn segment_goes_only_when_what_replaces_it_is_synced_and_may_stay_over_a_crash() {
    let (directory, files) = filled();
    let oldest = fs::read(&files[0]).unwrap();
    let store = open_store(directory.path()).unwrap();
    (1..70).for_each(|number| put(&store, "raft", Put::remove(entry(number).key)));
    clean_all(&store);
    let synced = Witness::open(directory.path()).unwrap().synced_lsn();
    assert_eq!(synced, Some(store.writer.lock().end().cast_signed()));
    let expected = rows(&store, "raft");
    drop(store);
    fs::write(&files[0], oldest).unwrap();
    let store = open_store(directory.path()).unwrap();
    clean_all(&store);
    assert!(!files[0].exists() && expected.len() == 161);
    assert_eq!(rows(&store, "raft"), expected);
}

#[test]
fn after_a_failed_write_nothing_more_is_taken_and_the_reason_is_told() {
    let directory = tempfile::tempdir().unwrap();
    let store = open_store(directory.path()).unwrap();
    let tree = store.open_tree("raft").unwrap();
    store
        .put(&tree, &(0..70).map(entry).collect::<Vec<_>>())
        .unwrap();
    let next = segment::path(directory.path(), store.size_bytes());
    fs::create_dir(&next).unwrap();
    store.put(&tree, &[entry(70)]).unwrap_err();
    fs::remove_dir(&next).unwrap();
    for error in [store.put(&tree, &[entry(71)]), store.flush()] {
        let message = error.unwrap_err().to_string();
        assert!(message.contains(&*next.to_string_lossy()), "{message}");
    }
    assert_eq!(rows(&store, "raft").len(), 70);
}

#[test]
fn changes_beyond_a_frame_are_all_written() {
    let directory = tempfile::tempdir().unwrap();
    let puts: Vec<Put> = (0..2_500).map(entry).collect();
    assert_eq!(frame::portions(&puts).count(), 3);
    let tree = open(directory.path()).unwrap().tree("raft").unwrap();
    tree.put_ordered(&puts).unwrap();
    drop(tree);
    assert_eq!(
        rows(&open_store(directory.path()).unwrap(), "raft").len(),
        2_500
    );
}
