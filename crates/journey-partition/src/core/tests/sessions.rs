//! Sessions and the chain.

use journey_codec::JournalEntry;
use journey_customer::kernel::Reply;
use journey_types::CatalogRevision;

use super::harness::{CoreHarness, catalog};
use crate::core::limits::PROPOSALS_IN_FLIGHT_MAX;
use crate::core::{Answer, Input, Refusal, Role};
use crate::journal::ProposeResult;

#[test]
fn nothing_is_decided_before_the_session_is_applied_here() {
    let mut harness = CoreHarness::following();
    harness.input(Input::LeadershipGained);
    let ticket = harness.send("ann", "seen", "1");
    assert_eq!(harness.proposed.len(), 1, "only the opening of the session");
    assert!(matches!(
        harness.proposed[0].1.entry(),
        JournalEntry::SessionOpened(_)
    ));
    harness.commit();
    assert!(harness.answer(ticket).is_none(), "decided, not committed");
    harness.commit();
    let Some(Answer::Done {
        reply: Reply::Accepted,
        lsn,
    }) = harness.answer(ticket)
    else {
        panic!("{:?}", harness.answers);
    };
    assert_eq!(*lsn, harness.committed.lock().control.applied);
}

#[test]
fn a_follower_refuses_and_a_leader_that_falls_refuses_what_it_has_not_decided() {
    let mut harness = CoreHarness::following();
    let early = harness.send("ann", "seen", "1");
    assert_eq!(
        harness.answer(early),
        Some(&Answer::Refused(Refusal::NotLeader))
    );
    harness.input(Input::LeadershipGained);
    let waiting = harness.send("ann", "seen", "1");
    harness.input(Input::LeadershipLost);
    assert_eq!(
        harness.answer(waiting),
        Some(&Answer::Refused(Refusal::NotLeader))
    );
}

#[test]
fn a_newer_catalog_is_adopted_before_anything_is_decided() {
    let mut harness = CoreHarness::following();
    harness.input(Input::CatalogOffered(catalog(4)));
    harness.input(Input::LeadershipGained);
    let ticket = harness.send("ann", "wait_a_minute", "1");
    harness.commit();
    assert_eq!(harness.proposed.len(), 1, "only the adoption");
    assert_eq!(
        harness.core.status(harness.now).catalog_revision,
        CatalogRevision::new(0)
    );
    harness.commit_all();
    assert_eq!(
        harness.core.status(harness.now).catalog_revision,
        CatalogRevision::new(4)
    );
    assert!(matches!(harness.answer(ticket), Some(Answer::Done { .. })));
    assert_eq!(
        harness.state("ann").instances.len(),
        1,
        "decided with the adopted catalog"
    );
}

#[test]
fn no_session_opens_behind_the_adopted_catalog() {
    let mut harness = CoreHarness::following();
    harness.committed.lock().control.catalog_revision = CatalogRevision::new(3);
    harness.input(Input::CatalogOffered(catalog(2)));
    harness.input(Input::LeadershipGained);
    assert!(harness.proposed.is_empty());
    let ticket = harness.send("ann", "seen", "1");
    harness.pass(crate::core::limits::CATALOG_WAIT_MAX);
    let Some(Answer::Refused(Refusal::NoSession { reason })) = harness.answer(ticket) else {
        panic!("{:?}", harness.answers);
    };
    assert!(reason.contains("behind catalog revision 3"), "{reason}");
    harness.input(Input::CatalogOffered(catalog(4)));
    harness.commit_all();
    assert!(matches!(
        harness.core.status(harness.now).role,
        Role::Leading { .. }
    ));
}

#[test]
fn commands_wait_for_the_documents_of_a_new_leader() {
    let mut harness = CoreHarness::following();
    harness.committed.lock().control.catalog_revision = CatalogRevision::new(3);
    harness.input(Input::CatalogOffered(catalog(2)));
    harness.input(Input::LeadershipGained);
    let ticket = harness.send("ann", "seen", "1");
    assert!(harness.answer(ticket).is_none());
    harness.input(Input::CatalogOffered(catalog(4)));
    harness.commit_all();
    assert!(matches!(harness.answer(ticket), Some(Answer::Done { .. })));
}

