//! Bulk operations that start during a slot move.

use std::sync::Arc;

use journey_model::{Catalog, Instruction, OperationDraft, Source, read_change_set};
use journey_types::{StoredFormat, Timestamp, slot_of};

use super::{N_CUSTOMERS, Partition, UPPER_HALF, moving};
use crate::Input;
use crate::core::tests::harness::{CLUSTER_KEY, catalog, key};

/// A catalog with an operation that extends every wait by an hour.
fn rescheduled(now: Timestamp) -> Input {
    let before = Catalog {
        stored_format: StoredFormat::SLOT_MOVES,
        ..Catalog::clone(&catalog(2))
    };
    let yaml = "change_set: later\nchanges: [ { reschedule: waiting, to: +1h } ]";
    let mut changes = read_change_set(&Source::new("test", yaml)).unwrap();
    let mut draft = OperationDraft::new(&before, Instruction::new(now, "ops"));
    let directive = changes.directives.remove(0).try_into().unwrap();
    draft.add(directive).unwrap();
    Input::CatalogOffered(Arc::new(draft.active_catalog()))
}

#[test]
fn an_operation_reaches_frozen_customers_and_skips_later_instances_of_the_target() {
    let mut own = (0..)
        .map(|n| format!("t{n}"))
        .filter(|it| !UPPER_HALF.contains(slot_of(&CLUSTER_KEY, &key(it))));
    let (existing, new) = (own.next().unwrap(), own.next().unwrap());
    let mut source = Partition::filled();
    let mut target = Partition::with_idle([existing.clone()]);
    let (records, release) = source.export();

    for partition in [&mut source, &mut target] {
        partition.input(rescheduled(partition.now));
        assert!(!partition.core.is_sweeping());
    }
    for customer in [existing, new] {
        target.send(&customer, "wait_a_minute", "2").unwrap();
    }
    target.steps(&records);
    source.steps(&[release]);

    source.pass_two_minutes();
    target.pass_two_minutes();
    assert_eq!(target.counts().completed, 2);
    let active = [target.counts().active(), source.counts().active()];
    let n_moved = moving().len() as u64;
    assert_eq!(active, [n_moved, N_CUSTOMERS as u64 - n_moved]);
}
