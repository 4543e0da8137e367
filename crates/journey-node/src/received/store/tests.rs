//! The bounds of the store, and its files.

use super::*;

fn open(directory: &Path) -> RejectedStore {
    RejectedStore::load(directory.join("rejected"), EncryptionKey::new([7; 32])).unwrap()
}

fn record(workspace: &str, sender: &str, size_bytes: usize) -> Record {
    let received = wire::ReceivedEvent {
        sender: Some(wire::Sender {
            name: sender.to_owned(),
            ..Default::default()
        }),
        event: Some(wire::CustomerEvent {
            workspace: workspace.to_owned(),
            ..Default::default()
        }),
        payload: "ann@example.org ".repeat(size_bytes / 16),
        ..Default::default()
    };
    Record {
        received,
        customer_ids: Vec::new(),
    }
}

fn ids(store: &RejectedStore) -> BTreeSet<String> {
    store
        .all()
        .iter()
        .map(|it| it.received.id.clone())
        .collect()
}

fn files(directory: &Path) -> Vec<Vec<u8>> {
    let entries = fs::read_dir(directory.join("rejected")).unwrap();
    entries
        .map(|it| fs::read(it.unwrap().path()).unwrap())
        .collect()
}

#[test]
fn a_flood_evicts_only_the_oldest_events_of_its_own_sender() {
    let directory = tempfile::tempdir().unwrap();
    let store = open(directory.path());
    let others = [("shop", "backend"), ("blog", "web")];
    let others = others.map(|(workspace, sender)| store.insert(record(workspace, sender, 100)));
    let flood = (0..600).map(|_| store.insert(record("shop", "web", 60_000)));
    let flood: Vec<String> = flood.collect();
    let kept = ids(&store);
    assert!(others.iter().all(|id| kept.contains(id)));
    assert!(!kept.contains(&flood[300]) && kept.contains(&flood[350]));

    store.flush().unwrap();
    let size_bytes: usize = files(directory.path()).iter().map(Vec::len).sum();
    assert!(size_bytes <= SENDER_SIZE_BYTES_MAX, "{size_bytes}");
}

#[test]
fn a_full_node_evicts_no_other_sender_and_still_admits_a_new_one() {
    let directory = tempfile::tempdir().unwrap();
    let store = open(directory.path());
    let early = store.insert(record("shop", "early", 100));
    for sender in 0..12 {
        for _ in 0..300 {
            store.insert(record("shop", &sender.to_string(), 60_000));
        }
    }
    let late = store.insert(record("shop", "late", 100));
    assert!(ids(&store).is_superset(&[early, late].into()));
    let size_bytes = store.contents.lock().size_bytes;
    assert!(size_bytes <= NODE_SIZE_BYTES_MAX + 5 * SENDER_SIZE_BYTES_MIN);
}

#[test]
fn files_are_encrypted_and_follow_insertions_and_removals() {
    let directory = tempfile::tempdir().unwrap();
    let store = open(directory.path());
    let inserted = (0..20).map(|_| store.insert(record("shop", "web", 20_000)));
    let inserted: Vec<String> = inserted.collect();
    assert_eq!(store.remove(&|it| it.received.id == inserted[3]), 1);
    store.flush().unwrap();
    let is_readable = |file: &Vec<u8>| file.windows(4).any(|it| it == b"ann@");
    assert!(!files(directory.path()).iter().any(is_readable));

    // A crash can leave a partial file.
    fs::write(directory.path().join("rejected/9.new"), b"partial").unwrap();
    let reopened = open(directory.path());
    assert_eq!(ids(&reopened), ids(&store));
    assert!(reopened.insert(record("shop", "web", 100)) > inserted[19]);
    reopened.flush().unwrap();
    assert_eq!(ids(&open(directory.path())).len(), 20);

    assert_eq!(reopened.remove(&|_| true), 20);
    reopened.flush().unwrap();
    assert_eq!(files(directory.path()).len(), 0);
}
