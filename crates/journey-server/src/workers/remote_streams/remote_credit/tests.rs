//! Tests lending and recalling a worker's credit, and reclaiming it when a stream breaks.

use journey_types::{PartitionId, TimeSpan};
use tokio::sync::mpsc;
use tokio_util::sync::CancellationToken;

use super::*;

type Requests = mpsc::Receiver<wire::WorkRequest>;

const fn at(ms: i64) -> Timestamp {
    Timestamp::from_unix_ms(ms)
}

fn leader(node: u64) -> Leader {
    Leader {
        node: NodeId::new(node),
        address: format!("127.0.0.1:770{node}"),
    }
}

/// A table in which these other nodes lead a partition each.
fn table(nodes: &[u64]) -> RouteTable {
    let leaders = nodes.iter().map(|node| leader(*node));
    let partitions = (0..).map(PartitionId::new);
    RouteTable {
        own: Some(NodeId::new(1)),
        addresses: leaders
            .map(|leader| (leader.node, leader.address))
            .collect(),
        leaders: partitions
            .zip(nodes.iter().map(|node| NodeId::new(*node)))
            .collect(),
        ..RouteTable::default()
    }
}

/// Opens a stream with credit, and returns the receiver of its requests.
fn open(remote: &mut RemoteCredit, node: u64, generation: u64, credit: u32) -> Requests {
    let (requests, queue) = mpsc::channel(16);
    let Leader { node, address } = leader(node);
    let ends = CancellationToken::new().drop_guard();
    let stream = ForwardedStream::new(generation, address, credit, requests, ends);
    remote.opened(node, stream);
    queue
}

fn received(node: u64, generation: u64, incoming: ForwardedMessage) -> ReceivedMessage {
    ReceivedMessage {
        node: NodeId::new(node),
        generation,
        incoming,
    }
}

fn effect(id: &str, until_ms: i64) -> ForwardedMessage {
    let until = Some(journey_wire::timestamp_to_wire(at(until_ms)));
    let effect = wire::Effect {
        effect_id: id.to_owned(),
        attempt: 1,
        until,
        ..Default::default()
    };
    ForwardedMessage::Effect(Box::new(effect), Unsent::default())
}

fn outcome(id: &str) -> wire::Outcome {
    wire::Outcome {
        effect_id: id.to_owned(),
        attempt: 1,
        ..Default::default()
    }
}

fn result(id: &str, retry: bool, reason: &str) -> wire::OutcomeResult {
    wire::OutcomeResult {
        effect_id: id.to_owned(),
        attempt: 1,
        retry,
        reason: reason.to_owned(),
        ..Default::default()
    }
}

fn ledger(n_credit: u32) -> Ledger {
    Ledger::new(n_credit, at(0))
}

/// The credit available to local partitions.
fn here(ledger: &Ledger) -> u32 {
    ledger.credit().left()
}

#[test]
fn nodes_that_lead_get_their_share_and_no_credit_is_made() {
    let (mut remote, mut ledger) = (RemoteCredit::default(), ledger(10));
    let to_open = remote.even_out(vec![leader(2), leader(3)], &mut ledger);
    let shares: Vec<u32> = to_open.iter().map(|(_, credit)| *credit).collect();
    assert_eq!(shares, [3, 3]);
    assert_eq!(here(&ledger), 4, "the rest stays");
}

#[test]
fn the_least_of_credit_still_goes_to_one_node_that_leads() {
    let (mut remote, mut ledger) = (RemoteCredit::default(), ledger(1));
    let to_open = remote.even_out(vec![leader(2), leader(3)], &mut ledger);
    assert_eq!(to_open.len(), 1);
    assert_eq!((to_open[0].1, here(&ledger)), (1, 0));
}

#[test]
fn idle_credit_is_called_back_when_there_is_none_here_and_lent_where_it_is_used_up() {
    let (mut remote, mut ledger) = (RemoteCredit::default(), ledger(4));
    ledger.withdraw();
    let mut to_two = open(&mut remote, 2, 1, 4);
    assert!(
        remote.even_out(vec![leader(3)], &mut ledger).is_empty(),
        "nothing to lend"
    );
    let asked = to_two.try_recv().unwrap().request;
    assert!(matches!(asked, Some(WorkMessage::Recall(_))), "{asked:?}");
    remote.even_out(Vec::new(), &mut ledger);
    assert!(to_two.try_recv().is_err(), "asked once at a time");
    remote.take(received(2, 1, ForwardedMessage::Recalled(4)), &mut ledger);
    assert_eq!((remote.n_credit(), here(&ledger)), (0, 4));
    // Now node 3 has its share, and node 2, which has none left, too.
    let to_open = remote.even_out(vec![leader(3)], &mut ledger);
    assert_eq!(to_open[0].1, 1);
    let lent_again = to_two.try_recv().unwrap().request;
    assert!(matches!(
        lent_again,
        Some(WorkMessage::Credit(wire::Credit { more: 1 }))
    ));
    assert_eq!(here(&ledger), 2);
}