#[test]
fn no_session_opens_with_other_documents_under_the_adopted_revision() {
    let mut harness = CoreHarness::following();
    harness.committed.lock().control.catalog_revision = CatalogRevision::new(2);
    harness.committed.lock().control.catalog_digest = [9; 32];
    harness.input(Input::CatalogOffered(catalog(2)));
    harness.input(Input::LeadershipGained);
    assert!(harness.proposed.is_empty());
    assert!(matches!(
        harness.core.status(harness.now).role,
        Role::Waiting { .. }
    ));
}

#[test]
fn what_the_journal_refused_and_what_stood_behind_it_is_decided_again() {
    let mut harness = CoreHarness::leading();
    let refused = harness.send("ann", "seen", "1");
    let behind = harness.send("bob", "seen", "2");
    assert_eq!(harness.proposed.len(), 2);
    let (first, _) = harness.proposed.pop_front().unwrap();
    let (second, entry) = harness.proposed.pop_front().unwrap();
    // The journal takes the second one only; both reports come in the order of the proposals.
    let result = harness.apply(entry.entry());
    assert_eq!(result, ProposeResult::Superseded);
    harness.report(first, ProposeResult::Refused("stalled".to_owned()));
    harness.report(second, result);
    assert_eq!(harness.n_accepted(), 0, "what was accepted is void");
    harness.commit_all();
    for ticket in [refused, behind] {
        assert!(matches!(
            harness.answer(ticket),
            Some(Answer::Done {
                reply: Reply::Accepted,
                ..
            })
        ));
    }
    assert_eq!(harness.n_accepted(), 2);
}

#[test]
fn what_the_journal_had_before_a_refusal_has_its_own_outcome() {
    let mut harness = CoreHarness::leading();
    let before = harness.send("ann", "seen", "1");
    let refused = harness.send("ann", "seen", "2");
    let (first, entry) = harness.proposed.pop_front().unwrap();
    let (second, _) = harness.proposed.pop_front().unwrap();
    harness.report(second, ProposeResult::Refused("stalled".to_owned()));
    let late = harness.send("ann", "seen", "3");
    assert!(harness.proposed.is_empty(), "nothing is decided meanwhile");
    let result = harness.apply(entry.entry());
    harness.report(first, result);
    assert!(matches!(harness.answer(before), Some(Answer::Done { .. })));
    harness.commit_all();
    for ticket in [refused, late] {
        assert!(matches!(harness.answer(ticket), Some(Answer::Done { .. })));
    }
    assert_eq!(harness.n_accepted(), 3);
}

#[test]
fn an_event_whose_proposal_was_lost_is_a_duplicate_when_it_was_applied_after_all() {
    let mut harness = CoreHarness::leading();
    let lost = harness.send("ann", "seen", "1");
    let (proposal, entry) = harness.proposed.pop_front().unwrap();
    harness.apply(entry.entry());
    harness.report(proposal, ProposeResult::Lost);
    assert_eq!(
        harness.answer(lost),
        Some(&Answer::Refused(Refusal::OutcomeUnknown))
    );
    let again = harness.send("ann", "seen", "1");
    harness.commit_all();
    assert!(matches!(
        harness.answer(again),
        Some(Answer::Done {
            reply: Reply::Duplicate,
            ..
        })
    ));
    assert_eq!(harness.n_accepted(), 1);
}

#[test]
fn a_leader_whose_session_was_superseded_answers_nothing_of_it() {
    let mut harness = CoreHarness::leading();
    let ticket = harness.send("ann", "seen", "1");
    let other = JournalEntry::SessionOpened(journey_codec::SessionOpened { opener: 99 });
    harness.apply(&other);
    harness.commit();
    assert_eq!(
        harness.answer(ticket),
        Some(&Answer::Refused(Refusal::OutcomeUnknown))
    );
    assert_eq!(harness.committed.lock().n_void, 1);
    assert_eq!(harness.core.counters().n_superseded, 1);
}

