//! Leadership that goes and comes back: what a new leader takes over at once, and what only when
//! its time has come.

use journey_customer::kernel::{FactBody, Reply};
use journey_customer::messaging::{EffectFact, Outcome};
use journey_types::TimeSpan;

use super::harness::CoreHarness;
use crate::core::{Answer, Input, Refusal, Role, WorkerId};
use crate::journal::ProposeResult;

fn fall_and_rise(harness: &mut CoreHarness) {
    harness.input(Input::LeadershipLost);
    harness.input(Input::LeadershipGained);
    harness.commit_all();
}

#[test]
fn callers_of_a_leader_that_falls_are_all_answered() {
    let mut harness = CoreHarness::leading();
    let decided = harness.send("ann", "seen", "1");
    let read = harness.read();
    harness.input(Input::LeadershipLost);
    assert_eq!(
        harness.answer(decided),
        Some(&Answer::Refused(Refusal::OutcomeUnknown))
    );
    assert!(matches!(harness.reads.get(&read), Some(Err(_))));
    let late = harness.send("ann", "seen", "2");
    assert_eq!(
        harness.answer(late),
        Some(&Answer::Refused(Refusal::NotLeader))
    );
    assert_eq!(harness.core.status(harness.now).role, Role::Follower);
}

#[test]
fn an_entry_that_another_leader_commits_after_all_is_no_surprise() {
    let mut harness = CoreHarness::leading();
    harness.send("ann", "seen", "1");
    let (proposal, entry) = harness.proposed.pop_front().expect("the batch");
    harness.input(Input::LeadershipLost);
    // The new leader had it in its log.
    assert!(matches!(
        harness.apply(entry.entry()),
        ProposeResult::Applied { .. }
    ));
    harness.report(proposal, ProposeResult::Lost);
    harness.input(Input::LeadershipGained);
    harness.commit_all();
    let again = harness.send("ann", "seen", "1");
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
fn a_timer_whose_firing_was_on_its_way_fires_once_under_the_next_leader() {
    let mut harness = CoreHarness::leading();
    harness.send("ann", "wait_a_minute", "1");
    harness.commit_all();
    harness.now = harness.now.plus(TimeSpan::from_secs(120));
    harness.input(Input::Wake);
    assert_eq!(harness.proposed.len(), 1, "the firing is proposed");
    harness.proposed.clear();
    assert_eq!(harness.n_fired(), 0);
    fall_and_rise(&mut harness);
    harness.pass(TimeSpan::from_ms(10));
    assert_eq!(harness.n_fired(), 1, "taken over at once");
    harness.pass(TimeSpan::from_secs(300));
    assert_eq!(harness.n_fired(), 1);
}

#[test]
fn unclaimed_effects_are_offered_at_once_and_claimed_ones_when_their_claim_has_run_out() {
    let mut harness = CoreHarness::leading();
    harness.subscribe(1, &["push"], 10);
    harness.send("ann", "message_push", "1");
    harness.commit_all();
    assert_eq!(harness.dispatches.len(), 1, "claimed");
    harness.input(Input::Unsubscribe(WorkerId(1)));
    harness.send("bob", "message_push", "1");
    harness.commit_all();
    assert_eq!(harness.dispatches.len(), 1, "nobody takes it");
    // Subscribed while it follows: the subscription stands when it leads.
    harness.input(Input::LeadershipLost);
    let credit = harness.subscribe(2, &["push"], 10);
    harness.pass(TimeSpan::from_secs(1));
    assert_eq!(
        (harness.dispatches.len(), credit.left()),
        (1, 10),
        "a follower hands nothing over"
    );
    harness.input(Input::LeadershipGained);
    harness.commit_all();
    assert_eq!(harness.dispatches.len(), 2, "what was unclaimed");
    let unclaimed = harness.dispatches.pop().expect("it");
    assert_eq!(unclaimed.customer.customer.as_str(), "bob");
    harness.settle(&unclaimed, Outcome::Sent);
    harness.commit_all();
    harness.pass(TimeSpan::from_secs(27));
    assert_eq!(harness.dispatches.len(), 1, "the claim still holds");
    harness.pass(TimeSpan::from_secs(3));
    assert_eq!(harness.dispatches.len(), 2, "its claim has run out");
    let again = harness.dispatches.last().expect("it");
    assert_eq!(
        (again.customer.customer.as_str(), again.row.attempt),
        ("ann", 2)
    );
}

#[test]
fn a_claim_that_was_not_applied_is_never_dispatched() {
    let mut harness = CoreHarness::leading();
    let credit = harness.subscribe(1, &["push"], 3);
    harness.send("ann", "message_push", "1");
    let (proposal, _) = harness
        .proposed
        .pop_front()
        .expect("the turn with its claim");
    harness.input(Input::LeadershipLost);
    harness.report(proposal, ProposeResult::Lost);
    assert!(harness.dispatches.is_empty());
    assert_eq!(credit.left(), 3, "its credit came back");
    harness.input(Input::LeadershipGained);
    harness.commit_all();
    assert!(harness.dispatches.is_empty(), "the effect never was");
    let claims =
        harness.n_facts(|body| matches!(body, FactBody::Effect(EffectFact::Claimed { .. })));
    assert_eq!(claims, 0);
}

#[test]
fn one_that_steps_down_answers_whoever_waits_and_begins_nothing_else() {
    let mut harness = CoreHarness::leading();
    harness.send("ann", "wait_a_minute", "1");
    harness.commit_all();
    let waits = harness.send("bea", "seen", "1");
    harness.input(Input::StepDown);
    assert!(!harness.core.is_at_rest(), "an answer is on its way");
    harness.commit_all();
    assert!(matches!(harness.answer(waits), Some(Answer::Done { .. })));
    assert!(harness.core.is_at_rest());
    harness.pass(TimeSpan::from_secs(120));
    assert_eq!(harness.n_fired(), 0, "the timer is the next leader's");
    assert!(harness.core.is_at_rest());
    harness.input(Input::LeadOn);
    harness.commit_all();
    harness.pass(TimeSpan::from_ms(10));
    assert_eq!(harness.n_fired(), 1, "or its own, where nobody takes over");
}

#[test]
fn only_the_inherited_claims_of_connectors_are_released() {
    for (connector, is_inherited, n_expected) in
        [("w1", true, 2), ("w1", false, 1), ("other", true, 1)]
    {
        let mut harness =
            CoreHarness::with(|it| it.delivery.connectors = [connector.to_owned()].into());
        harness.input(Input::LeadershipGained);
        harness.commit_all();
        harness.subscribe(1, &["push"], 10);
        harness.send("ann", "message_push", "1");
        harness.commit_all();
        let claimed_at = harness.now;
        harness.pass(TimeSpan::from_secs(5));
        if is_inherited {
            harness.fail_over();
            harness.commit_all();
        }
        assert_eq!(harness.core.has_inherited_claims(), n_expected == 2);
        // The former leader is still working on it.
        harness.input(Input::ReleaseClaims(claimed_at));
        harness.commit_all();
        assert_eq!(harness.dispatches.len(), 1);
        harness.input(Input::ReleaseClaims(harness.now));
        harness.commit_all();
        assert_eq!(
            harness.dispatches.len(),
            n_expected,
            "{connector} {is_inherited}"
        );
    }
}
