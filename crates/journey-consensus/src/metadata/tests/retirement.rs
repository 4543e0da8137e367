//! A publish removes unused versions from memory, rows and snapshots. Their numbers are not reused.

use std::collections::BTreeSet;
use std::sync::Arc;

use bytes::Bytes;
use journey_storage::limits::STATE_VALUE_SIZE_BYTES_MAX;
use journey_storage::{CrashPoint, Engine as _, Fault, MemoryEngine, Put, Scan};
use prost::Message;

use super::{Node, checkpoint, document, print};
use crate::metadata::rows::{Rows, TREE};
use crate::metadata::{MetadataState, Publication, RetiredVersions, publish};
use crate::record;

fn retired(kind: &str, id: &str, versions: impl IntoIterator<Item = u32>) -> RetiredVersions {
    RetiredVersions {
        kind: kind.to_owned(),
        id: id.to_owned(),
        versions: versions.into_iter().collect(),
    }
}

/// Applies a publish of one journey that also retires some of its versions.
fn change(state: &mut MetadataState, text: &str, versions: impl IntoIterator<Item = u32>) {
    let changed = publish::changes(state, 5, &[document("journey", "a", text)]);
    state.add_revision(changed, &[retired("journey", "a", versions)]);
}

fn versions(state: &MetadataState) -> Vec<u32> {
    let versions = state.versions("journey", "a").iter();
    versions.map(|document| document.version).collect()
}

fn rows_of(engine: &MemoryEngine) -> usize {
    let tree = engine.tree(TREE).unwrap();
    Scan::prefix(tree.as_ref(), &[]).count()
}

#[tokio::test]
async fn retired_versions_go_with_a_publish_and_their_numbers_are_not_given_again() {
    let node = Node::new();
    let (consensus, metadata) = node.found().await;
    for (revision, text) in (0..).zip(["1", "2", "3"]) {
        let documents = vec![
            document("journey", "a", text),
            document("content", "b", "x"),
        ];
        metadata.publish(revision, documents, 5).await.unwrap();
        if revision == 0 {
            checkpoint(metadata.group()).await;
        }
    }
    let publication = |text: &str| Publication {
        documents: vec![document("journey", "a", text)],
        retired: vec![
            retired("journey", "a", [1, 2, 9]),
            retired("content", "b", [1]),
        ],
    };
    // A no-op publish retires nothing, because a revision's documents never change.
    let unchanged = metadata.publish(3, publication("3"), 6).await.unwrap();
    assert!(unchanged.versions[0].unchanged);
    assert_eq!(versions(&metadata.current()), [1, 2, 3]);

    let published = metadata.publish(3, publication("4"), 6).await.unwrap();
    assert_eq!((published.revision, published.versions[0].version), (4, 4));
    let kept = print(&metadata.current());
    let expected = [
        "r1 content b v1 b.yaml at 5: x",
        "r3 journey a v3 a.yaml at 5: 3",
        "r4 journey a v4 a.yaml at 6: 4",
    ];
    assert_eq!(kept, expected);
    consensus.shutdown().await;

    // Recover from the log first, then from the checkpoint.
    for _ in 0..2 {
        let (consensus, metadata) = node.start().await;
        assert_eq!(print(&metadata.latest().await.unwrap()), expected);
        checkpoint(metadata.group()).await;
        consensus.shutdown().await;
    }
    let (consensus, metadata) = node.start().await;
    let next = metadata.publish(4, vec![document("journey", "a", "5")], 7);
    assert_eq!(next.await.unwrap().versions[0].version, 5);
    consensus.shutdown().await;
}

#[test]
fn thousands_of_publishes_leave_as_much_as_ten() {
    let sizes = [10_u32, 5_000].map(|n_publishes| {
        let engine = MemoryEngine::new(STATE_VALUE_SIZE_BYTES_MAX);
        let (mut rows, mut taken) = Rows::open(Arc::new(engine.clone())).unwrap();
        for number in 1..=n_publishes {
            // Version 4 stays in use.
            let unneeded = number.checked_sub(2).filter(|version| *version != 4);
            change(&mut taken.state, &format!("{number:06}"), unneeded);
            taken.index += 1;
            if number.is_multiple_of(100) {
                rows.write(&taken).unwrap();
            }
        }
        rows.write(&taken).unwrap();
        assert_eq!(versions(&taken.state), [4, n_publishes - 1, n_publishes]);
        let (_, found) = Rows::open(Arc::new(engine.clone())).unwrap();
        assert_eq!(print(&found.state), print(&taken.state));
        assert_eq!(found.state.revision(), u64::from(n_publishes));
        (rows_of(&engine), taken.state.size_bytes())
    });
    assert_eq!(sizes[0], sizes[1]);
}

