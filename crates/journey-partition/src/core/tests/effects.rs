//! Claims and dispatches.

use std::time::Duration;

use journey_customer::kernel::{FactBody, Reply};
use journey_customer::messaging::{EffectFact, EffectStatus, Outcome};
use journey_types::TimeSpan;

use super::harness::CoreHarness;
use crate::core::limits::CLAIMS_WAITING_MAX;
use crate::core::{Answer, Input, WorkerId};
use crate::journal::ProposeResult;

const SECOND: TimeSpan = TimeSpan::from_secs(1);

fn n_claims(harness: &CoreHarness) -> usize {
    harness.n_facts(|body| matches!(body, FactBody::Effect(EffectFact::Claimed { .. })))
}

#[test]
fn an_effect_is_dispatched_only_after_its_claim_is_applied() {
    let mut harness = CoreHarness::leading();
    let credit = harness.subscribe(1, &["push"], 5);
    harness.send("ann", "message_push", "1");
    assert_eq!(harness.proposed.len(), 1, "with its claim");
    assert!(harness.dispatches.is_empty());
    harness.commit();
    assert_eq!(harness.dispatches.len(), 1);
    assert!(harness.proposed.is_empty());
    let dispatch = &harness.dispatches[0];
    assert_eq!((dispatch.worker, dispatch.row.attempt), (WorkerId(1), 1));
    let until = harness.now.plus(TimeSpan::from_secs(30));
    assert_eq!(dispatch.row.status, EffectStatus::Claimed { until });
    assert_eq!(credit.left(), 4);
}

#[test]
fn nothing_is_claimed_without_credit_or_for_another_channel() {
    let mut harness = CoreHarness::leading();
    let credit = harness.subscribe(1, &["push"], 0);
    harness.subscribe(2, &["email"], 9);
    harness.send("ann", "message_push", "1");
    harness.commit_all();
    assert_eq!(n_claims(&harness), 0);
    credit.add(1);
    harness.input(Input::CreditAdded(WorkerId(1)));
    harness.commit_all();
    assert_eq!(
        (n_claims(&harness), harness.dispatches.len(), credit.left()),
        (1, 1, 0)
    );
}

#[test]
fn one_effect_of_a_channel_is_out_at_a_time_in_order_of_emission() {
    let mut harness = CoreHarness::leading();
    harness.subscribe(1, &["push", "email"], 100);
    for n in 0..3 {
        harness.send("ann", "message_push", &n.to_string());
    }
    harness.send("ann", "message_email", "mail");
    harness.commit_all();
    assert_eq!(harness.dispatches.len(), 2, "one for each channel");
    let mut effects = Vec::new();
    for _ in 0..3 {
        let position = harness
            .dispatches
            .iter()
            .position(|h| h.row.destination.to_string() == "push");
        let dispatch = harness.dispatches.remove(position.expect("the next push"));
        effects.push(dispatch.row.effect);
        let ticket = harness.settle(&dispatch, Outcome::Delivered);
        harness.commit_all();
        assert!(matches!(
            harness.answer(ticket),
            Some(Answer::Done {
                reply: Reply::Recorded,
                ..
            })
        ));
    }
    assert!(effects.is_sorted(), "{effects:?}");
    assert!(
        harness
            .dispatches
            .iter()
            .all(|h| h.row.destination.to_string() == "email")
    );
}

#[test]
fn a_claim_whose_effect_went_out_holds_until_it_expires_though_its_stream_ended() {
    let mut harness = CoreHarness::leading();
    harness.subscribe(1, &["push"], 10);
    harness.send("ann", "message_push", "1");
    harness.commit_all();
    harness.input(Input::Unsubscribe(WorkerId(1)));
    harness.subscribe(2, &["push"], 10);
    harness.commit_all();
    harness.pass(TimeSpan::from_secs(29));
    assert_eq!(harness.dispatches.len(), 1);
    harness.pass(SECOND);
    assert_eq!(harness.dispatches.len(), 2);
    let (first, second) = (&harness.dispatches[0], &harness.dispatches[1]);
    assert_eq!(first.row.effect, second.row.effect);
    assert_eq!((second.worker, second.row.attempt), (WorkerId(2), 2));
}

