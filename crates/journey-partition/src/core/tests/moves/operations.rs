//! Bulk operations that start during a slot move.

use std::sync::Arc;

use journey_model::{Catalog, Directive, Instruction, OperationDraft, Source, read_change_set};
use journey_types::{Timestamp, Verb, slot_of};

use super::{N_CUSTOMERS, Partition, UPPER_HALF, customers, moving, scheduled};
use crate::Input;
use crate::core::tests::harness::{CLUSTER_KEY, catalog, key};

/// A catalog with an operation that extends every wait by an hour.
fn rescheduled(now: Timestamp) -> Input {
    let before = Catalog::clone(&catalog(2));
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

#[test]
fn a_move_does_not_repeat_a_run_that_was_due_during_a_stop() {
    // The freeze is at 09:00, and the journey is stopped from 09:02 to 09:04.
    for (minute, n_runs) in [("1", 1), ("3", 0), ("5", 1), ("3,5", 1)] {
        for reopen in [Verb::Resume, Verb::Revert(1)] {
            let mut source = Partition::with_idle(customers());
            let mut target = Partition::with_idle([]);
            let Input::CatalogOffered(mut catalog) = scheduled(&format!("{minute} 9 * * *"), None)
            else {
                panic!("not a catalog");
            };
            for partition in [&mut source, &mut target] {
                partition.input(Input::CatalogOffered(Arc::clone(&catalog)));
            }
            let (records, _) = source.export();
            for verb in [
                Verb::Stop {
                    ends_running: false,
                },
                reopen,
            ] {
                target.pass_two_minutes();
                let mut draft = OperationDraft::new(&catalog, Instruction::new(target.now, "ops"));
                draft
                    .add(Directive::of_all("news".parse().unwrap(), verb))
                    .unwrap();
                catalog = Arc::new(Catalog {
                    revision: catalog.revision.next(),
                    ..draft.active_catalog()
                });
                target.input(Input::CatalogOffered(Arc::clone(&catalog)));
            }
            target.pass_two_minutes();
            target.steps(&records);
            target.pass_two_minutes();
            assert_eq!(
                target.counts().entered,
                moving().len() as u64 * n_runs,
                "{minute}"
            );
        }
    }
}
