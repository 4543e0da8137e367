//! The migration to the customer database on real files.

use journey_types::{CustomerKey, Slot};

use super::*;
use crate::{MigrationStep, Table};

const N_CUSTOMERS: u16 = 50;

fn head(number: u16) -> Vec<u8> {
    let customer = CustomerKey {
        workspace: "shop".parse().unwrap(),
        customer: format!("c{number}").parse().unwrap(),
    };
    let slot = Slot::new(number % 7).unwrap();
    Table::Customer.customer_key(slot, &customer).finish()
}

fn filled() -> tempfile::TempDir {
    let directory = tempfile::tempdir().unwrap();
    let state = open(directory.path()).unwrap().state();
    let heads: Vec<_> = (0..N_CUSTOMERS)
        .map(|n| Put::set(head(n), "head"))
        .collect();
    state.tree("p0").unwrap().put_ordered(&heads).unwrap();
    let generations = state.tree("partitions").unwrap();
    generations.put_ordered(&[Put::set("a", "b")]).unwrap();
    state.flush_durable().unwrap();
    directory
}

fn expect_rows(data: &DataDirectory, format: u32) {
    let text = fs::read_to_string(data.path().join(FORMAT)).unwrap();
    assert_eq!(text, format!("{FORMAT_PREFIX}{format}\n"));
    let state = data.state();
    assert_eq!(state.tree_names(), ["p0", "partitions"]);
    let tree = state.tree("p0").unwrap();
    assert_eq!(tree.stores_blocks(), format == 5);
    assert_eq!(data.migration().is_none(), format == 5);
    assert!((0..N_CUSTOMERS).all(|n| tree.get(&head(n)).unwrap().unwrap() == b"head"));
    let generations = state.tree("partitions").unwrap();
    assert_eq!(generations.get(b"a").unwrap().unwrap(), b"b");
    data.verify().unwrap();
}

fn migrate(directory: &Path) {
    let data = open(directory).unwrap();
    let migration = data.migration().unwrap();
    while matches!(migration.step().unwrap(), MigrationStep::Copying(_)) {}
    expect_rows(&data, 5);
}

fn sled_of(directory: &Path) -> crate::SledEngine {
    sled_state::open(&directory.join(STATE), 8 << 20).unwrap()
}

#[test]
fn restart_after_any_step_before_the_commit_discards_the_copy() {
    let directory = filled();
    for n_steps in 1.. {
        let data = open(directory.path()).unwrap();
        expect_rows(&data, 4);
        let left = fs::read_dir(directory.path().join(CUSTOMERS));
        assert_eq!(left.map_or(0, Iterator::count), 0);
        let migration = data.migration().unwrap();
        assert!(!migration.finish_if_empty().unwrap() && !migration.has_started());
        if (0..n_steps).any(|_| migration.step().unwrap() == MigrationStep::Done) {
            assert!(n_steps > 3);
            break;
        }
    }
    expect_rows(&open(directory.path()).unwrap(), 5);
}

#[test]
fn next_open_shrinks_sled_wherever_an_earlier_open_was_interrupted() {
    let crashes: [fn(&Path); 4] = [
        |_| {},
        |directory| {
            fs::create_dir(directory.join("state.new")).unwrap();
            fs::write(directory.join("state.new/db"), "half").unwrap();
        },
        |directory| sled_state::copy_and_move_aside(directory, sled_of(directory)).unwrap(),
        |directory| {
            sled_state::copy_and_move_aside(directory, sled_of(directory)).unwrap();
            fs::rename(directory.join("state.new"), directory.join(STATE)).unwrap();
            fs::remove_file(directory.join("state.old/db")).unwrap();
        },
    ];
    for crash in crashes {
        let directory = filled();
        let path = directory.path();
        migrate(path);
        assert_eq!(sled_of(path).tree_names(), ["p0", "partitions"]);
        crash(path);
        expect_rows(&open(path).unwrap(), 5);
        assert_eq!(sled_of(path).tree_names(), ["partitions"]);
        assert!(!path.join("state.new").exists() && !path.join("state.old").exists());
    }
}

#[test]
fn empty_directory_switches_at_once_and_then_needs_the_customer_database() {
    let directory = tempfile::tempdir().unwrap();
    let data = open(directory.path()).unwrap();
    assert!(!directory.path().join(CUSTOMERS).exists());
    assert!(data.migration().unwrap().finish_if_empty().unwrap());
    assert!(data.state().tree("p0").unwrap().stores_blocks());
    drop(data);
    fs::remove_dir_all(directory.path().join(CUSTOMERS)).unwrap();
    let message = open(directory.path()).unwrap_err().to_string();
    assert!(message.contains("customers/synced is missing"), "{message}");
}

#[test]
fn foreign_files_in_customers_are_reported_and_never_deleted() {
    let directory = filled();
    let list = directory.path().join("customers/list.csv");
    fs::create_dir(directory.path().join(CUSTOMERS)).unwrap();
    fs::write(&list, "ann").unwrap();
    for _ in 0..2 {
        let data = open(directory.path()).unwrap();
        let step = data.migration().unwrap().step().unwrap();
        let names_it = matches!(&step, MigrationStep::Abandoned(it) if it.contains("list.csv"));
        assert!(names_it && list.exists(), "{step:?}");
    }
    fs::remove_file(list).unwrap();
    migrate(directory.path());
}

#[test]
fn migration_waits_for_the_encryption_pass() {
    let directory = filled();
    fs::write(directory.path().join(UNSEALED), "").unwrap();
    let data = open(directory.path()).unwrap();
    let migration = data.migration().unwrap();
    assert_eq!(migration.step().unwrap(), MigrationStep::Blocked);
    let mut pass = data.encryption_pass(ClusterKey::new([7; 16])).unwrap();
    while pass.step().unwrap() {}
    while matches!(migration.step().unwrap(), MigrationStep::Copying(_)) {}
    expect_rows(&data, 5);
}