#[test]
fn an_effect_that_failed_for_now_comes_back_after_a_growing_pause() {
    let mut harness = CoreHarness::leading();
    harness.subscribe(1, &["push"], 10);
    harness.send("ann", "message_push", "1");
    harness.commit_all();
    let mut pauses = Vec::new();
    for _ in 0..4 {
        let dispatch = harness.dispatches.pop().expect("handed over");
        let (reason, retry_at) = ("busy".to_owned(), harness.now);
        harness.settle(&dispatch, Outcome::FailedForNow { reason, retry_at });
        harness.commit_all();
        let failed_at = harness.now;
        let wake_at = harness.wake_at.expect("it is offered again");
        harness.pass(wake_at.since(harness.now));
        pauses.push(harness.now.since(failed_at).ms());
    }
    for (pause_ms, least_ms) in pauses.iter().zip([1_000, 2_000, 4_000, 8_000]) {
        assert!(
            (least_ms..=least_ms + least_ms / 4).contains(pause_ms),
            "{pauses:?}"
        );
    }
    assert_eq!(harness.dispatches.len(), 1);
}

#[test]
fn a_worker_that_returns_everything_gets_it_again_after_growing_pauses() {
    let mut harness = CoreHarness::leading();
    harness.subscribe(1, &["push"], 100);
    harness.send("ann", "message_push", "1");
    harness.commit_all();
    let mut pauses = Vec::new();
    while pauses.len() < 16 {
        let dispatch = harness.dispatches.pop().expect("handed over");
        let returned_at = harness.now;
        harness.settle(&dispatch, Outcome::Returned { retry_at: None });
        harness.commit_all();
        // The core wakes up in between to look at its clock.
        while harness.dispatches.is_empty() {
            let wake_at = harness.wake_at.expect("it is offered again");
            harness.pass(wake_at.since(harness.now));
        }
        pauses.push(harness.now.since(returned_at).ms());
    }
    let at_once = [0; 3];
    let growing = (0..13).map(|n| (1_000 << n).min(300_000));
    for (pause_ms, least_ms) in pauses.iter().zip(at_once.into_iter().chain(growing)) {
        assert!(
            (least_ms..=least_ms + least_ms / 4).contains(pause_ms),
            "{pauses:?}"
        );
    }
    let state = harness.state("ann");
    let row = state.outbox.values().next().expect("waits");
    assert_eq!((row.n_attempts(), row.returned_in_a_row), (1, 16));
    let kept: Vec<_> = row.attempts.iter().collect();
    assert_eq!(
        kept.len(),
        2,
        "the returns as one, and the attempt now: {kept:?}"
    );
}

#[test]
fn a_node_that_gives_the_same_effect_back_over_and_over_pauses_too() {
    let mut harness = CoreHarness::leading();
    harness.subscribe(1, &["push"], 100);
    harness.send("ann", "message_push", "1");
    harness.commit_all();
    for _ in 0..3 {
        let dispatch = harness
            .dispatches
            .pop()
            .expect("handed over in the same instant");
        harness.input(Input::Unsent(Box::new(dispatch)));
        harness.commit_all();
    }
    let fourth = harness
        .dispatches
        .pop()
        .expect("handed over in the same instant");
    harness.input(Input::Unsent(Box::new(fourth)));
    harness.commit_all();
    assert!(harness.dispatches.is_empty());
    harness.pass(TimeSpan::from_ms(1_250));
    let fifth = harness.dispatches.pop().expect("handed over after a pause");
    // A failure in between, or a claim that runs out, and nothing is in a row any more.
    let (reason, retry_at) = ("busy".to_owned(), harness.now);
    harness.settle(&fifth, Outcome::FailedForNow { reason, retry_at });
    harness.commit_all();
    harness.pass(TimeSpan::from_secs(2));
    let sixth = harness
        .dispatches
        .pop()
        .expect("handed over after its backoff");
    harness.input(Input::Unsent(Box::new(sixth)));
    harness.commit_all();
    assert_eq!(harness.dispatches.len(), 1, "in the same instant");
    assert_eq!(harness.core.counters().of_facts.n_returns, 5);
}

#[test]
fn a_worker_that_returns_an_effect_may_ask_for_a_pause() {
    let mut harness = CoreHarness::leading();
    harness.subscribe(1, &["push"], 100);
    harness.send("ann", "message_push", "1");
    harness.commit_all();
    let dispatch = harness.dispatches.pop().expect("handed over");
    let retry_at = Some(harness.now.plus(TimeSpan::from_secs(7)));
    harness.settle(&dispatch, Outcome::Returned { retry_at });
    harness.commit_all();
    harness.pass(TimeSpan::from_ms(6_999));
    assert!(harness.dispatches.is_empty());
    harness.pass(TimeSpan::from_ms(1));
    assert_eq!(harness.dispatches.len(), 1);
}

