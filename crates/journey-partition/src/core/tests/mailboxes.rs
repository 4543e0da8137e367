//! Mailboxes, fairness between customers, passivation.

use journey_customer::kernel::{FactBody, Reply, TurnFact};
use journey_customer::profile::HistoryFact;
use journey_types::TimeSpan;
use journey_types::limits::CUSTOMER_MAILBOX_MAX;

use super::harness::{CoreHarness, ingest, key};
use crate::core::{Answer, Lifecycle, Refusal};

#[test]
fn a_full_mailbox_refuses_hot_customer_and_others_go_on() {
    let mut harness = CoreHarness::leading();
    let flood =
        (0..CUSTOMER_MAILBOX_MAX + 10).map(|n| ingest("hot", "seen", &n.to_string(), harness.now));
    let ticket = harness.submit(flood.collect());
    let other = harness.send("cool", "seen", "1");
    harness.commit_all();
    let answers = &harness.answers[&ticket];
    let n_accepted = answers
        .iter()
        .filter(|answer| {
            matches!(
                answer,
                Answer::Done {
                    reply: Reply::Accepted,
                    ..
                }
            )
        })
        .count();
    let hot = Refusal::HotCustomer {
        n_waiting: CUSTOMER_MAILBOX_MAX,
    };
    let n_refused = answers
        .iter()
        .filter(|answer| **answer == Answer::Refused(hot.clone()))
        .count();
    assert_eq!((n_accepted, n_refused), (CUSTOMER_MAILBOX_MAX, 10));
    assert!(matches!(harness.answer(other), Some(Answer::Done { .. })));
}

#[test]
fn commands_of_one_customer_keep_their_order() {
    let mut harness = CoreHarness::leading();
    let commands = (0..20)
        .map(|n| ingest("ann", "seen", &n.to_string(), harness.now))
        .collect();
    harness.submit(commands);
    harness.commit_all();
    let committed = harness.committed.lock();
    let ids = committed
        .facts
        .iter()
        .filter_map(|(_, fact)| match &fact.body {
            FactBody::History(HistoryFact::EventAccepted { event, .. }) => {
                Some(event.id.as_str().to_owned())
            }
            _ => None,
        });
    let expected: Vec<String> = (0..20).map(|n| n.to_string()).collect();
    assert_eq!(ids.collect::<Vec<_>>(), expected);
}

#[test]
fn a_customer_goes_through_its_lifecycle() {
    let mut harness = CoreHarness::leading();
    assert_eq!(harness.core.lifecycle(&key("ann")), Lifecycle::Passive);
    harness.send("ann", "seen", "1");
    assert_eq!(
        harness.core.lifecycle(&key("ann")),
        Lifecycle::AwaitingCommit
    );
    harness.send("ann", "seen", "2");
    harness.commit_all();
    assert_eq!(harness.core.lifecycle(&key("ann")), Lifecycle::Idle);
}

#[test]
fn customers_unused_for_longest_are_passivated_and_come_back_as_they_were() {
    let mut harness = CoreHarness::with(|options| options.hosted_customers_max = 3).lead();
    for n in 0..10 {
        harness.send(&format!("customer{n}"), "seen", "1");
        harness.commit_all();
    }
    assert_eq!(harness.core.status(harness.now).n_hosted, 3);
    assert_eq!(
        harness.core.lifecycle(&key("customer0")),
        Lifecycle::Passive
    );
    assert_eq!(harness.core.lifecycle(&key("customer9")), Lifecycle::Idle);
    let again = harness.send("customer0", "seen", "1");
    harness.commit_all();
    assert!(matches!(
        harness.answer(again),
        Some(Answer::Done {
            reply: Reply::Duplicate,
            ..
        })
    ));
}

#[test]
fn large_customers_are_passivated_by_their_bytes() {
    let mut harness = CoreHarness::leading();
    harness.core.customers.limit_size_bytes(1024 * 1024);
    for n in 0..20 {
        harness.send(&format!("customer{n:02}"), "grow_100", "1");
        harness.commit_all();
    }
    let n_hosted = harness.core.status(harness.now).n_hosted;
    assert!((8..=10).contains(&n_hosted), "{n_hosted}");
    assert_eq!(harness.core.lifecycle(&key("customer19")), Lifecycle::Idle);
}

#[test]
fn states_that_the_replica_has_room_for_stay_at_no_cost_until_it_has_none() {
    let mut harness = CoreHarness::leading();
    harness.core.customers.limit_size_bytes(1024 * 1024);
    harness.committed.lock().room_size_bytes = 10 * 1024 * 1024;
    for n in 0..20 {
        harness.send(&format!("customer{n:02}"), "grow_100", "1");
        harness.commit_all();
    }
    assert_eq!(harness.core.status(harness.now).n_hosted, 20);
    harness.committed.lock().room_size_bytes = 0;
    harness.send("customer00", "seen", "2");
    harness.commit_all();
    let n_hosted = harness.core.status(harness.now).n_hosted;
    assert!((8..=10).contains(&n_hosted), "{n_hosted}");
}

