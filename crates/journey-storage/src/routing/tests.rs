//! The migration in memory: concurrent writers, failures of the copy, and erasure.

mod disk;
mod model;

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicUsize, Ordering};

use rand::SeedableRng as _;
use rand::rngs::StdRng;

use self::disk::{Disk, keys_of, migration_of, rows_of};
use super::*;
use crate::{CrashPoint, Fault, MemoryEngine, Put};

fn with_customers(disk: &Disk, n_customers: u16) -> (Arc<RoutingEngine>, Arc<dyn Tree>) {
    let engine = disk.restart();
    let tree = engine.tree("p0").unwrap();
    let keys = (0..n_customers).flat_map(keys_of);
    let puts: Vec<_> = keys.map(|key| Put::set(key, "old")).collect();
    tree.put_ordered(&puts).unwrap();
    (engine, tree)
}

fn run(migration: &StorageMigration) -> MigrationStep {
    loop {
        let step = migration.step().unwrap();
        if !matches!(step, MigrationStep::Copying(_)) {
            return step;
        }
    }
}

/// Copies all rows without committing, and returns what the copy's files hold then.
fn copy_all(disk: &Disk, engine: &Arc<RoutingEngine>) -> MemoryEngine {
    let migration = migration_of(engine).unwrap();
    while !migration.has_started() || engine.open_trees().iter().any(|it| it.is_pending()) {
        migration.step().unwrap();
    }
    let copy = disk.files.lock().copy.clone();
    copy.unwrap().survivor(CrashPoint::Written)
}

fn can_read_a_head(engine: &dyn Engine) -> bool {
    let [head, ..] = keys_of(0);
    matches!(engine.tree("p0").unwrap().get(&head), Ok(Some(_)))
}

#[test]
fn write_during_the_read_of_a_page_is_not_overwritten() {
    let (engine, tree) = with_customers(&Disk::new(), 8);
    let migration = migration_of(&engine).unwrap();
    migration.step().unwrap();
    let routed = engine.open_trees().remove(0);
    let mut expected = BTreeMap::from_iter(rows_of(tree.as_ref()));
    while let Some(cursor) = routed.begin_page() {
        let (rows, next) = cursor.read_page(tree.as_ref(), 4).unwrap();
        if let [(changed, _), (removed, _), ..] = rows.as_slice() {
            let puts = [
                Put::set(changed.clone(), "new"),
                Put::remove(removed.clone()),
            ];
            tree.put_ordered(&puts).unwrap();
            expected.insert(changed.clone(), b"new".to_vec());
            expected.remove(removed);
        }
        routed.finish_page(Ok((rows, next)));
    }
    assert_eq!(run(&migration), MigrationStep::Done);
    assert!(tree.stores_blocks() && expected.len() < 8 * 6);
    assert_eq!(rows_of(tree.as_ref()), Vec::from_iter(expected));
}

#[test]
fn concurrent_writers_lose_nothing_and_read_their_own_writes() {
    let disk = Disk::new();
    let engine = disk.restart();
    let n_ready = AtomicUsize::new(0);
    let work = |partition: u32| {
        let (mut random, mut rows) = (StdRng::seed_from_u64(partition.into()), BTreeMap::new());
        let tree = engine.tree(&format!("p{partition}")).unwrap();
        let (mut n_writes, mut n_after_switch) = (0, 0);
        while n_after_switch < 20 {
            let puts = model::random_puts(&mut random, 200, &mut rows);
            tree.put_ordered(&puts).unwrap();
            assert_eq!(
                tree.get(&puts[0].key).unwrap().as_ref(),
                rows.get(&puts[0].key)
            );
            n_writes += 1;
            if n_writes == 100 {
                n_ready.fetch_add(1, Ordering::Relaxed);
            } else if n_writes % 64 == 0 {
                let name = format!("p{partition}.spill");
                engine.tree(&name).unwrap().put_ordered(&puts).unwrap();
                assert!(engine.remove_tree(&name).unwrap());
                let [head, ..] = keys_of(0);
                engine.renew_keys(partition, Some(&[head])).unwrap();
            }
            n_after_switch += usize::from(tree.stores_blocks());
        }
        engine.flush_durable().unwrap();
        Vec::from_iter(rows)
    };
    let mut failures = Vec::new();
    let expected = std::thread::scope(|scope| {
        let writers = [0, 1].map(|partition| scope.spawn(move || work(partition)));
        let migration = migration_of(&engine).unwrap();
        while !writers.iter().all(|writer| writer.is_finished()) {
            let has_failed = writers.iter().any(|writer| writer.is_finished());
            if n_ready.load(Ordering::Relaxed) == writers.len() || has_failed {
                let step = migration.step().unwrap();
                failures.extend(matches!(step, MigrationStep::Abandoned(_)).then_some(step));
            }
            std::thread::yield_now();
        }
        writers.map(|writer| writer.join().unwrap())
    });
    assert_eq!(failures, []);
    let engine = disk.restart();
    assert_eq!(engine.tree_names(), ["p0", "p1"]);
    for (name, expected) in engine.tree_names().iter().zip(expected) {
        assert!(
            rows_of(engine.tree(name).unwrap().as_ref()) == expected,
            "{name}"
        );
    }
}

