//! Panics of one customer's turn.

use journey_customer::kernel::{Command, Reply};
use journey_types::TimeSpan;

use super::harness::{CoreHarness, ingest, key};
use crate::core::limits::QUARANTINED_COMMANDS_MAX;
use crate::core::{Answer, Input, Lifecycle, Refusal};

#[test]
fn a_poison_event_is_quarantined_and_its_customer_goes_on() {
    let mut harness = CoreHarness::leading();
    harness.send("ann", "seen", "0");
    harness.commit_all();
    let commands = vec![
        ingest("ann", "poison", "1", harness.now),
        ingest("ann", "seen", "2", harness.now),
        ingest("bob", "seen", "3", harness.now),
    ];
    let ticket = harness.submit(commands);
    harness.commit_all();
    let answers = &harness.answers[&ticket];
    let Answer::Refused(Refusal::Quarantined { reason, kept }) = &answers[0] else {
        panic!("{answers:?}");
    };
    let kept = kept.as_ref().unwrap();
    let (generation, entry) = (kept.generation, kept.entry);
    assert_eq!(reason, "poisoned");
    assert!(matches!(answers[1], Answer::Done { .. }));
    assert!(matches!(answers[2], Answer::Done { .. }));
    let ann = harness.state("ann");
    assert_eq!(generation, ann.generation);
    let command = &ann.incidents.quarantined[&entry];
    assert_eq!(
        (command.kind.as_str(), command.reason.as_str()),
        ("ingest", "poisoned")
    );
    let event = command.event.as_ref().unwrap();
    assert_eq!((event.id.as_str(), event.name.as_str()), ("1", "poison"));
    assert_eq!(harness.n_accepted(), 3);
}

#[test]
fn a_command_that_panicked_is_answered_when_it_is_kept_and_outlives_the_core() {
    let mut harness = CoreHarness::leading();
    let ticket = harness.send("ann", "poison", "1");
    assert_eq!(harness.answer(ticket), None, "it is not in the journal yet");
    harness.commit_all();
    assert!(matches!(
        harness.answer(ticket),
        Some(Answer::Refused(Refusal::Quarantined { kept: Some(_), .. }))
    ));
    harness.input(Input::LeadershipLost);
    harness.input(Input::LeadershipGained);
    harness.commit_all();
    let ann = harness.state("ann");
    let (entry, generation) = (
        *ann.incidents.quarantined.keys().next().unwrap(),
        ann.generation,
    );
    // By the law itself, which has nothing against this event.
    let replay = Command::ReplayQuarantined { generation, entry };
    let replayed = harness.submit(vec![(key("ann"), replay)]);
    harness.commit_all();
    assert!(matches!(
        harness.answers[&replayed][0],
        Answer::Done {
            reply: Reply::Replayed { .. },
            ..
        }
    ));
    assert!(harness.state("ann").incidents.quarantined.is_empty());
}

fn parked() -> CoreHarness {
    let mut harness = CoreHarness::leading();
    for n in 0..3 {
        harness.send("ann", "poison", &n.to_string());
        harness.commit_all();
    }
    assert_eq!(harness.core.lifecycle(&key("ann")), Lifecycle::Quarantined);
    harness
}

fn refused() -> Answer {
    let reason = "poisoned".to_owned();
    Answer::Refused(Refusal::CustomerParked { reason })
}

#[test]
fn three_panics_in_a_minute_park_the_customer_until_it_is_released() {
    let mut harness = parked();
    assert_eq!(harness.core.status(harness.now).n_parked, 1);
    let of_ann = harness.send("ann", "seen", "a");
    let of_bob = harness.send("bob", "seen", "b");
    harness.commit_all();
    assert_eq!(harness.answer(of_ann), Some(&refused()));
    assert!(matches!(harness.answer(of_bob), Some(Answer::Done { .. })));
    for was_parked in [true, false] {
        let released = harness.release("ann");
        harness.commit_all();
        let Some(Answer::Done { reply, .. }) = harness.answer(released) else {
            panic!("{:?}", harness.answer(released));
        };
        assert_eq!(*reply, Reply::Released { was_parked });
    }
    let again = harness.send("ann", "seen", "a");
    harness.commit_all();
    assert!(matches!(harness.answer(again), Some(Answer::Done { .. })));
    assert_eq!(harness.core.status(harness.now).n_parked, 0);
    // The count begins anew.
    harness.send("ann", "poison", "9");
    harness.commit_all();
    assert_eq!(harness.core.lifecycle(&key("ann")), Lifecycle::Idle);
}