#[test]
fn where_memory_is_crowded_a_storm_passes_through_and_the_busy_stay() {
    let mut harness = CoreHarness::leading();
    for customer in ["ann", "bob"] {
        harness.send(customer, "wait_a_minute", "1");
    }
    harness.commit_all();
    assert_eq!(harness.core.status(harness.now).n_hosted, 2);

    harness.pass(TimeSpan::from_ms(59_995));
    harness.send("bob", "seen", "2");
    harness.commit_all();
    harness.committed.lock().is_crowded = true;
    harness.pass(TimeSpan::from_ms(10));
    harness.commit_all();
    assert_eq!(harness.n_fired(), 2);
    assert_eq!(harness.core.lifecycle(&key("ann")), Lifecycle::Passive);
    assert_eq!(harness.core.lifecycle(&key("bob")), Lifecycle::Idle);

    // Who comes again soon stays.
    harness.send("ann", "seen", "2");
    harness.commit_all();
    assert_eq!(harness.core.lifecycle(&key("ann")), Lifecycle::Idle);
}

#[test]
fn a_packed_transient_activation_has_its_next_turns_on_that_state() {
    let mut harness = CoreHarness::leading();
    harness.committed.lock().is_crowded = true;
    let tickets = ["1", "2", "3"].map(|id| harness.send("ann", "seen", id));
    let repeat = harness.send("ann", "seen", "1");
    harness.commit();
    assert_ne!(harness.core.lifecycle(&key("ann")), Lifecycle::Passive);
    harness.commit_all();
    assert!(tickets.iter().all(|it| harness.answer(*it).is_some()));
    assert_eq!(harness.core.counters().n_duplicates, 1, "{repeat:?}");
    assert_eq!(harness.n_accepted(), 3);
}

#[test]
fn a_turn_that_paused_goes_on_before_other_commands() {
    let mut harness = CoreHarness::leading();
    let commands = vec![
        ingest("ann", "pause", "1", harness.now),
        ingest("ann", "seen", "2", harness.now),
    ];
    harness.submit(commands);
    harness.commit_all();
    let committed = harness.committed.lock();
    let kinds = committed.facts.iter().map(|(_, fact)| match &fact.body {
        FactBody::Created { .. } => "born",
        FactBody::History(HistoryFact::EventAccepted { .. }) => "accepted",
        FactBody::Turn(TurnFact::Paused { .. }) => "paused",
        FactBody::Turn(TurnFact::Resumed) => "resumed",
        _ => "other",
    });
    let kinds: Vec<_> = kinds.collect();
    assert_eq!(kinds, ["born", "accepted", "paused", "resumed", "accepted"]);
}

#[test]
fn a_paused_turn_of_a_former_leader_goes_on_by_itself() {
    let mut harness = CoreHarness::leading();
    harness.send("ann", "pause", "1");
    let (proposal, entry) = harness.proposed.pop_front().unwrap();
    harness.apply(entry.entry());
    harness.report(proposal, crate::journal::ProposeResult::Lost);
    harness.commit_all();
    harness.pass(TimeSpan::from_ms(5));
    assert_eq!(
        harness.n_facts(|body| *body == FactBody::Turn(TurnFact::Resumed)),
        1
    );
}

#[test]
fn cold_customers_come_into_memory_at_a_bounded_rate_and_hot_ones_do_not_wait_for_them() {
    let mut harness =
        CoreHarness::with(|options| options.memory.cold_loads_per_second_max = Some(10)).lead();
    let n_cold = |harness: &CoreHarness| harness.core.counters().n_cold_activations;
    let herd = |harness: &CoreHarness, id: &str| {
        let commands = (0..30).map(|n| ingest(&format!("customer{n:02}"), "seen", id, harness.now));
        commands.collect::<Vec<_>>()
    };
    let commands = herd(&harness, "1");
    let first = harness.submit(commands);
    harness.commit_all();
    assert_eq!(n_cold(&harness), 10, "a second's worth");
    assert!(!harness.answers.contains_key(&first));
    harness.pass(TimeSpan::from_secs(1));
    assert!(
        (19..=20).contains(&n_cold(&harness)),
        "{}",
        n_cold(&harness)
    );
    harness.pass(TimeSpan::from_secs(2));
    assert_eq!(n_cold(&harness), 30);
    assert_eq!(harness.answers[&first].len(), 30);

    let commands = herd(&harness, "2");
    let second = harness.submit(commands);
    harness.commit_all();
    assert_eq!(harness.answers[&second].len(), 30, "they are in memory");
}