#[test]
fn failed_write_to_the_copy_fails_no_writer_and_the_next_attempt_succeeds() {
    let disk = Disk::new();
    let (engine, tree) = with_customers(&disk, 8);
    let migration = migration_of(&engine).unwrap();
    copy_all(&disk, &engine);
    let copy = disk.files.lock().copy.clone().unwrap();
    copy.inject(Fault::NextPut { after: 0 });
    let [head, ..] = keys_of(0);
    tree.put_ordered(&[Put::set(head.clone(), "new")]).unwrap();

    assert!(matches!(run(&migration), MigrationStep::Abandoned(_)));
    assert!(!tree.stores_blocks() && disk.files.lock().copy.is_none());
    assert_eq!(run(&migration), MigrationStep::Done);
    assert_eq!(tree.get(&head).unwrap().unwrap(), b"new");
}

#[test]
fn erasure_reaches_the_copy_whether_it_is_running_failed_or_discarded() {
    let [head, ..] = keys_of(0);
    for n_steps_after_failure in [None, Some(0), Some(1)] {
        let disk = Disk::new();
        let (engine, tree) = with_customers(&disk, 8);
        let old_files = copy_all(&disk, &engine);
        assert!(can_read_a_head(disk.as_blocks(old_files.clone()).as_ref()));
        if let Some(n_steps) = n_steps_after_failure {
            let migration = migration_of(&engine).unwrap();
            migration.abandon("test".to_owned());
            for _ in 0..n_steps {
                let abandoned = MigrationStep::Abandoned("test".to_owned());
                assert_eq!(migration.step().unwrap(), abandoned);
            }
        }
        tree.put_ordered(&[Put::remove(head.clone())]).unwrap();
        engine
            .renew_keys(0, Some(std::slice::from_ref(&head)))
            .unwrap();
        assert!(!can_read_a_head(disk.as_blocks(old_files).as_ref()));
    }
}

#[test]
fn rows_left_in_sled_are_unreadable_after_the_switch() {
    let disk = Disk::new();
    let (engine, _) = with_customers(&disk, 8);
    let sled = disk.as_rows(disk.files.lock().sled.clone());
    assert!(can_read_a_head(sled.as_ref()));
    assert_eq!(run(&migration_of(&engine).unwrap()), MigrationStep::Done);
    assert!(!can_read_a_head(sled.as_ref()) && can_read_a_head(engine.as_ref()));
}

#[test]
fn commit_waits_for_a_key_renewal_without_blocking_writers() {
    let disk = Disk::new();
    let (engine, tree) = with_customers(&disk, 8);
    let migration = migration_of(&engine).unwrap();
    copy_all(&disk, &engine);
    let renewal = engine.stage.read();
    assert_eq!(run(&migration), MigrationStep::Blocked);
    tree.put_ordered(&[Put::set("m", "new")]).unwrap();
    drop(renewal);
    assert_eq!(run(&migration), MigrationStep::Done);
    assert_eq!(tree.get(b"m").unwrap().unwrap(), b"new");
}
