//! Timers and stamps.

use journey_customer::journeys::InstanceFact;
use journey_customer::kernel::FactBody;
use journey_customer::profile::HistoryFact;
use journey_types::{TimeSpan, Timestamp};

use super::harness::{CoreHarness, key};
use crate::core::Input;
use crate::core::limits::{CLOCK_STEP_MAX, TIMER_FIRES_PER_BATCH_MAX};
use crate::journal::ProposeResult;

const MINUTE: TimeSpan = TimeSpan::from_secs(60);

#[test]
fn a_timer_fires_in_a_turn_stamped_after_it_is_due() {
    let mut harness = CoreHarness::leading();
    harness.send("ann", "wait_a_minute", "1");
    harness.commit_all();
    let due_at = harness.now.plus(MINUTE);
    assert_eq!(harness.wake_at, Some(due_at.plus(TimeSpan::from_ms(1))));
    harness.pass(MINUTE);
    assert_eq!(harness.n_fired(), 0, "due at this very instant");
    harness.pass(TimeSpan::from_ms(1));
    assert_eq!(harness.n_fired(), 1);
    let committed = harness.committed.lock();
    let fired = committed
        .facts
        .iter()
        .find_map(|(_, fact)| match &fact.body {
            FactBody::Instance(InstanceFact::TimerFired { due_at, .. }) => {
                Some((*due_at, fact.stamp))
            }
            _ => None,
        });
    assert_eq!(fired, Some((due_at, due_at.plus(TimeSpan::from_ms(1)))));
}

#[test]
fn a_wake_up_that_comes_early_is_requested_again() {
    let mut harness = CoreHarness::leading();
    harness.send("ann", "wait_a_minute", "1");
    harness.commit_all();
    let wake_at = harness.wake_at.take().unwrap();
    harness.now = wake_at.minus(TimeSpan::from_ms(5));
    harness.input(Input::Wake);
    assert_eq!(harness.wake_at, Some(wake_at));
    harness.pass(TimeSpan::from_ms(5));
    assert_eq!(harness.n_fired(), 1);
}

#[test]
fn an_event_stamped_when_a_timer_is_due_comes_first_and_a_later_one_after() {
    let mut harness = CoreHarness::leading();
    harness.send("ann", "wait_a_minute", "1");
    harness.commit_all();
    harness.now = harness.now.plus(MINUTE);
    harness.send("ann", "on_time", "2");
    harness.now = harness.now.plus(TimeSpan::from_ms(1));
    harness.send("ann", "late", "3");
    harness.commit_all();
    let committed = harness.committed.lock();
    let order = committed
        .facts
        .iter()
        .filter_map(|(_, fact)| match &fact.body {
            FactBody::History(HistoryFact::EventAccepted { event, .. }) => {
                Some(event.name.as_str().to_owned())
            }
            FactBody::Instance(InstanceFact::TimerFired { .. }) => Some("fired".to_owned()),
            _ => None,
        });
    assert_eq!(
        order.collect::<Vec<_>>(),
        ["wait_a_minute", "on_time", "fired", "late"]
    );
}

#[test]
fn timers_survive_a_session_and_fires_in_flight_end_with_it() {
    let mut harness = CoreHarness::leading();
    harness.send("ann", "wait_a_minute", "1");
    harness.commit_all();
    harness.now = harness.now.plus(MINUTE).plus(TimeSpan::from_ms(1));
    harness.input(Input::Wake);
    let (proposal, _) = harness.proposed.pop_front().expect("the fire is proposed");
    harness.report(proposal, ProposeResult::Lost);
    harness.commit_all();
    assert_eq!(
        harness.n_fired(),
        1,
        "fired again in the next session, and once"
    );
}

#[test]
fn a_crowd_of_timers_does_not_starve_events() {
    let mut harness = CoreHarness::leading();
    for n in 0..2_000 {
        harness.send(&format!("waiting{n}"), "wait_a_minute", "1");
    }
    harness.commit_all();
    harness.now = harness.now.plus(MINUTE).plus(MINUTE);
    harness.input(Input::Wake);
    assert_eq!(harness.n_fired(), 0);
    let tickets: Vec<_> = (0..100)
        .map(|n| harness.send(&format!("busy{n}"), "seen", "1"))
        .collect();
    harness.commit();
    harness.commit();
    let n_fired = harness.n_fired();
    assert!(n_fired <= 2 * TIMER_FIRES_PER_BATCH_MAX, "{n_fired}");
    harness.commit();
    assert!(
        tickets
            .iter()
            .all(|ticket| harness.answer(*ticket).is_some()),
        "in the next batch"
    );
    harness.commit_all();
    assert_eq!(harness.n_fired(), 2_000);
}

#[test]
fn stamps_never_go_back_when_the_clock_does() {
    let mut harness = CoreHarness::leading();
    harness.send("ann", "wait_a_minute", "1");
    harness.commit_all();
    let before = harness.now;
    harness.now = before.minus(TimeSpan::from_hours(5));
    harness.send("ann", "seen", "2");
    harness.send("bob", "seen", "3");
    harness.commit_all();
    let committed = harness.committed.lock();
    assert!(committed.facts.iter().all(|(_, fact)| fact.stamp >= before));
}

