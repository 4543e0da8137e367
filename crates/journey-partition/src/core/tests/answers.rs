//! No answer leaves before what it depends on is applied.

use journey_customer::kernel::Reply;

use super::harness::{CoreHarness, ingest};
use crate::core::{Answer, Input, Refusal};
use crate::journal::ProposeResult;

fn is_duplicate(answer: Option<&Answer>) -> bool {
    matches!(
        answer,
        Some(Answer::Done {
            reply: Reply::Duplicate,
            ..
        })
    )
}

#[test]
fn a_duplicate_of_an_event_in_flight_waits_for_it() {
    let mut harness = CoreHarness::leading();
    let first = harness.send("ann", "seen", "1");
    let second = harness.send("ann", "seen", "1");
    assert!(harness.answer(first).is_none() && harness.answer(second).is_none());
    let confirmation = harness.confirmations.pop_front().expect("one is asked for");
    let leads = true;
    harness.input(Input::LeadershipConfirmed {
        confirmation,
        leads,
    });
    assert!(
        harness.answer(second).is_none(),
        "leadership is proven, the first is not applied"
    );
    harness.commit();
    assert!(matches!(
        harness.answer(first),
        Some(Answer::Done {
            reply: Reply::Accepted,
            ..
        })
    ));
    assert!(is_duplicate(harness.answer(second)));
    let Some(Answer::Done { lsn, .. }) = harness.answer(second) else {
        panic!("a duplicate has a place");
    };
    assert_eq!(*lsn, harness.committed.lock().control.applied);
    assert_eq!(harness.n_accepted(), 1);
}

#[test]
fn a_duplicate_of_an_event_in_flight_waits_for_proof_of_leadership_too() {
    let mut harness = CoreHarness::leading();
    harness.send("ann", "seen", "1");
    let second = harness.send("ann", "seen", "1");
    harness.commit();
    assert!(
        harness.answer(second).is_none(),
        "leadership is not proven since it came"
    );
    harness.commit_all();
    assert!(is_duplicate(harness.answer(second)));
}

#[test]
fn a_duplicate_of_an_event_that_is_lost_is_not_answered_duplicate() {
    let mut harness = CoreHarness::leading();
    let first = harness.send("ann", "seen", "1");
    let second = harness.send("ann", "seen", "1");
    let (proposal, _) = harness.proposed.pop_front().unwrap();
    harness.report(proposal, ProposeResult::Lost);
    for ticket in [first, second] {
        assert_eq!(
            harness.answer(ticket),
            Some(&Answer::Refused(Refusal::OutcomeUnknown))
        );
    }
    let again = harness.send("ann", "seen", "1");
    harness.commit_all();
    assert!(matches!(
        harness.answer(again),
        Some(Answer::Done {
            reply: Reply::Accepted,
            ..
        })
    ));
}

#[test]
fn an_answer_without_facts_is_released_by_the_next_batch_of_the_session() {
    let mut harness = CoreHarness::leading();
    harness.send("ann", "seen", "1");
    harness.commit_all();
    let commands = vec![
        ingest("ann", "seen", "1", harness.now),
        ingest("bob", "seen", "2", harness.now),
    ];
    let ticket = harness.submit(commands);
    assert!(
        harness.confirmations.is_empty(),
        "the batch with bob's event proves leadership"
    );
    harness.commit();
    let answers = &harness.answers[&ticket];
    assert!(is_duplicate(answers.first()));
    assert!(matches!(
        answers[1],
        Answer::Done {
            reply: Reply::Accepted,
            ..
        }
    ));
}

#[test]
fn an_answer_without_facts_is_not_released_by_a_batch_proposed_before_it() {
    let mut harness = CoreHarness::leading();
    harness.send("ann", "seen", "1");
    harness.commit_all();
    harness.send("bob", "seen", "2");
    let ticket = harness.send("ann", "seen", "1");
    harness.commit();
    assert!(harness.answer(ticket).is_none());
    assert_eq!(harness.confirmations.len(), 1);
    harness.commit_all();
    assert!(is_duplicate(harness.answer(ticket)));
}

#[test]
fn one_proof_of_leadership_is_shared_and_later_arrivals_wait_for_the_next() {
    let mut harness = CoreHarness::leading();
    let first = harness.read();
    let second = harness.read();
    let third = harness.read();
    assert_eq!(harness.confirmations.len(), 1, "at most one is under way");
    let confirmation = harness.confirmations.pop_front().unwrap();
    harness.input(Input::LeadershipConfirmed {
        confirmation,
        leads: true,
    });
    assert_eq!(harness.reads.get(&first), Some(&Ok(())));
    assert!(
        !harness.reads.contains_key(&second),
        "it came after the proof was asked for"
    );
    assert_eq!(harness.confirmations.len(), 1);
    harness.commit_all();
    assert_eq!(
        (harness.reads.get(&second), harness.reads.get(&third)),
        (Some(&Ok(())), Some(&Ok(())))
    );
}

#[test]
fn leadership_that_cannot_be_proven_ends_the_session() {
    let mut harness = CoreHarness::leading();
    let n_sessions = harness.core.counters().n_sessions;
    let read = harness.read();
    let confirmation = harness.confirmations.pop_front().unwrap();
    harness.input(Input::LeadershipConfirmed {
        confirmation,
        leads: false,
    });
    assert_eq!(
        harness.reads.get(&read),
        Some(&Err(Refusal::OutcomeUnknown))
    );
    harness.commit_all();
    assert_eq!(harness.core.counters().n_sessions, n_sessions + 1);
}

#[test]
fn a_failed_read_does_not_fail_the_writes_in_flight() {
    let mut harness = CoreHarness::leading();
    let n_sessions = harness.core.counters().n_sessions;
    let read = harness.read();
    let before = harness.send("ann", "seen", "1");
    let confirmation = harness.confirmations.pop_front().unwrap();
    harness.input(Input::LeadershipConfirmed {
        confirmation,
        leads: false,
    });
    assert!(harness.reads[&read].is_err());
    let after = harness.send("ann", "seen", "2");
    harness.commit_all();
    for answer in [before, after].map(|ticket| harness.answer(ticket)) {
        assert!(matches!(answer, Some(Answer::Done { .. })), "{answer:?}");
    }
    assert_eq!(harness.n_accepted(), 2);
    assert_eq!(harness.core.counters().n_sessions, n_sessions + 1);
}

#[test]
fn a_rejection_waits_for_proof_like_any_answer() {
    let mut harness = CoreHarness::leading();
    harness.now = harness.now.plus(journey_types::TimeSpan::from_secs(1));
    let too_far = harness.now.plus(journey_types::TimeSpan::from_days(3));
    let ticket = harness.submit(vec![ingest("ann", "seen", "1", too_far)]);
    assert!(harness.answer(ticket).is_none());
    harness.commit_all();
    assert!(
        matches!(harness.answer(ticket), Some(Answer::Rejected(_))),
        "{:?}",
        harness.answers
    );
}

#[test]
fn an_empty_submission_is_answered_at_once() {
    let mut harness = CoreHarness::leading();
    let ticket = harness.submit(Vec::new());
    assert_eq!(harness.answers[&ticket], []);
}
