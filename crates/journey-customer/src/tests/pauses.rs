//! Operator controls of a journey: pause, resume, close, end, and retry of parked instances.

use insta::assert_snapshot;

use super::script::{World, run};

/// The lines that contain one of the words.
fn told(journal: &str, words: &[&str]) -> String {
    let is_told = |line: &&str| words.iter().any(|word| line.contains(word));
    journal
        .lines()
        .filter(is_told)
        .collect::<Vec<_>>()
        .join("\n")
}

const REMINDER: &str = "
journey: reminder
entry: [{ event: start }]
reentry: { concurrent: 9 }
exit: [{ event: moved, reason: moved }]
steps:
  rest: { delay: 6h, next: tell }
  tell: { update: { traits.told: true } }
";

#[test]
fn a_pause_delays_timers_without_a_sweep() {
    let script = "
        event start
        10:00 pause reminder
        13:00 resume reminder
        advance 10h";
    assert_snapshot!(run(REMINDER, script), @r"
    01-05 09:00 event start
    01-05 09:00 #1 entered reminder v1 at rest
    01-05 09:00 #1 waits: delay due 2026-01-05T15:00:00Z
    01-05 15:00:00.001 #1 resumed after a pause, 3h later, delay at 2026-01-05T18:00:00Z
    01-05 18:00:00.001 #1 timer fired: delay, due 2026-01-05T18:00:00Z
    01-05 18:00:00.001 #1 rest -> tell
    01-05 18:00:00.001 trait told = true
    01-05 18:00:00.001 #1 tell -> end
    01-05 18:00:00.001 #1 ended: completed
    ");
}

#[test]
fn a_timer_that_comes_due_in_a_pause_waits_for_its_end() {
    let script = "
        event start
        14:00 pause reminder
        advance 1d
        resume reminder
        visit
        advance 2h";
    assert_snapshot!(run(REMINDER, script), @r"
    01-05 09:00 event start
    01-05 09:00 #1 entered reminder v1 at rest
    01-05 09:00 #1 waits: delay due 2026-01-05T15:00:00Z
    01-05 15:00:00.001 #1 waits until its journey resumes
    01-05 16:00:00.003 #1 waits until its journey resumes
    01-05 18:00:00.007 #1 waits until its journey resumes
    01-05 22:00:00.015 #1 waits until its journey resumes
    01-06 06:00:00.031 #1 waits until its journey resumes
    01-06 14:00 #1 resumed after a pause, 1d later, delay at 2026-01-06T15:00:00Z
    01-06 15:00:00.001 #1 timer fired: delay, due 2026-01-06T15:00:00Z
    01-06 15:00:00.001 #1 rest -> tell
    01-06 15:00:00.001 trait told = true
    01-06 15:00:00.001 #1 tell -> end
    01-06 15:00:00.001 #1 ended: completed
    ");
}

#[test]
fn two_pauses_add_up_though_the_customer_slept_through_both() {
    let script = "
        event start
        10:00 pause reminder
        11:00 resume reminder
        12:00 pause reminder
        13:00 resume reminder
        advance 10h";
    assert_snapshot!(told(&run(REMINDER, script), &["later", "ended"]), @r"
    01-05 15:00:00.001 #1 resumed after a pause, 2h later, delay at 2026-01-05T17:00:00Z
    01-05 17:00:00.001 #1 ended: completed
    ");
}

#[test]
fn a_pause_of_a_year_costs_an_instance_a_few_rechecks() {
    let mut world = World::new(REMINDER);
    world.script("event start \n 14:00 pause reminder \n advance 365d");
    let n_looks = world.journal().matches("waits until its journey").count();
    assert!((5..=22).contains(&n_looks), "{n_looks} looks");
}

#[test]
fn windows_and_local_times_hold_for_the_moved_instant_and_dates_stay() {
    let yaml = r#"
journey: forms
entry: [{ event: start }]
steps:
  window: { delay: { for: 7h, window: { zone: UTC, days: [mon-sun], hours: "09:00-18:00" } }, next: local }
  local: { delay: { until_local: "09:00", zone: UTC }, next: date }
  date: { wait_until: [{ at: "timestamp('2026-01-08T12:00:00Z')", next: end }, { after: 9d, next: end }] }
"#;
    // 16:00 becomes 19:00, when the window is closed. A pause at night does not shift a morning
    // time, and a fixed date does not shift.
    let script = "
        event start
        10:00 pause forms
        13:00 resume forms
        day 2026-01-06
        20:00 pause forms
        22:00 resume forms
        day 2026-01-07
        10:00 pause forms
        12:00 resume forms
        visit
        day 2026-01-09";
    assert_snapshot!(told(&run(yaml, script), &["later", "fired", "waits:"]), @r"
    01-05 09:00 #1 waits: delay due 2026-01-05T16:00:00Z
    01-05 16:00:00.001 #1 resumed after a pause, 3h later, delay at 2026-01-06T09:00:00Z
    01-06 09:00:00.001 #1 timer fired: delay, due 2026-01-06T09:00:00Z
    01-06 09:00:00.001 #1 waits: delay due 2026-01-07T09:00:00Z
    01-07 09:00:00.001 #1 resumed after a pause, 2h later, delay at 2026-01-07T09:00:00Z
    01-07 09:00:00.001 #1 timer fired: delay, due 2026-01-07T09:00:00Z
    01-07 09:00:00.001 #1 waits: branch 0 due 2026-01-08T12:00:00Z, branch 1 due 2026-01-16T09:00:00.001Z
    01-07 12:00 #1 resumed after a pause, 2h later, branch 0 at 2026-01-08T12:00:00Z, branch 1 at 2026-01-16T11:00:00.001Z
    01-08 12:00:00.001 #1 timer fired: branch 0, due 2026-01-08T12:00:00Z
    ");
}

const WAITING: &str = "
journey: order
entry: [{ event: start }]
goals: [{ id: bought, event: bought }]
exit: [{ event: moved, reason: moved }]
steps:
  ask: { call: { worker: risk }, next: first }
  first: { wait_until: [{ event: one, next: second }, { after: 9d, next: end }] }
  second: { wait_until: [{ event: two, next: done }, { after: 9d, next: end }] }
  done: { update: { traits.done: true } }
";

#[test]
fn events_are_kept_and_taken_in_first_and_in_order() {
    let script = "
        event start
        claim
        done 1
        pause order
        advance 1h
        event one
        event two
        event other
        event bought
        advance 1h
        resume order
        event two";
    assert_snapshot!(run(WAITING, script), @r"
    01-05 09:00 event start
    01-05 09:00 #1 entered order v1 at ask
    01-05 09:00 #1 call at ask goes to queue:risk
    01-05 09:00 #1 waits: awaits effect 4
    01-05 09:00 effect 4 claimed: attempt 1 until 2026-01-05T09:01:00Z
    01-05 09:00 effect 4 attempt 1 completed: 1
    01-05 09:00 #1 var ask = 1
    01-05 09:00 #1 ask -> first
    01-05 09:00 #1 waits: branch 1 due 2026-01-14T09:00:00Z
    01-05 10:00 event one
    01-05 10:00 #1 waits until its journey resumes
    01-05 10:00 #1 event one buffered until its journey resumes
    01-05 10:00 event two
    01-05 10:00 #1 event two buffered until its journey resumes
    01-05 10:00 event other
    01-05 10:00 event bought
    01-05 10:00 #1 reached goal bought
    01-05 11:00:00.001 #1 waits until its journey resumes
    01-05 11:00:00.001 #1 resumed after a pause, 7200001ms later, branch 1 at 2026-01-14T11:00:00.001Z
    01-05 11:00:00.001 #1 processes a buffered event
    01-05 11:00:00.001 #1 first -> second (branch 0)
    01-05 11:00:00.001 #1 waits: branch 1 due 2026-01-14T11:00:00.001Z
    01-05 11:00:00.001 #1 processes a buffered event
    01-05 11:00:00.001 #1 second -> done (branch 0)
    01-05 11:00:00.001 trait done = true
    01-05 11:00:00.001 #1 done -> end
    01-05 11:00:00.001 #1 ended: completed
    01-05 11:00:00.001 event two
    ");
}

#[test]
fn an_answer_in_a_pause_brings_an_instance_before_its_next_step_and_no_further() {
    let script = "
        event start
        claim
        pause order
        advance 1h
        done 1
        event one
        advance 1h
        resume order
        visit";
    assert_snapshot!(run(WAITING, script), @r"
    01-05 09:00 event start
    01-05 09:00 #1 entered order v1 at ask
    01-05 09:00 #1 call at ask goes to queue:risk
    01-05 09:00 #1 waits: awaits effect 4
    01-05 09:00 effect 4 claimed: attempt 1 until 2026-01-05T09:01:00Z
    01-05 10:00 effect 4 attempt 1 completed: 1
    01-05 10:00 #1 var ask = 1
    01-05 10:00 #1 ask -> first
    01-05 10:00 #1 waits before its step until its journey resumes
    01-05 10:00 event one
    01-05 10:00 #1 event one buffered until its journey resumes
    01-05 11:00:00.001 #1 waits until its journey resumes
    01-05 11:00:00.001 #1 resumed after a pause, 3600001ms later
    01-05 11:00:00.001 #1 waits: branch 1 due 2026-01-14T11:00:00.001Z
    01-05 11:00:00.001 #1 processes a buffered event
    01-05 11:00:00.001 #1 first -> second (branch 0)
    01-05 11:00:00.001 #1 waits: branch 1 due 2026-01-14T11:00:00.001Z
    ");
}

#[test]
fn a_pause_allows_exits_and_blocks_entries() {
    let script = "
        event start
        pause reminder
        event start
        event moved
        resume reminder
        event start";
    assert_snapshot!(run(REMINDER, script), @r"
    01-05 09:00 event start
    01-05 09:00 #1 entered reminder v1 at rest
    01-05 09:00 #1 waits: delay due 2026-01-05T15:00:00Z
    01-05 09:00 event start
    01-05 09:00 entry into reminder v1 rejected: paused
    01-05 09:00 event moved
    01-05 09:00 #1 ended: exited:moved
    01-05 09:00 event start
    01-05 09:00 #2 entered reminder v1 at rest
    01-05 09:00 #2 waits: delay due 2026-01-05T15:00:00Z
    ");
}

#[test]
fn nothing_of_a_paused_journey_is_claimed_and_others_of_its_channel_pass() {
    let yaml = "
journey: a_paused
entry: [{ event: start }]
steps: { tell: { message: { content: hello, channels: [email] } } }
---
journey: b_running
entry: [{ event: start }]
steps: { tell: { message: { content: hello, channels: [email] } } }
---
content: hello
variants: [{ channel: email, body: hello }]
";
    let script = "
        event start
        pause a_paused
        claim
        ack
        claim
        resume a_paused
        claim";
    let journal = run(yaml, script);
    assert_snapshot!(told(&journal, &["granted", "email", "claimed", "rejected"]), @r"
    01-05 09:00 #1 message hello granted on email: purpose service; channel email is first available
    01-05 09:00 #2 message hello granted on email: purpose service; channel email is first available
    01-05 09:00 effect 8 claimed: attempt 1 until 2026-01-05T09:01:00Z
    01-05 09:00 -- rejected: the effect cannot be claimed: it is gone
    01-05 09:00 effect 5 claimed: attempt 1 until 2026-01-05T09:01:00Z
    ");
}

#[test]
fn event_buffer_overflow_is_reported() {
    let mut world = World::new(WAITING);
    world.script("event start \n claim \n done 1 \n pause order");
    for _ in 0..crate::kernel::limits::BUFFERED_EVENTS_MAX + 2 {
        world.script("event two");
    }
    let journal = world.journal();
    assert_eq!(journal.matches("event two buffered").count(), 64);
    assert_eq!(journal.matches("will not see event two").count(), 2);
    let timeline = world.state.timeline.iter();
    assert!(timeline.last().unwrap().text.contains("will not see"));
}

#[test]
fn an_end_affects_running_instances_but_no_later_entrants() {
    let script = "
        event start
        event start
        end reminder
        event start
        advance 1h
        resume reminder
        event start
        visit
        advance 7h";
    assert_snapshot!(run(REMINDER, script), @r"
    01-05 09:00 event start
    01-05 09:00 #1 entered reminder v1 at rest
    01-05 09:00 #1 waits: delay due 2026-01-05T15:00:00Z
    01-05 09:00 event start
    01-05 09:00 #2 entered reminder v1 at rest
    01-05 09:00 #2 waits: delay due 2026-01-05T15:00:00Z
    01-05 09:00 #1 ended: exited:stopped
    01-05 09:00 #2 ended: exited:stopped
    01-05 09:00 event start
    01-05 09:00 entry into reminder v1 rejected: stopped
    01-05 10:00 event start
    01-05 10:00 #3 entered reminder v1 at rest
    01-05 10:00 #3 waits: delay due 2026-01-05T16:00:00Z
    01-05 16:00:00.001 #3 timer fired: delay, due 2026-01-05T16:00:00Z
    01-05 16:00:00.001 #3 rest -> tell
    01-05 16:00:00.001 trait told = true
    01-05 16:00:00.001 #3 tell -> end
    01-05 16:00:00.001 #3 ended: completed
    ");
}

#[test]
fn a_parked_instance_runs_its_step_anew() {
    let yaml = "
journey: score
entry: [{ event: start }]
steps:
  rate: { update: { traits.score: 'customer.traits.points + 1' } }
";
    let script = "
        event start
        retry score
        retry score other
        pause score
        event identify points=2
        retry score
        resume score
        visit
        retry score";
    assert_snapshot!(run(yaml, script), @r"
    01-05 09:00 event start
    01-05 09:00 #1 entered score v1 at rate
    01-05 09:00 #1 parked: no field `points` in `customer.traits`
    01-05 09:00 #1 retries its step
    01-05 09:00 #1 parked: no field `points` in `customer.traits`
    01-05 09:00 -- 1 tried again
    01-05 09:00 -- 0 tried again
    01-05 09:00 event identify points=2
    01-05 09:00 trait points = 2
    01-05 09:00 #1 retries its step
    01-05 09:00 #1 waits before its step until its journey resumes
    01-05 09:00 -- 1 tried again
    01-05 09:00 #1 resumed after a pause, 0s later
    01-05 09:00 trait score = 3
    01-05 09:00 #1 rate -> end
    01-05 09:00 #1 ended: completed
    01-05 09:00 -- 0 tried again
    ");
}

#[test]
fn a_condition_met_in_a_pause_counts_on_resume() {
    let yaml = "
journey: wait
entry: [{ event: start }]
steps:
  rest:
    wait_until:
      - { when: 'customer.traits.vip == true', rising: true, next: end }
      - { after: 9d, next: end }
";
    let script = "
        event start
        pause wait
        event identify vip=true
        advance 1h
        resume wait
        visit";
    assert_snapshot!(told(&run(yaml, script), &["#1"]), @r"
    01-05 09:00 #1 entered wait v1 at rest
    01-05 09:00 #1 waits: branch 1 due 2026-01-14T09:00:00Z, branch 0 is false
    01-05 10:00 #1 resumed after a pause, 1h later, branch 1 at 2026-01-14T10:00:00Z
    01-05 10:00 #1 rest -> end (branch 0)
    01-05 10:00 #1 ended: completed
    ");
}
