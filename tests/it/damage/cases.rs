//! The kinds of damage, each made in a node's directory, with what is said of it.

use std::fs;
use std::path::Path;

use journey_storage::{DataDirectory, DataDirectoryOptions, Put, Scan, Tree};

use super::Left;

/// Group of partition 0.
const GROUP: u32 = 1;
/// The first file of the log.
const SEGMENT: &str = "log/wal/0000000000000000.wal";

pub(super) fn open(directory: &Path) -> DataDirectory {
    let opened = DataDirectory::open(DataDirectoryOptions {
        path: directory.to_owned(),
        log_cache_bytes: 8 * 1_024 * 1_024,
        state_cache_bytes: 8 * 1_024 * 1_024,
    });
    opened.unwrap()
}

/// Changes rows of the log's tree, durably.
fn in_log(directory: &Path, change: impl FnOnce(&dyn Tree)) {
    let data = open(directory);
    change(data.log().tree("raft").unwrap().as_ref());
    data.log().flush_durable().unwrap();
}

/// Changes rows of one of the state's trees, durably.
fn in_state(directory: &Path, tree: &str, change: impl FnOnce(&dyn Tree)) {
    let data = open(directory);
    change(data.state().tree(tree).unwrap().as_ref());
    data.state().flush_durable().unwrap();
}

fn log_key(kind: u8, rest: &[u8]) -> Vec<u8> {
    [&GROUP.to_be_bytes()[..], &[kind], rest].concat()
}

fn entry_key(index: u64) -> Vec<u8> {
    log_key(1, &index.to_be_bytes())
}

fn last_index(tree: &dyn Tree) -> u64 {
    let last = Scan::prefix(tree, &log_key(1, &[])).last();
    let (key, _) = last.unwrap().unwrap();
    u64::from_be_bytes(*key[5..].first_chunk().unwrap())
}

/// Changes an entry as it is below its seal, or the last one.
fn change_entry(directory: &Path, index: Option<u64>, change: impl FnOnce(&mut Vec<u8>)) {
    let data = open(directory);
    let tree = data.log().tree("raft").unwrap();
    let index = index.unwrap_or_else(|| last_index(tree.as_ref()));
    let (key, row_key) = (data.keys().log_entry(GROUP, index), entry_key(index));
    let (key, row) = (key.unwrap(), tree.get(&row_key).unwrap().unwrap());
    let mut entry = key.decrypt(&row_key, row).unwrap();
    change(&mut entry);
    let row = key.encrypt(&row_key, &entry);
    tree.put_ordered(&[Put::set(row_key, row)]).unwrap();
    data.log().flush_durable().unwrap();
}