#[test]
fn a_refusal_by_a_parking_leaves_only_when_that_is_applied() {
    let mut harness = CoreHarness::leading();
    let commands = (0..3).map(|n| ingest("ann", "poison", &n.to_string(), harness.now));
    harness.submit(commands.collect());
    let refused_one = harness.send("ann", "seen", "a");
    let confirmations = std::mem::take(&mut harness.confirmations);
    for confirmation in confirmations {
        let leads = true;
        harness.input(Input::LeadershipConfirmed {
            confirmation,
            leads,
        });
    }
    assert_eq!(
        harness.answer(refused_one),
        None,
        "the parking may yet fall"
    );
    harness.commit_all();
    assert_eq!(harness.answer(refused_one), Some(&refused()));
}

#[test]
fn a_parking_that_falls_with_its_session_did_not_happen() {
    let mut harness = CoreHarness::leading();
    let commands = (0..3).map(|n| ingest("ann", "poison", &n.to_string(), harness.now));
    let ticket = harness.submit(commands.collect());
    harness.input(Input::LeadershipLost);
    harness.proposed.clear();
    assert_eq!(
        harness.answers[&ticket].last(),
        Some(&Answer::Refused(Refusal::OutcomeUnknown))
    );
    harness.input(Input::LeadershipGained);
    harness.commit_all();
    let again = harness.send("ann", "seen", "a");
    harness.commit_all();
    assert!(matches!(harness.answer(again), Some(Answer::Done { .. })));
}

#[test]
fn a_customer_whose_poison_cannot_be_kept_is_parked_all_the_same() {
    let mut harness = CoreHarness::leading();
    harness.fill_quarantine();
    for n in 0..3 {
        harness.send("ann", "poison", &n.to_string());
        harness.commit_all();
    }
    assert!(harness.state("ann").incidents.quarantined.is_empty());
    assert_eq!(harness.core.quarantined().count(), 3);
    let of_ann = harness.send("ann", "seen", "a");
    harness.commit_all();
    assert_eq!(harness.answer(of_ann), Some(&refused()));
    harness.release("ann");
    let again = harness.send("ann", "seen", "a");
    harness.commit_all();
    assert!(matches!(harness.answer(again), Some(Answer::Done { .. })));
}

#[test]
fn a_parked_customer_is_passivated_and_stays_parked() {
    let mut harness = CoreHarness::with(|options| options.hosted_customers_max = 1).lead();
    for n in 0..3 {
        harness.send("ann", "poison", &n.to_string());
        harness.commit_all();
    }
    harness.send("bob", "seen", "b");
    harness.commit_all();
    assert_eq!(harness.core.lifecycle(&key("ann")), Lifecycle::Passive);
    let of_ann = harness.send("ann", "seen", "a");
    harness.commit_all();
    assert_eq!(harness.answer(of_ann), Some(&refused()));
}

#[test]
fn panics_that_lie_apart_do_not_park() {
    let mut harness = CoreHarness::leading();
    for n in 0..5 {
        harness.send("ann", "poison", &n.to_string());
        harness.commit_all();
        harness.pass(TimeSpan::from_secs(40));
    }
    assert_eq!(harness.core.lifecycle(&key("ann")), Lifecycle::Idle);
    assert_eq!(harness.core.counters().n_quarantined, 5);
}

#[test]
fn the_list_of_quarantined_commands_is_bounded_and_says_what_it_forgot() {
    let mut harness = CoreHarness::leading();
    harness.fill_quarantine();
    for n in 0..QUARANTINED_COMMANDS_MAX + 5 {
        harness.send(&format!("customer{n}"), "poison", "1");
    }
    harness.commit_all();
    assert_eq!(harness.core.quarantined().count(), QUARANTINED_COMMANDS_MAX);
    assert_eq!(harness.core.quarantined().next().unwrap().number, 6);
    assert_eq!(harness.core.counters().n_quarantined_forgotten, 5);
}

#[test]
fn a_parked_customer_stays_parked_over_a_session() {
    let mut harness = parked();
    harness.input(Input::LeadershipLost);
    harness.input(Input::LeadershipGained);
    harness.commit_all();
    let of_ann = harness.send("ann", "seen", "a");
    harness.commit_all();
    assert_eq!(harness.answer(of_ann), Some(&refused()));
    assert_eq!(harness.core.lifecycle(&key("ann")), Lifecycle::Quarantined);
}
