//! Short delays cause no election and fail no write. A leader that is cut off is replaced, and
//! serves no read.

use std::collections::BTreeSet;
use std::time::Duration;

use journey_consensus::LeadershipProof;
use journey_types::PartitionId;
use tokio::sync::oneshot;

use super::Run;
use super::ledger::N_NODES;
use crate::SimOptions;
use crate::runtime::TICK;

fn serve(run: &mut Run, ms: u64) {
    run.serve(Duration::from_millis(ms), |_| {}).unwrap();
}

/// The node that leads the first partition.
fn leader(run: &Run) -> Option<usize> {
    run.machines.iter().position(|machine| {
        let local = machine.local(PartitionId::new(0));
        local.is_some_and(|it| it.handle.leads())
    })
}

fn assert_unnoticed(delays: impl FnOnce(&mut Run)) {
    let mut run = Run::new(&SimOptions::of_seed(0));
    run.converge().unwrap();
    serve(&mut run, 500);
    let n_elections = run.ledger.lock().counts["election"];
    delays(&mut run);
    run.converge().unwrap();
    let counts = run.ledger.lock().counts.clone();
    assert_eq!(counts["election"], n_elections, "{counts:?}");
    assert!(counts.contains_key("read"), "{counts:?}");
    assert!(!counts.contains_key("write failed"), "{counts:?}");
}

#[test]
fn a_round_trip_can_take_longer_than_the_heartbeat_interval() {
    assert_unnoticed(|run| {
        run.network.set_latency(Duration::from_millis(30));
        serve(run, 1_000);
        // Without writes, only heartbeats renew the lease.
        run.idle_for(Duration::from_secs(3)).unwrap();
        serve(run, 1_000);
        assert_eq!(run.ledger.lock().counts.get("read failed"), None);
    });
}

/// A read can fail during the delay. A node retries it, but this client does not.
#[test]
fn a_leader_survives_responses_that_arrive_after_its_lease() {
    assert_unnoticed(|run| {
        for node in 0..N_NODES {
            let inbound = (0..N_NODES).map(|other| (other, node));
            // The delay outlasts the lease and the timeout of its last heartbeat.
            run.network.set_faults(inbound.clone().collect(), false);
            run.idle_for(Duration::from_millis(650)).unwrap();
            run.heal();
            serve(run, 1_000);
            run.network.set_faults(inbound.collect(), false);
            serve(run, 450);
            run.heal();
            serve(run, 1_000);
        }
    });
}

#[test]
fn a_leader_that_receives_nothing_is_replaced() {
    let mut run = Run::new(&SimOptions::of_seed(0));
    run.converge().unwrap();
    let old = leader(&run).unwrap();
    let inbound = (0..N_NODES).map(|other| (other, old));
    run.network.set_faults(inbound.collect(), false);
    serve(&mut run, 5_000);
    assert!(leader(&run).is_some_and(|new| new != old));
}

/// The first late acknowledgment commits an entry, so the leader sends the commit index to the
/// other follower. That follower's late acknowledgment must not count as a response to this
/// request.
#[test]
fn late_acknowledgments_neither_renew_a_lease_nor_confirm_a_read() {
    let mut run = Run::new(&SimOptions::of_seed(0));
    run.converge().unwrap();
    serve(&mut run, 500);
    let old = leader(&run).unwrap();
    let local = run.machines[old].local(PartitionId::new(0)).unwrap();
    let inbound = (0..N_NODES).map(|other| (other, old));
    run.network.set_faults(inbound.collect(), false);
    serve(&mut run, 250);
    // The followers are cut off from each other too, so that no new leader informs the old one.
    let links = (0..N_NODES).flat_map(|from| (0..N_NODES).map(move |to| (from, to)));
    let mut cut: BTreeSet<_> = links.collect();
    run.network.set_faults(cut.clone(), false);
    run.idle_for(Duration::from_millis(300)).unwrap();
    let before = local.group.metrics();
    assert!(before.applied_index < before.last_index, "{before:?}");

    let (done, mut proof) = oneshot::channel();
    local
        .group
        .confirm_leadership(Box::new(|it| drop(done.send(it))));
    for follower in (0..N_NODES).filter(|it| *it != old) {
        cut.remove(&(follower, old));
        run.network.set_faults(cut.clone(), false);
        run.idle_for(Duration::from_millis(75)).unwrap();
        let ((done, mut holds_lease), group) = (oneshot::channel(), local.group.clone());
        run.machines[old].spawn(async move { done.send(group.holds_lease()).unwrap() });
        run.idle_for(TICK).unwrap();
        assert_eq!(holds_lease.try_recv(), Ok(false), "after node {follower}");
    }
    assert_eq!(local.group.applied_index(), before.last_index);
    run.idle_for(Duration::from_secs(1)).unwrap();
    let proof = proof.try_recv();
    assert!(
        matches!(proof, Ok(LeadershipProof::Refused(_))),
        "{proof:?}"
    );
}