/// A kind of damage, and what the refusal must say beside the directory.
pub(super) type Case = (&'static str, Left, fn(&Path), &'static [&'static str]);

pub(super) const REFUSED: &[Case] = &[
    (
        "log-lost",
        Left::Stopped,
        |directory| fs::remove_dir_all(directory.join("log")).unwrap(),
        &[
            "is not a data directory",
            "log/wal/synced is missing",
            "restore this one",
        ],
    ),
    (
        "customers-lost",
        Left::Stopped,
        |directory| fs::remove_dir_all(directory.join("customers")).unwrap(),
        &["customers/synced is missing", "restore this one"],
    ),
    (
        "log-ends-before-the-state",
        Left::Stopped,
        |directory| {
            in_log(directory, |tree| {
                let last = last_index(tree);
                tree.put_ordered(&[Put::remove(entry_key(last))]).unwrap();
            });
        },
        &["/log", "group 1 (partition 0)", "reaches index", "ends at"],
    ),
    (
        "state-older-than-a-purge",
        Left::Stopped,
        |directory| {
            in_log(directory, |tree| {
                let last = last_index(tree);
                // format, checksum, protobuf of (term 1, leader 1, index)
                let body = [8, 1, 16, 1, 24, u8::try_from(last).unwrap()];
                let mut mark = vec![1];
                mark.extend(crc32c::crc32c(&body).to_be_bytes());
                mark.extend(body);
                tree.put_ordered(&[Put::set(log_key(3, &[]), mark)])
                    .unwrap();
            });
            let data = open(directory);
            let tree = data.state().tree("p0").unwrap();
            tree.put_ordered(&[Put::remove(b"mfloor\0".to_vec())])
                .unwrap();
            data.state().flush_durable().unwrap();
        },
        &[
            "/log",
            "group 1 (partition 0)",
            "reaches index 0",
            "starts after index",
        ],
    ),
    (
        "vote-lost",
        Left::Killed,
        |directory| {
            in_log(directory, |tree| {
                tree.put_ordered(&[Put::remove(log_key(2, &[]))]).unwrap()
            })
        },
        &["/log", "vote of group 1 (partition 0)", "term 0", "of term"],
    ),
    (
        "hole",
        Left::Killed,
        |directory| {
            in_log(directory, |tree| {
                tree.put_ordered(&[Put::remove(entry_key(3))]).unwrap()
            })
        },
        &[
            "/log",
            "group 1 (partition 0)",
            "damaged at index 3",
            "entry 4 follows",
        ],
    ),
    (
        "checksum",
        Left::Killed,
        |directory| change_entry(directory, Some(3), |entry| *entry.last_mut().unwrap() ^= 1),
        &[
            "/log",
            "group 1 (partition 0)",
            "damaged at index 3",
            "checksum",
        ],
    ),
    (
        "newer-entry",
        Left::Killed,
        |directory| change_entry(directory, Some(3), |entry| entry[0] = 7),
        &[
            "/log",
            "group 1 (partition 0)",
            "entry 3 in format 7",
            "reads format 1",
            "start the release",
        ],
    ),
    (
        "newer-fact",
        Left::Killed,
        |directory| {
            change_entry(directory, None, |entry| {
                // The payload is the last field; its first byte is the version of the partition's
                // own format.
                let at = 5 + entry[5..].iter().position(|byte| *byte == 0x2a).unwrap();
                let length = 1 + usize::from(entry[at + 1] >= 0x80);
                entry[at + 1 + length] = 9;
                let checksum = crc32c::crc32c(&entry[5..]).to_be_bytes();
                entry[1..5].copy_from_slice(&checksum);
            });
        },
        &["partition 0", "cannot be decoded", "version 9", "reads 1"],
    ),
    (
        "newer-folder",
        Left::Stopped,
        |directory| fs::write(directory.join("FORMAT"), "journeyd data format 7\n").unwrap(),
        &["data format 7", "reads up to 5", "start the release"],
    ),
    (
        "newer-row",
        Left::Stopped,
        |directory| {
            let data = open(directory);
            let tree = data.state().tree("p0").unwrap();
            let mut row = tree.get(b"mfloor\0").unwrap().unwrap();
            row[0] = 7;
            tree.put_ordered(&[Put::set(b"mfloor\0".to_vec(), row)])
                .unwrap();
            data.state().flush_durable().unwrap();
        },
        &[
            "/customers",
            "partition 0",
            "format 7",
            "reads format 1",
            "start the release",
        ],
    ),
    (
        "not-ours",
        Left::Stopped,
        |directory| fs::remove_file(directory.join("FORMAT")).unwrap(),
        &["is not a data directory", "no FORMAT file"],
    ),
    (
        "file-of-the-log-lost",
        Left::Killed,
        |directory| fs::remove_file(directory.join(SEGMENT)).unwrap(),
        &[SEGMENT, "is missing", "restore"],
    ),
    (
        "file-of-the-log-damaged",
        Left::Killed,
        |directory| {
            let mut bytes = fs::read(directory.join(SEGMENT)).unwrap();
            bytes[500] ^= 1;
            fs::write(directory.join(SEGMENT), bytes).unwrap();
        },
        &[SEGMENT, "is damaged at byte", "restore"],
    ),
    (
        "side-files-in-state",
        Left::Stopped,
        |directory| fs::write(directory.join("state/blobs/1"), b"x").unwrap(),
        &["/state/blobs", "1 side files", "never synced"],
    ),
    (
        "node-identity-damaged",
        Left::Stopped,
        |directory| {
            in_state(directory, "node", |tree| {
                let mut row = tree.get(&[1]).unwrap().unwrap();
                *row.last_mut().unwrap() ^= 1;
                tree.put_ordered(&[Put::set([1], row)]).unwrap();
            });
        },
        &["tree node", "checksum"],
    ),
    (
        "node-identity-lost",
        Left::Stopped,
        |directory| {
            in_state(directory, "node", |tree| {
                tree.put_ordered(&[Put::remove([1])]).unwrap();
            });
        },
        &["is not a member of it"],
    ),
    (
        "index-of-sled",
        Left::Stopped,
        |directory| damage_index(&directory.join("state")),
        &["/state/snap.", "cannot be read", "move the file away"],
    ),
];

fn damage_index(database: &Path) {
    let entries = fs::read_dir(database).unwrap().map(|entry| entry.unwrap());
    let index = entries
        .map(|entry| entry.path())
        .find(|path| path.to_string_lossy().contains("snap."));
    fs::write(index.unwrap(), b"not an index of sled").unwrap();
}

/// Damage that a crash may leave, and the line that tells of its mending.
pub(super) const MENDED: &[Case] = &[
    (
        "torn-tail",
        Left::Killed,
        |directory| {
            in_log(directory, |tree| {
                let next = last_index(tree) + 1;
                let chunk = [entry_key(next), vec![0, 0]].concat();
                tree.put_ordered(&[Put::set(chunk, vec![7; 500])]).unwrap();
            });
        },
        &[
            " INFO ",
            "dropped a torn tail",
            "group 1 (partition 0)",
            "/log",
        ],
    ),
    (
        "half-written-index-of-sled",
        Left::Killed,
        |directory| {
            let path = directory.join("state/snap.00000000FFFFFFFF.generating");
            fs::write(path, b"half an ind").unwrap();
        },
        &[
            " INFO ",
            "half-written index",
            "/state/snap.00000000FFFFFFFF.generating",
        ],
    ),
];
