//! What rows of customers cost in a node's state database: written as a checkpoint does, read one by
//! one as a cold customer is, and scanned.

#![expect(
    clippy::unwrap_used,
    reason = "a bench stops where its fixture is wrong"
)]

use std::sync::Arc;

use divan::Bencher;
use divan::counter::ItemsCount;
use journey_storage::tables::timer_key;
use journey_storage::{DataDirectory, DataDirectoryOptions, IndexPlace, Put, Scan, Table, Tree};
use journey_types::{ClusterKey, CustomerId, CustomerKey, Timestamp, WorkspaceId, slot_of};

const CLUSTER_KEY: ClusterKey = ClusterKey::new([7; 16]);
/// Few where the bench is only to be seen to work.
const N_CUSTOMERS: u32 = if cfg!(debug_assertions) { 256 } else { 20_000 };
/// Customers that a checkpoint writes in one go.
const N_AT_ONCE: u32 = 64;
/// A usual customer.
const HEAD_SIZE_BYTES: usize = 1_200;

fn main() {
    divan::main();
}

fn customer(number: u32) -> CustomerKey {
    CustomerKey {
        workspace: WorkspaceId::default_workspace(),
        customer: CustomerId::new(format!("customer{number}@example.org")).unwrap(),
    }
}

fn head_key(customer: &CustomerKey) -> Vec<u8> {
    let slot = slot_of(&CLUSTER_KEY, customer);
    Table::Customer.customer_key(slot, customer).finish()
}

fn timer(customer: &CustomerKey, due_ms: u32) -> Vec<u8> {
    let due_at = Timestamp::from_unix_ms(i64::from(due_ms));
    timer_key(due_at, &IndexPlace::of(&CLUSTER_KEY, customer))
}

/// A head, and a timer that moves.
fn rows(number: u32, round: u32) -> [Put; 3] {
    let customer = customer(number);
    [
        Put::remove(timer(&customer, number + round)),
        Put::set(head_key(&customer), vec![7; HEAD_SIZE_BYTES]),
        Put::set(timer(&customer, number + round + 1), b""),
    ]
}

struct State {
    tree: Arc<dyn Tree>,
    _data: DataDirectory,
    _directory: tempfile::TempDir,
}

impl State {
    fn filled() -> Self {
        let directory = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).unwrap();
        let data = DataDirectory::open(DataDirectoryOptions {
            path: directory.path().join("data"),
            log_cache_bytes: 8 << 20,
            state_cache_bytes: 128 << 20,
        });
        let data = data.unwrap();
        let tree = data.state().tree("p0").unwrap();
        for number in 0..N_CUSTOMERS {
            tree.put_ordered(&rows(number, 0)).unwrap();
        }
        Self {
            tree,
            _data: data,
            _directory: directory,
        }
    }
}

#[divan::bench(max_time = 5)]
fn write_customers(bencher: Bencher<'_, '_>) {
    let state = State::filled();
    let mut n_written = 0;
    bencher
        .counter(ItemsCount::new(N_AT_ONCE))
        .with_inputs(|| {
            let first = n_written;
            n_written += N_AT_ONCE;
            let numbers = first..first + N_AT_ONCE;
            let puts =
                numbers.flat_map(|number| rows(number % N_CUSTOMERS, number / N_CUSTOMERS + 1));
            puts.collect::<Vec<Put>>()
        })
        .bench_local_values(|puts| state.tree.put_ordered(&puts).unwrap());
}

#[divan::bench(max_time = 3)]
fn read_customer(bencher: Bencher<'_, '_>) {
    let state = State::filled();
    let mut number = 0;
    bencher
        .with_inputs(|| {
            number = (number + 7_919) % N_CUSTOMERS;
            head_key(&customer(number))
        })
        .bench_local_values(|key| state.tree.get(&key).unwrap().unwrap());
}

/// So many rows of a table.
#[divan::bench(args = [Table::Customer, Table::Timer], max_time = 3)]
fn scan(bencher: Bencher<'_, '_>, table: Table) {
    let state = State::filled();
    let prefix = table.key().finish();
    bencher.counter(ItemsCount::new(2_048_u32)).bench_local(|| {
        let rows = Scan::prefix(state.tree.as_ref(), &prefix).take(2_048);
        rows.map(|row| row.unwrap().0.len()).sum::<usize>()
    });
}