#[test]
fn a_crash_at_any_write_leaves_the_documents_of_one_revision() {
    let engine = MemoryEngine::new(STATE_VALUE_SIZE_BYTES_MAX);
    let (mut rows, mut taken) = Rows::open(Arc::new(engine.clone())).unwrap();
    change(&mut taken.state, "1", []);
    change(&mut taken.state, &"2".repeat(10_000), []);
    rows.write(&taken).unwrap();
    engine.flush_durable().unwrap();
    let before = print(&taken.state);
    change(&mut taken.state, "3", [1]);
    change(&mut taken.state, "4", [2]);
    let after = print(&taken.state);
    // Crash before the head is durable, then during the removal of old rows.
    engine.inject(Fault::NextFlush);
    rows.write(&taken).unwrap_err();
    assert_eq!(revisions_after_cuts(&engine, [&before, &after]), [2, 4]);
    let engine = engine.survivor(CrashPoint::Writes(0));
    let (mut rows, _) = Rows::open(Arc::new(engine.clone())).unwrap();
    rows.write(&taken).unwrap();
    assert!(engine.n_unflushed() > 0);
    assert_eq!(revisions_after_cuts(&engine, [&before, &after]), [4]);
}

/// Returns the revisions recovered after a power failure at each write. Checks their documents, and
/// that the next checkpoint succeeds.
fn revisions_after_cuts(engine: &MemoryEngine, expected: [&Vec<String>; 2]) -> Vec<u64> {
    let mut revisions = BTreeSet::new();
    for cut in 0..=engine.n_unflushed() {
        let survivor = engine.survivor(CrashPoint::Writes(cut));
        let (mut rows, mut read) = Rows::open(Arc::new(survivor.clone())).unwrap();
        assert!(expected.contains(&&print(&read.state)), "cut {cut}");
        revisions.insert(read.state.revision());
        change(&mut read.state, "5", []);
        rows.write(&read).unwrap();
        let (_, again) = Rows::open(Arc::new(survivor)).unwrap();
        assert_eq!(print(&again.state), print(&read.state));
    }
    revisions.into_iter().collect()
}

/// The head row's format before document lists existed: fields 1 to 3.
#[derive(Clone, PartialEq, Eq, Message)]
struct FormerHead {
    #[prost(uint64, tag = "1")]
    index: u64,
    #[prost(bytes = "vec", tag = "2")]
    consensus: Vec<u8>,
    #[prost(uint64, tag = "3")]
    revision: u64,
}

#[test]
fn documents_of_a_release_that_kept_every_version_are_read() {
    let engine = MemoryEngine::new(STATE_VALUE_SIZE_BYTES_MAX);
    let (mut rows, mut taken) = Rows::open(Arc::new(engine.clone())).unwrap();
    for text in ["1", "2", "3"] {
        change(&mut taken.state, text, []);
    }
    rows.write(&taken).unwrap();
    let tree = engine.tree(TREE).unwrap();
    let head = tree.get(&[1]).unwrap().unwrap();
    let head: FormerHead = record::decode(Bytes::from(head)).unwrap();
    let lists = Scan::prefix(tree.as_ref(), &[4]).map(|row| Put::remove(row.unwrap().0));
    let mut puts: Vec<Put> = lists.collect();
    assert_eq!(puts.len(), 1);
    puts.push(Put::set([1], record::with_format(&head)));
    tree.put_ordered(&puts).unwrap();
    let (mut rows, mut read) = Rows::open(Arc::new(engine.clone())).unwrap();
    assert_eq!(print(&read.state), print(&taken.state));
    change(&mut read.state, "4", [1, 2, 3]);
    rows.write(&read).unwrap();
    let (_, read) = Rows::open(Arc::new(engine)).unwrap();
    assert_eq!(versions(&read.state), [4]);
}

#[test]
fn as_many_versions_are_retired_as_an_entry_has_room_for() {
    let all = vec![
        retired("journey", "a", 1..=20_000),
        retired("journey", "b", [1]),
    ];
    let first = publish::fitting(all);
    let [only] = first.as_slice() else {
        panic!("one document fills the room: {first:?}")
    };
    let n_versions = u32::try_from(only.versions.len()).unwrap();
    assert!((5_000..20_000).contains(&n_versions), "{n_versions}");
    assert!(only.versions.iter().copied().eq(1..=n_versions));
    let few = vec![
        retired("journey", "a", 1..=20),
        retired("journey", "b", [1]),
    ];
    assert_eq!(publish::fitting(few.clone()), few);
}