#[test]
fn a_stream_that_hands_out_is_not_called_back() {
    let (mut remote, mut ledger) = (RemoteCredit::default(), ledger(4));
    ledger.withdraw();
    let mut to_two = open(&mut remote, 2, 1, 4);
    remote.take(received(2, 1, effect("e1", 30_000)), &mut ledger);
    remote.even_out(Vec::new(), &mut ledger);
    assert!(
        to_two.try_recv().is_err(),
        "it was active since the last look"
    );
    remote.even_out(Vec::new(), &mut ledger);
    assert!(to_two.try_recv().is_ok());
}

#[test]
fn an_outcome_goes_back_the_way_its_effect_came() {
    let (mut remote, mut ledger) = (RemoteCredit::default(), ledger(4));
    let mut to_two = open(&mut remote, 2, 1, 2);
    remote.take(received(2, 1, effect("e1", 30_000)), &mut ledger);
    let others = remote.send_back(vec![outcome("e1"), outcome("foreign")]);
    assert_eq!(others, [outcome("foreign")]);
    let Some(WorkMessage::Outcomes(sent)) = to_two.try_recv().unwrap().request else {
        panic!("no outcomes");
    };
    assert_eq!(sent.outcomes, [outcome("e1")]);
    let results = ForwardedMessage::Results(vec![result("e1", false, "")]);
    let RemoteEvent::Results(answered, other_ways) =
        remote.take(received(2, 1, results), &mut ledger)
    else {
        panic!("no results");
    };
    assert_eq!((answered.len(), other_ways.len()), (1, 0));
}

#[test]
fn an_outcome_whose_leader_has_moved_goes_another_way_instead_of_failing() {
    let (mut remote, mut ledger) = (RemoteCredit::default(), ledger(4));
    let _to_two = open(&mut remote, 2, 1, 2);
    remote.take(received(2, 1, effect("e1", 30_000)), &mut ledger);
    remote.send_back(vec![outcome("e1")]);
    let moved = ForwardedMessage::Results(vec![result("e1", true, "NOT_LEADER: node 3 leads")]);
    let RemoteEvent::Results(answered, other_ways) =
        remote.take(received(2, 1, moved), &mut ledger)
    else {
        panic!("no results");
    };
    assert!(answered.is_empty(), "the worker hears of it when it stands");
    assert_eq!(other_ways, [outcome("e1")]);
}

#[test]
fn a_stream_that_breaks_gives_back_what_is_unused_and_keeps_what_was_handed_out() {
    let (mut remote, mut ledger) = (RemoteCredit::default(), ledger(5));
    let _to_two = open(&mut remote, 2, 1, 5);
    ledger.withdraw();
    for id in ["e1", "e2", "e3"] {
        remote.take(received(2, 1, effect(id, 30_000)), &mut ledger);
    }
    remote.send_back(vec![outcome("e2")]);
    let RemoteEvent::Results(_, other_ways) =
        remote.take(received(2, 1, ForwardedMessage::Ended), &mut ledger)
    else {
        panic!("no results");
    };
    assert_eq!(other_ways, [outcome("e2")], "its result did not come back");
    assert_eq!(here(&ledger), 2, "two were unused");
    assert_eq!(remote.n_credit(), 3, "three are with the worker");
    // Settling through the route table frees the credit exactly once.
    remote.answered(&[result("e2", false, "")], &mut ledger);
    remote.answered(&[result("e2", false, "")], &mut ledger);
    remote.answered(
        &[result("e1", true, "NOT_LEADER: nobody leads")],
        &mut ledger,
    );
    assert_eq!((here(&ledger), remote.n_credit()), (3, 2));
    // An attempt without an outcome frees its credit when its claim expires.
    let table = table(&[2]);
    remote.forget_gone(&table, at(29_999), &mut ledger);
    assert_eq!(here(&ledger), 3);
    remote.forget_gone(&table, at(30_000), &mut ledger);
    assert_eq!((here(&ledger), remote.n_credit()), (5, 0));
}

#[test]
fn what_an_older_stream_to_the_same_node_still_says_counts_for_nothing() {
    let (mut remote, mut ledger) = (RemoteCredit::default(), ledger(2));
    ledger.withdraw();
    let _first = open(&mut remote, 2, 1, 2);
    remote.take(received(2, 1, ForwardedMessage::Ended), &mut ledger);
    ledger.withdraw();
    let _second = open(&mut remote, 2, 2, 2);
    let late = remote.take(received(2, 1, effect("e1", 30_000)), &mut ledger);
    assert!(matches!(late, RemoteEvent::Nothing), "its claim runs out");
    remote.take(received(2, 1, ForwardedMessage::Ended), &mut ledger);
    assert_eq!((here(&ledger), remote.n_credit()), (0, 2));
}

