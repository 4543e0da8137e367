//! A turn on a customer who was just unpacked has the same result as a turn on a copy.

use journey_customer::{Rejection, Reply, StateSource as _};
use journey_types::TimeSpan;
use journey_types::limits::CUSTOMER_STATE_SIZE_BYTES_MAX;

use super::harness::{CoreHarness, ingest, key};
use crate::core::{Answer, Input, Refusal};

/// Sends events with their positions as IDs, and then makes a new leader load the customer.
fn after_failover(is_packed: bool, events: &[&str]) -> CoreHarness {
    let mut harness = CoreHarness::leading();
    harness.committed.lock().is_packed = is_packed;
    for (id, name) in events.iter().enumerate() {
        harness.send("ann", name, &id.to_string());
        harness.commit_all();
    }
    harness.input(Input::LeadershipLost);
    harness.lead()
}

/// Runs a script with an unpacked and with a packed customer, and returns the second run.
fn in_both_forms(events: &[&str], script: impl Fn(&mut CoreHarness)) -> CoreHarness {
    let [unpacked, packed] = [false, true].map(|is_packed| {
        let mut harness = after_failover(is_packed, events);
        script(&mut harness);
        harness.commit_all();
        harness
    });
    assert_eq!(packed.answers, unpacked.answers);
    assert!(packed.committed.lock().facts == unpacked.committed.lock().facts);
    packed
}

/// The answer to an event that must not change a customer with a timer and a pending message.
fn answer_without_change(name: &str, id: &str) -> Answer {
    let harness = in_both_forms(&["wait_a_minute", "message_push"], |harness| {
        harness.send("ann", name, id);
        harness.commit_all();
        let customers = &harness.core.customers;
        let active = customers.get(customers.find(&key("ann")).unwrap());
        assert_eq!(active.live_head(), Some(&harness.state("ann")));
        harness.pass(TimeSpan::from_secs(61));
        harness.subscribe(1, &["push"], 1);
    });
    assert_eq!((harness.n_accepted(), harness.n_fired()), (2, 1));
    assert_eq!(harness.dispatches.len(), 1);
    harness.answers.values().next_back().unwrap()[0].clone()
}

#[test]
fn a_duplicate_and_a_rejection_leave_the_head_unchanged() {
    let duplicate = answer_without_change("seen", "0");
    assert!(matches!(duplicate, Answer::Done { reply, .. } if reply == Reply::Duplicate));
    let rejected = answer_without_change("busy", "new");
    assert!(matches!(
        rejected,
        Answer::Rejected(Rejection::NotNow { .. })
    ));
}

#[test]
fn a_panic_and_an_oversized_turn_are_quarantined_on_the_earlier_state() {
    for name in ["poison", "grow_3000"] {
        let answer = answer_without_change(name, "new");
        assert!(
            matches!(
                answer,
                Answer::Refused(Refusal::Quarantined { kept: Some(_), .. })
            ),
            "{name}: {answer:?}"
        );
    }
}

#[test]
fn a_timer_of_an_oversized_customer_is_decided_again_on_the_earlier_state() {
    let grow = format!("grow_{}", CUSTOMER_STATE_SIZE_BYTES_MAX / 1024);
    let harness = in_both_forms(&["wait_a_minute", &grow], |harness| {
        harness.pass(TimeSpan::from_secs(61));
    });
    assert!(harness.state("ann").size_bytes() > CUSTOMER_STATE_SIZE_BYTES_MAX);
    assert_eq!(harness.n_fired(), 1);
}

#[test]
fn a_failed_turn_keeps_the_uncommitted_turn_before_it() {
    let harness = in_both_forms(&["seen"], |harness| {
        let names = ["wait_a_minute", "busy", "poison", "seen"];
        let commands = names.map(|name| ingest("ann", name, name, harness.now));
        harness.submit(commands.into());
    });
    assert_eq!(harness.n_accepted(), 3);
    assert_eq!(harness.state("ann").instances.len(), 1);
}

#[test]
fn only_a_shared_state_is_copied() {
    for is_packed in [false, true] {
        let core = &mut after_failover(is_packed, &["wait_a_minute"]).core;
        let idx = core.customers.host(&key("ann"));
        core.activate(idx).unwrap();
        let active = core.customers.get_mut(idx);
        let timeline = active.live_head().unwrap().timeline.packed().as_ptr();
        let lent = active.lend_head();
        let state = lent.working_copy();
        assert_eq!(state.timeline.packed().as_ptr() == timeline, is_packed);
        assert_eq!(lent.working_copy(), state);
    }
}