#[test]
fn a_session_that_ends_drops_dispatches_and_a_new_one_offers_after_the_claim() {
    let mut harness = CoreHarness::leading();
    let credit = harness.subscribe(1, &["push"], 3);
    harness.send("ann", "message_push", "1");
    let (proposal, entry) = harness.proposed.pop_front().expect("effect and claim");
    assert_eq!(credit.left(), 2);
    harness.apply(entry.entry());
    harness.report(proposal, ProposeResult::Lost);
    assert_eq!(credit.left(), 3, "it was not handed over");
    harness.commit_all();
    assert!(
        harness.dispatches.is_empty(),
        "the claim of the former session holds"
    );
    harness.pass(TimeSpan::from_secs(30));
    assert_eq!(harness.dispatches.len(), 1);
    assert_eq!(harness.dispatches[0].row.attempt, 2);
}

#[test]
fn a_claim_applied_too_late_is_given_back_and_offered_again_at_once() {
    let mut harness = CoreHarness::leading();
    let credit = harness.subscribe(1, &["push"], 1);
    harness.send("ann", "message_push", "1");
    harness.now = harness
        .now
        .plus(SECOND)
        .plus(SECOND)
        .plus(TimeSpan::from_ms(1));
    harness.commit();
    assert!(harness.dispatches.is_empty());
    assert_eq!(harness.core.counters().n_claims_unused, 1);
    harness.commit_all();
    let attempts: Vec<u32> = harness.dispatches.iter().map(|h| h.row.attempt).collect();
    assert_eq!(attempts, [2], "in the same instant, as another attempt");
    assert_eq!(credit.left(), 0);
}

#[test]
fn a_clock_that_is_set_back_makes_no_late_dispatch_timely() {
    let mut harness = CoreHarness::leading();
    harness.subscribe(1, &["push"], 1);
    harness.send("ann", "message_push", "1");
    // Three seconds pass, in which somebody sets the clock back by an hour.
    let hour = Duration::from_secs(3_600);
    harness.now = harness.now.minus(TimeSpan::from_secs(3_600 - 3));
    harness.monotonic_ahead = hour;
    harness.commit();
    assert!(harness.dispatches.is_empty());
    assert_eq!(harness.core.counters().n_claims_unused, 1);
}

#[test]
fn what_was_claimed_for_a_worker_that_left_meanwhile_goes_to_another_at_once() {
    let mut harness = CoreHarness::leading();
    harness.subscribe(1, &["push"], 10);
    harness.send("ann", "message_push", "1");
    harness.input(Input::Unsubscribe(WorkerId(1)));
    harness.subscribe(2, &["push"], 10);
    harness.commit_all();
    let [dispatch] = harness.dispatches.as_slice() else {
        panic!("handed over once: {:?}", harness.dispatches)
    };
    assert_eq!((dispatch.worker, dispatch.row.attempt), (WorkerId(2), 2));
}

#[test]
fn an_effect_that_did_not_go_out_is_given_back_once() {
    let mut harness = CoreHarness::leading();
    harness.subscribe(1, &["push"], 10);
    harness.send("ann", "message_push", "1");
    harness.commit_all();
    let first = harness.dispatches.pop().expect("handed over");
    harness.input(Input::Unsent(Box::new(first.clone())));
    harness.commit_all();
    let second = harness.dispatches.pop().expect("handed over again");
    assert_eq!((first.row.attempt, second.row.attempt), (1, 2));
    // Said again, it speaks of an attempt that is over, and leaves the second one alone.
    harness.input(Input::Unsent(Box::new(first)));
    harness.commit_all();
    harness.pass(TimeSpan::from_secs(29));
    assert!(harness.dispatches.is_empty());
    harness.settle(&second, Outcome::Sent);
    harness.commit_all();
    assert!(harness.state("ann").outbox.is_empty());
}

#[test]
fn a_former_leader_gives_nothing_back() {
    let mut harness = CoreHarness::leading();
    harness.subscribe(1, &["push"], 10);
    harness.send("ann", "message_push", "1");
    harness.commit_all();
    let dispatch = harness.dispatches.pop().expect("handed over");
    harness.input(Input::LeadershipLost);
    harness.input(Input::Unsent(Box::new(dispatch)));
    assert!(harness.proposed.is_empty());
    assert_eq!(harness.core.status(harness.now).n_mailed, 0);
}

#[test]
fn effects_of_before_are_found_when_a_worker_comes() {
    let mut harness = CoreHarness::with(|options| options.hosted_customers_max = 10).lead();
    for n in 0..500 {
        harness.send(&format!("customer{n:03}"), "message_push", "1");
        harness.commit_all();
    }
    assert_eq!(
        harness.core.status(harness.now).n_effects_offered,
        0,
        "nobody wants them"
    );
    harness.subscribe(1, &["push"], 1_000);
    harness.commit_all();
    harness.pass(SECOND);
    assert_eq!(harness.dispatches.len(), 500);
}