#[test]
fn stamps_never_go_back_over_sessions() {
    let mut harness = CoreHarness::leading();
    let ahead = harness.now.plus(TimeSpan::from_hours(9));
    harness.committed.lock().control.stamp = ahead;
    harness.input(Input::LeadershipLost);
    harness.input(Input::LeadershipGained);
    harness.commit_all();
    harness.send("ann", "seen", "1");
    harness.commit_all();
    assert_eq!(harness.state("ann").stamp, ahead);
}

fn watched() -> CoreHarness {
    CoreHarness::with(|options| options.clock_step_max = Some(CLOCK_STEP_MAX)).lead()
}

#[test]
fn a_clock_that_jumps_ahead_holds_timers_until_it_is_accepted() {
    let mut harness = watched();
    harness.send("ann", "wait_a_minute", "1");
    harness.commit_all();
    harness.now = harness.now.plus(TimeSpan::from_days(365));
    harness.input(Input::Wake);
    harness.commit_all();
    assert!(harness.core.status(harness.now).clock_held.is_some());
    assert_eq!(harness.n_fired(), 0);
    let event = harness.send("bob", "seen", "2");
    harness.commit_all();
    assert!(harness.answer(event).is_some(), "events go on");
    harness.input(Input::AcceptClock);
    harness.commit_all();
    assert_eq!(harness.n_fired(), 1);
    assert!(harness.core.status(harness.now).clock_held.is_none());
}

#[test]
fn a_clock_ahead_at_the_start_holds_timers() {
    let mut harness = CoreHarness::with(|options| options.clock_step_max = Some(CLOCK_STEP_MAX));
    harness.committed.lock().control.stamp = harness.now.minus(TimeSpan::from_days(2));
    harness = harness.lead();
    let held = harness
        .core
        .status(harness.now)
        .clock_held
        .expect("two days are more than 24 hours");
    assert_eq!(held.to, harness.now);
}

#[test]
fn a_stamp_from_a_fast_clock_holds_timers_after_a_restart() {
    let mut harness = CoreHarness::with(|options| options.clock_step_max = Some(CLOCK_STEP_MAX));
    harness.committed.lock().control.stamp = harness.now.plus(TimeSpan::from_days(60));
    harness = harness.lead();
    let held = harness.core.status(harness.now).clock_held;
    assert!(held.unwrap().is_backward());
}

#[test]
fn an_idle_leader_journals_its_stamp_so_that_a_restart_is_no_jump() {
    let mut harness = watched();
    harness.pass(TimeSpan::from_days(5));
    let stamp = harness.committed.lock().control.stamp;
    assert!(
        harness.now.since(stamp) < CLOCK_STEP_MAX,
        "{stamp} at {}",
        harness.now
    );
    assert!(harness.core.status(harness.now).clock_held.is_none());
}

#[test]
fn a_customer_with_many_timers_is_armed_with_the_earliest() {
    let mut harness = CoreHarness::leading();
    harness.send("ann", "wait_a_minute", "1");
    harness.commit_all();
    let first_due: Timestamp = harness.now.plus(MINUTE);
    harness.pass(TimeSpan::from_secs(10));
    harness.send("ann", "wait_a_minute", "2");
    harness.commit_all();
    let status = harness.core.status(harness.now);
    assert_eq!(
        (status.n_timers_in_memory, status.next_due_at),
        (1, Some(first_due))
    );
    harness.pass(TimeSpan::from_secs(55));
    assert_eq!(harness.n_fired(), 1);
    harness.pass(TimeSpan::from_secs(10));
    assert_eq!(harness.n_fired(), 2);
    assert!(harness.state("ann").instances.is_empty());
    assert_eq!(
        harness.core.lifecycle(&key("ann")),
        crate::core::Lifecycle::Idle
    );
}

#[test]
fn the_restore_hold_stops_timers_and_claims_but_not_events() {
    let mut harness = watched();
    harness.input(Input::Restore(journey_customer::kernel::RestoreState {
        is_held: true,
        ..Default::default()
    }));
    harness.subscribe(1, &["push"], 5);
    harness.send("ann", "wait_a_minute", "1");
    let event = harness.send("bob", "message_push", "1");
    harness.commit_all();
    assert!(harness.answer(event).is_some());
    harness.now = harness.now.plus(TimeSpan::from_hours(1));
    harness.input(Input::AcceptClock);
    harness.send("ann", "seen", "2");
    harness.commit_all();
    assert_eq!((harness.n_fired(), harness.dispatches.len()), (0, 0));
    harness.input(Input::Restore(Default::default()));
    harness.commit_all();
    assert_eq!(harness.n_fired(), 1);
    assert!(
        harness
            .dispatches
            .iter()
            .any(|it| it.customer.customer.as_str() == "bob")
    );
}
