//! Channel rates and workspace usage across a slot move.

use journey_codec::MoveRecord;
use journey_types::{TimeSpan, WorkspaceId};

use super::{N_CUSTOMERS, Partition, UPPER_HALF, customers};
use crate::core::tests::harness::catalog_of;
use crate::{Destinations, Input, Replica, Subscription, Usage, WorkerCredit, WorkerId};

const PACED: &str = "
journey: hello
entry: [ { event: signed_up } ]
steps: { greet: { message: { content: hello, channels: [push] } } }
---
content: hello
variants: [ { channel: push, body: Hello } ]
---
policy: house
channels: { push: { rate: 1/s } }
";

#[test]
fn moved_customers_do_not_use_the_channel_rate_of_the_source() {
    let mut source = Partition::new(0);
    source.input(Input::CatalogOffered(catalog_of(PACED, 2)));
    let credit = WorkerCredit::new();
    credit.add(100);
    source.input(Input::Subscribe(Subscription {
        worker: WorkerId(1),
        name: "w1".to_owned(),
        workspace: WorkspaceId::default_workspace(),
        destinations: Destinations::only(["push".parse().unwrap()]),
        credit,
        claim_span: TimeSpan::from_secs(30),
    }));
    for customer in customers() {
        source.send(&customer, "signed_up", "1").unwrap();
    }
    let (_, release) = source.export();
    source.steps(&[release]);

    let n_before = source.n_dispatched;
    for _ in 0..10 {
        source.now = source.now.plus(TimeSpan::from_secs(1));
        source.input(Input::Wake);
    }
    assert_eq!(source.n_dispatched - n_before, 10);
}

fn usage(partition: &Partition) -> Usage {
    let replica = partition.replica.lock();
    replica
        .usage()
        .unwrap()
        .values()
        .next()
        .copied()
        .unwrap_or_default()
}

fn recount(partition: &Partition) -> Usage {
    while Replica::measure_on(&partition.replica, 1).unwrap() {}
    usage(partition)
}

#[test]
fn a_former_leader_does_not_report_customers_that_another_leader_moved() {
    let (mut former, mut leader) = (Partition::filled(), Partition::filled());
    assert_eq!(recount(&former).n_customers, N_CUSTOMERS as u64);
    let (_, release) = leader.export();
    former.steps(&[MoveRecord::freeze(1, UPPER_HALF), release]);

    let reported = former.replica.lock().usage().cloned();
    assert_eq!(reported, None, "the count includes the moved customers");
    assert_eq!(recount(&former).n_customers, former.n_scanned() as u64);
}

#[test]
fn usage_moves_with_the_customers_at_any_point_of_a_count() {
    for n_steps in [0, 5, N_CUSTOMERS - 5] {
        let (mut source, mut target) = (Partition::filled(), Partition::new(1));
        let before = [&source, &target].map(recount);
        source.pass_two_minutes();
        for _ in 0..n_steps {
            assert!(Replica::measure_on(&source.replica, 1).unwrap());
        }
        let (records, release) = source.export();
        // A failover repeats the imports.
        target.steps(&records[..records.len() - 1]);
        assert_eq!(usage(&target), before[1]);
        target.steps(&records);
        source.steps(&[release]);

        for partition in [&source, &target] {
            let n_customers = partition.n_scanned() as u64;
            assert!(0 < n_customers && n_customers < before[0].n_customers);
            assert_eq!(usage(partition).n_customers, n_customers);
            assert_eq!(recount(partition).n_customers, n_customers);
        }
    }
}