#[test]
fn workers_take_turns() {
    let mut harness = CoreHarness::leading();
    harness.subscribe(1, &["push"], 100);
    harness.subscribe(2, &["push"], 100);
    for n in 0..40 {
        harness.send(&format!("customer{n}"), "message_push", "1");
    }
    harness.commit_all();
    let n_first = harness
        .dispatches
        .iter()
        .filter(|h| h.worker == WorkerId(1))
        .count();
    assert_eq!((harness.dispatches.len(), n_first), (40, 20));
}

#[test]
fn an_outcome_for_an_effect_that_is_gone_is_settled() {
    let mut harness = CoreHarness::leading();
    harness.subscribe(1, &["push"], 1);
    harness.send("ann", "message_push", "1");
    harness.commit_all();
    let dispatch = harness.dispatches.pop().unwrap();
    harness.settle(&dispatch, Outcome::Delivered);
    let again = harness.settle(&dispatch, Outcome::Delivered);
    harness.commit_all();
    assert!(matches!(
        harness.answer(again),
        Some(Answer::Done {
            reply: Reply::Settled,
            ..
        })
    ));
}

#[test]
fn an_effect_that_falls_gives_the_credit_of_its_claim_back() {
    let mut harness = CoreHarness::leading();
    let credit = harness.subscribe(1, &["push"], 3);
    harness.send("ann", "message_push", "1");
    harness.send("ann", "message_push", "2");
    assert_eq!(credit.left(), 2, "one of a channel at a time");
    let (proposal, _) = harness.proposed.pop_front().expect("effect and claim");
    harness.proposed.clear();
    harness.report(proposal, ProposeResult::Refused("stalled".to_owned()));
    assert_eq!(credit.left(), 3);
    harness.commit_all();
    assert_eq!(
        (harness.dispatches.len(), credit.left()),
        (1, 2),
        "decided again"
    );
}

#[test]
fn an_effect_emitted_in_flight_is_claimed_when_credit_comes_and_leaves_when_both_are_applied() {
    let mut harness = CoreHarness::leading();
    let credit = harness.subscribe(1, &["push"], 0);
    harness.send("ann", "message_push", "1");
    credit.add(1);
    harness.input(Input::CreditAdded(WorkerId(1)));
    assert_eq!(
        harness.proposed.len(),
        2,
        "the effect, and its claim behind it"
    );
    harness.commit();
    assert!(harness.dispatches.is_empty());
    harness.commit();
    assert_eq!(harness.dispatches.len(), 1);
}

#[test]
fn what_has_waited_for_credit_goes_before_what_was_just_emitted() {
    let mut harness = CoreHarness::leading();
    let credit = harness.subscribe(1, &["push"], 0);
    for n in 0..CLAIMS_WAITING_MAX + 10 {
        harness.send(&format!("old{n:03}"), "message_push", "1");
    }
    harness.commit_all();
    harness.now = harness.now.plus(SECOND);
    credit.add(1_000);
    harness.send("new", "message_push", "1");
    harness.commit_all();
    let position = |name: &str| {
        let mut handed = harness.dispatches.iter();
        handed.position(|h| h.customer.customer.as_str() == name)
    };
    assert_eq!(harness.dispatches.len(), CLAIMS_WAITING_MAX + 11);
    assert!(position("new") > position("old137"));
}

#[test]
fn a_deep_outbox_of_one_workspace_does_not_hold_up_another() {
    let mut harness = CoreHarness::leading();
    let deep = harness.subscribe_in("deep", 1, &["push"], 0);
    let credit = harness.subscribe_in("other", 2, &["push"], 0);
    for n in 0..CLAIMS_WAITING_MAX * 4 {
        harness.send_in("deep", &format!("customer{n:03}"), "message_push");
    }
    for n in 0..4 {
        harness.send_in("other", &format!("customer{n}"), "message_push");
    }
    harness.commit_all();
    deep.add(10_000);
    credit.add(10_000);
    harness.input(Input::CreditAdded(WorkerId(1)));
    harness.commit();
    let of_other = harness
        .dispatches
        .iter()
        .filter(|h| h.worker == WorkerId(2));
    assert_eq!(of_other.count(), 4, "all of them in the first batch");
    assert!(harness.dispatches.len() <= CLAIMS_WAITING_MAX);
    harness.commit_all();
    assert_eq!(harness.dispatches.len(), CLAIMS_WAITING_MAX * 4 + 4);
}
