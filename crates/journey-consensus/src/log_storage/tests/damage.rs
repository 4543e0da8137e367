//! Opening a log whose rows are torn, corrupt, missing or from a later release.

use super::*;

/// A closed log with entries 0 to 4, each in one row.
async fn written() -> Arc<dyn Engine> {
    let engine = engine_of(&memory());
    let (storage, log) = open(&engine).await;
    append_first(&log).await;
    append(&log, (1..=4).map(|index| entry(1, index, 70)).collect())
        .await
        .unwrap();
    storage.close().await;
    engine
}

async fn refusal(engine: &Arc<dyn Engine>) -> String {
    let storage = LogStorage::open(Arc::clone(engine), EncryptionKeys::for_memory()).unwrap();
    let opened = storage.open_group(GROUP, REPLICA).await;
    opened.unwrap_err().to_string()
}

fn change_row(engine: &Arc<dyn Engine>, key: &[u8], change: impl FnOnce(&mut Vec<u8>)) {
    let tree = engine.tree("raft").unwrap();
    let mut value = tree.get(key).unwrap().unwrap();
    change(&mut value);
    tree.put_ordered(&[Put::set(key, value)]).unwrap();
}

#[tokio::test]
async fn torn_tail_is_dropped_and_written_over() {
    let engine = written().await;
    let tree = engine.tree("raft").unwrap();
    // Chunks whose head row was never written.
    for chunk in [0, 1] {
        let key = keys::chunk(GROUP, 5, chunk);
        tree.put_ordered(&[Put::set(key, vec![5; 100])]).unwrap();
    }
    let (storage, log) = open(&engine).await;
    assert_eq!(log.last(), Some(log_id(1, 4)));
    for chunk in [0, 1] {
        assert_eq!(tree.get(&keys::chunk(GROUP, 5, chunk)).unwrap(), None);
    }
    append(&log, vec![entry(2, 5, 70_000)]).await.unwrap();
    storage.close().await;
    let (_storage, log) = open(&engine).await;
    assert_eq!(log.last(), Some(log_id(2, 5)));
}

#[tokio::test]
async fn flipped_bit_in_an_entry_of_one_row_is_found() {
    let engine = written().await;
    change_row(&engine, &keys::entry(GROUP, 2), |row| row[40] ^= 8);
    let message = refusal(&engine).await;
    assert_eq!(
        message,
        "the log of group 3 (partition 2) in memory is damaged at index 2: its checksum does not match; this replica has lost acknowledged entries, so restore it from another replica or from a backup"
    );
}

#[tokio::test]
async fn missing_entry_is_a_hole_wherever_it_was() {
    for index in [0, 1, 3] {
        let engine = written().await;
        let tree = engine.tree("raft").unwrap();
        tree.put_ordered(&[Put::remove(keys::entry(GROUP, index))])
            .unwrap();
        let message = refusal(&engine).await;
        let next = index + 1;
        assert!(
            message.contains(&format!(
                "damaged at index {index}: it is missing, and entry {next} follows"
            )),
            "{message}"
        );
    }
}

#[tokio::test]
async fn lost_purge_mark_is_a_hole() {
    let engine = written().await;
    let (storage, log) = open(&engine).await;
    log.purge(log_id(1, 2)).await.unwrap();
    storage.close().await;
    let tree = engine.tree("raft").unwrap();
    let removals = [
        keys::purged(GROUP),
        keys::entry(GROUP, 0),
        keys::entry(GROUP, 1),
        keys::entry(GROUP, 2),
    ];
    tree.put_ordered(&removals.map(Put::remove)).unwrap();
    let message = refusal(&engine).await;
    assert!(message.contains("damaged at index 0"), "{message}");
}

#[tokio::test]
async fn rows_of_a_later_release_are_refused_by_name() {
    let engine = written().await;
    change_row(&engine, &keys::entry(GROUP, 2), |row| row[0] = 9);
    let message = refusal(&engine).await;
    assert_eq!(
        message,
        "the log of group 3 (partition 2) in memory contains entry 2 in format 9, and this release reads format 1; start the release that wrote it, or a later one"
    );
    let engine = written().await;
    let (storage, log) = open(&engine).await;
    log.save_vote(Vote::new_committed(7, 1)).await.unwrap();
    storage.close().await;
    change_row(&engine, &keys::vote(GROUP), |row| row[0] = 9);
    let message = refusal(&engine).await;
    assert!(
        message.contains("contains its vote in format 9"),
        "{message}"
    );
}
