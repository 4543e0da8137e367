//! The cost of a scan, and scans that run while rows change.

use std::sync::Arc;

use journey_storage::MemoryEngine;
use journey_storage::limits::STATE_VALUE_SIZE_BYTES_MAX;
use journey_types::{CustomerKey, slot_of};

use super::super::{CustomerScan, Replica, SnapshotSender};
use super::SHORT_ROW_SIZE_BYTES;
use super::facts::Draw;
use super::world::{Act, CLUSTER_KEY, World, customer};
use crate::reader::CommittedReader as _;

/// A replica whose customers are all checkpointed, and stored in the first `n_slots` slots.
fn stored_in_slots(n_customers: usize, n_slots: u16) -> (World<MemoryEngine>, Vec<CustomerKey>) {
    let customers = (0..).map(customer);
    let customers = customers.filter(|key| slot_of(&CLUSTER_KEY, key).get() < n_slots);
    let customers: Vec<_> = customers.take(n_customers).collect();
    let mut world = World::in_memory(STATE_VALUE_SIZE_BYTES_MAX);
    world.turns_of(&customers, &mut Draw::new(1));
    world.act(Act::CompleteCheckpoint);
    (world, customers)
}

#[test]
fn scan_decrypts_each_customer_once_however_slots_are_filled() {
    const N_CUSTOMERS: usize = 400;
    for n_slots in [1, 16, 4_096] {
        let (world, _) = stored_in_slots(N_CUSTOMERS, n_slots);
        let replica = &world.replica;
        let check = |visitor: &str, scan: &dyn Fn()| {
            world.interrupter.take_n_heads_read();
            scan();
            let n_read = world.interrupter.take_n_heads_read();
            // Finding a slot reads one row, without decrypting it.
            let n_read_max = N_CUSTOMERS + N_CUSTOMERS.min(n_slots.into());
            assert!(
                (N_CUSTOMERS..=n_read_max).contains(&n_read),
                "{visitor} read {n_read} rows in {n_slots} slots"
            );
        };
        check("snapshot", &|| {
            let sender = SnapshotSender::open(replica).unwrap();
            sender.into_state_hash().unwrap();
        });
        check("state hash", &|| {
            replica.lock().state_hash().unwrap();
        });
        check("usage", &|| {
            while Replica::measure_on(replica, 7).unwrap() {}
        });
        check("iterator", &|| {
            let scan = CustomerScan::after(replica, None);
            let states = scan.filter_map(|customer| customer.unwrap().state().unwrap());
            assert_eq!(states.count(), N_CUSTOMERS);
        });
        check("sweep", &|| {
            let mut pages = replica.scan();
            while !pages.next_page(7).unwrap().is_empty() {}
        });
    }
}

#[test]
fn sweep_caches_a_row_only_if_it_is_current() {
    let (mut world, customers) = stored_in_slots(8, 1);
    let replica = Arc::clone(&world.replica);
    replica.lock().put_away(&customers);
    let mut pages = replica.scan();
    let first = pages.next_page(1).unwrap();
    assert!(!replica.lock().load(&first[0]).unwrap().was_read);

    world.turns_of(&customers, &mut Draw::new(2));
    world.act(Act::CompleteCheckpoint);
    replica.lock().put_away(&customers);
    for _ in 1..customers.len() {
        let key = &pages.next_page(1).unwrap()[0];
        let expected = world.reference.customer(key).unwrap();
        assert_eq!(replica.customer(key).unwrap(), expected);
    }
}

#[test]
fn scanned_customer_decodes_after_a_checkpoint_replaced_its_rows() {
    let mut world = World::in_memory(SHORT_ROW_SIZE_BYTES);
    let change_all = |world: &mut World<MemoryEngine>, seeds: std::ops::Range<u64>| {
        seeds.for_each(|seed| world.act(Act::Turns { seed }));
        world.act(Act::CompleteCheckpoint);
    };
    change_all(&mut world, 0..40);
    let scan = CustomerScan::for_snapshot(&world.replica, &journey_codec::Moves::default());
    let scanned: Vec<_> = scan.map(Result::unwrap).collect();
    change_all(&mut world, 40..80);
    let is_new = scanned.iter().map(|customer| {
        let state = customer.state().unwrap();
        assert!(state.is_some());
        state == world.reference.customer(customer.key()).unwrap()
    });
    assert!(is_new.filter(|is_new| *is_new).count() > 0);
}

#[test]
fn usage_counts_customers_once_that_are_created_during_its_steps() {
    const N_CUSTOMERS: u64 = 300;
    let mut world = World::in_memory(STATE_VALUE_SIZE_BYTES_MAX);
    let replica = Arc::clone(&world.replica);
    std::thread::scope(|scope| {
        let writer = scope.spawn(|| {
            for number in 0..N_CUSTOMERS {
                world.turns_of(&[customer(number)], &mut Draw::new(number));
                world.act(Act::Checkpoint { n_steps: 1 });
            }
        });
        while !writer.is_finished() {
            Replica::measure_on(&replica, 20).unwrap();
            let replica = replica.lock();
            if let Some(usages) = replica.usage() {
                let n_counted: u64 = usages.values().map(|usage| usage.n_customers).sum();
                assert_eq!(n_counted, replica.n_customers());
            }
        }
    });
}