#[test]
fn a_session_opening_that_was_overtaken_is_tried_again() {
    let mut harness = CoreHarness::following();
    harness.input(Input::LeadershipGained);
    let (proposal, entry) = harness.proposed.pop_front().unwrap();
    let result = harness.apply(entry.entry());
    let other = JournalEntry::SessionOpened(journey_codec::SessionOpened { opener: 99 });
    harness.apply(&other);
    harness.report(proposal, result);
    assert!(matches!(
        harness.core.status(harness.now).role,
        Role::Waiting { .. }
    ));
    harness.pass(journey_types::TimeSpan::from_secs(1));
    assert!(matches!(
        harness.core.status(harness.now).role,
        Role::Leading { .. }
    ));
}

#[test]
fn sessions_that_fail_are_opened_again_after_growing_pauses() {
    let mut harness = CoreHarness::following();
    harness.input(Input::LeadershipGained);
    let mut pauses = Vec::new();
    for _ in 0..8 {
        let (proposal, _) = harness.proposed.pop_front().unwrap();
        harness.report(proposal, ProposeResult::Refused("no quorum".to_owned()));
        assert!(harness.proposed.is_empty(), "not at once");
        let at = harness.wake_at.take().unwrap();
        pauses.push(at.since(harness.now).ms());
        harness.now = at;
        harness.input(Input::Wake);
    }
    assert_eq!(pauses, [20, 40, 80, 160, 320, 640, 1_000, 1_000]);
}

#[test]
fn at_most_so_many_batches_are_in_flight_and_the_rest_gathers() {
    let mut harness = CoreHarness::leading();
    for n in 0..50 {
        harness.send(&format!("customer{n}"), "seen", "1");
    }
    assert_eq!(harness.proposed.len(), PROPOSALS_IN_FLIGHT_MAX);
    harness.commit();
    assert_eq!(harness.proposed.len(), PROPOSALS_IN_FLIGHT_MAX);
    harness.commit();
    harness.commit();
    assert!(
        harness.proposed.is_empty(),
        "48 customers went into one batch"
    );
    assert_eq!(harness.n_accepted(), 50);
}

#[test]
fn a_decision_beyond_the_target_travels_alone() {
    let mut harness = CoreHarness::leading();
    for n in 0..6 {
        harness.send(&format!("small{n}"), "seen", "1");
    }
    let large = harness.send("large", "grow_300", "1");
    harness.send("last", "seen", "1");
    let mut n_turns = Vec::new();
    while let Some((_, entry)) = harness.proposed.front() {
        if let JournalEntry::Batch(batch) = entry.entry() {
            n_turns.push(batch.records.len());
        }
        harness.commit();
    }
    assert!(matches!(harness.answer(large), Some(Answer::Done { .. })));
    // Two by themselves as they came, the four that gathered meanwhile, the large one, the last.
    assert_eq!(n_turns, [1, 1, 4, 1, 1]);
}

#[test]
fn a_decision_that_no_entry_can_hold_is_quarantined_in_its_place() {
    let mut harness = CoreHarness::leading();
    let ticket = harness.send("ann", "grow_2049", "1");
    harness.commit_all();
    let Some(Answer::Refused(Refusal::Quarantined { reason, kept })) = harness.answer(ticket)
    else {
        panic!("{:?}", harness.answers);
    };
    let kept = kept.as_ref().expect("it is in the journal");
    assert!(
        harness
            .state("ann")
            .incidents
            .quarantined
            .contains_key(&kept.entry)
    );
    assert!(
        reason.contains("above the entry limit of 2097152"),
        "{reason}"
    );
    let again = harness.send("ann", "seen", "2");
    harness.commit_all();
    assert!(matches!(harness.answer(again), Some(Answer::Done { .. })));
}