#[test]
fn a_node_that_left_takes_no_credit_with_it() {
    let (mut remote, mut ledger) = (RemoteCredit::default(), ledger(4));
    ledger.withdraw();
    let _to_two = open(&mut remote, 2, 1, 4);
    remote.forget_gone(
        &table(&[3]),
        at(0).plus(TimeSpan::from_secs(1)),
        &mut ledger,
    );
    assert_eq!((here(&ledger), remote.n_credit()), (4, 0));
    assert!(remote.is_empty());
}

fn is_recalled(requests: &mut Requests) -> bool {
    let mut sent = std::iter::from_fn(|| requests.try_recv().ok());
    sent.any(|it| matches!(it.request, Some(WorkMessage::Recall(_))))
}

#[test]
fn credit_of_32_reaches_100_idle_nodes_in_eight_rounds() {
    let (mut remote, mut ledger) = (RemoteCredit::default(), ledger(32));
    let nodes: Vec<u64> = (2..=100).collect();
    let mut queues: BTreeMap<u64, Requests> = BTreeMap::new();
    for _ in 0..8 {
        remote.forget_gone(&table(&nodes), at(0), &mut ledger);
        let missing = nodes.iter().copied().filter(|it| !queues.contains_key(it));
        let missing: Vec<Leader> = missing.map(leader).collect();
        for (to, credit) in remote.even_out(missing, &mut ledger) {
            let node = to.node.get();
            queues.insert(node, open(&mut remote, node, 1, credit));
        }
        for (node, requests) in &mut queues {
            if is_recalled(requests) {
                let unused = ForwardedMessage::Recalled(1);
                remote.take(received(*node, 1, unused), &mut ledger);
            }
        }
        assert_eq!(here(&ledger) + remote.n_credit(), 32);
    }
    assert_eq!(queues.len(), nodes.len());
}

#[test]
fn credit_is_recalled_from_a_busy_node_only_while_another_node_has_none() {
    for n_local in [0, 1] {
        let (mut remote, mut ledger) = (RemoteCredit::default(), ledger(n_local));
        // The local partitions have a backlog too.
        assert_eq!(ledger.credit().withdraw(), n_local);
        let mut to_two = open(&mut remote, 2, 1, 1);
        remote.take(received(2, 1, effect("e1", 30_000)), &mut ledger);
        for _ in 0..4 {
            remote.forget_gone(&table(&[2]), at(0), &mut ledger);
            remote.even_out(Vec::new(), &mut ledger);
        }
        assert_eq!(is_recalled(&mut to_two), n_local == 0);
    }
}

#[test]
fn a_local_backlog_does_not_drain_the_credit_of_another_busy_node() {
    let (mut remote, mut ledger) = (RemoteCredit::default(), ledger(10));
    assert_eq!(ledger.credit().withdraw(), 10);
    let mut to_two = open(&mut remote, 2, 1, 10);
    // Node 3 is idle, so its credit was recalled.
    let _to_three = open(&mut remote, 3, 1, 0);
    for _ in 0..8 {
        remote.take(received(2, 1, effect("e1", 30_000)), &mut ledger);
        remote.forget_gone(&table(&[2, 3]), at(0), &mut ledger);
        remote.even_out(Vec::new(), &mut ledger);
    }
    assert!(!is_recalled(&mut to_two));
}

#[test]
fn the_only_busy_node_has_a_single_credit_most_of_the_time() {
    let (mut remote, mut ledger) = (RemoteCredit::default(), ledger(0));
    let mut to_two = open(&mut remote, 2, 1, 1);
    let mut to_three = open(&mut remote, 3, 1, 0);
    let mut n_busy = 0;
    for _ in 0..40 {
        if remote.streams()[&NodeId::new(2)].lent > 0 {
            n_busy += 1;
            remote.take(received(2, 1, effect("e1", 30_000)), &mut ledger);
            let results = ForwardedMessage::Results(vec![result("e1", false, "")]);
            remote.take(received(2, 1, results), &mut ledger);
        }
        remote.forget_gone(&table(&[2, 3]), at(0), &mut ledger);
        remote.even_out(Vec::new(), &mut ledger);
        for (node, requests) in [(2, &mut to_two), (3, &mut to_three)] {
            if is_recalled(requests) {
                let unused = ForwardedMessage::Recalled(1);
                remote.take(received(node, 1, unused), &mut ledger);
            }
        }
    }
    assert!(n_busy > 20, "{n_busy} of 40 rounds");
}
