//! Effects whose retry budget is used up.

use journey_customer::kernel::limits::DEAD_LETTERS_MAX;
use journey_customer::kernel::{Command, Reply};
use journey_customer::messaging::{IncidentRef, Outcome};
use journey_types::TimeSpan;

use super::harness::{CoreHarness, key};
use crate::core::Answer;
use crate::core::limits::DEAD_LETTERS_SIZE_BYTES_MAX;

const HOUR: TimeSpan = TimeSpan::from_hours(1);

fn with_budget(attempts_max: u32) -> CoreHarness {
    CoreHarness::with(|options| options.delivery.default.attempts_max = attempts_max).lead()
}

fn fail(harness: &mut CoreHarness) {
    let dispatch = harness.dispatches.pop().expect("handed over");
    let (reason, retry_at) = ("busy".to_owned(), harness.now);
    harness.settle(&dispatch, Outcome::FailedForNow { reason, retry_at });
    harness.commit_all();
}

#[test]
fn a_dead_letter_unblocks_its_channel_and_a_replay_is_dispatched_anew() {
    let mut harness = with_budget(2);
    harness.subscribe(1, &["push"], 10);
    harness.send("ann", "message_push", "1");
    harness.send("ann", "message_push", "2");
    harness.commit_all();
    let first = harness.dispatches[0].row.effect;
    fail(&mut harness);
    harness.pass(TimeSpan::from_secs(2));
    harness.commit_all();
    assert_eq!(harness.dispatches[0].row.effect, first, "it is tried again");
    fail(&mut harness);
    let ann = harness.state("ann");
    let letter = &ann.incidents.dead_letters[&first];
    assert_eq!((letter.row.attempt, letter.reason.as_str()), (2, "busy"));
    assert_eq!(letter.row.attempts[0].worker, "w1");
    let second = harness.dispatches.pop().expect("the next of its channel");
    assert!(second.row.effect > first);
    harness.settle(&second, Outcome::Sent);
    harness.commit_all();
    let (generation, effect) = (ann.generation, first);
    let replayed = harness.submit(vec![(
        key("ann"),
        Command::ReplayDeadLetter {
            generation,
            effect,
            even_withdrawn: false,
        },
    )]);
    harness.commit_all();
    assert!(matches!(
        harness.answers[&replayed][0],
        Answer::Done {
            reply: Reply::Replayed { .. },
            ..
        }
    ));
    let again = harness.dispatches.pop().expect("handed over anew");
    assert_eq!((again.row.effect, again.row.attempt), (first, 3));
    harness.settle(&again, Outcome::Delivered);
    harness.commit_all();
    let ann = harness.state("ann");
    assert!(ann.incidents.dead_letters.is_empty() && ann.outbox.is_empty());
}

#[test]
fn handings_over_that_nobody_answers_use_the_budget_up() {
    let mut harness = with_budget(2);
    harness.subscribe(1, &["push"], 10);
    harness.send("ann", "message_push", "1");
    harness.commit_all();
    for _ in 0..2 {
        harness.pass(HOUR);
        harness.commit_all();
    }
    let ann = harness.state("ann");
    let letter = ann
        .incidents
        .dead_letters
        .values()
        .next()
        .expect("two claims expired");
    let failures = letter.row.attempts.iter().map(|one| one.failure.as_deref());
    assert_eq!(
        failures.collect::<Vec<_>>(),
        [Some("no answer by its until"); 2]
    );
    assert_eq!(harness.dispatches.len(), 2);
}

#[test]
fn without_room_for_dead_letters_the_queue_stands_still_visibly_and_loses_nothing() {
    let mut harness = with_budget(1);
    harness.subscribe(1, &["push"], 10);
    harness.send("ann", "message_push", "1");
    harness.commit_all();
    harness.fill_dead_letters(DEAD_LETTERS_SIZE_BYTES_MAX);
    fail(&mut harness);
    let stopped = harness.core.status(harness.now).stopped_queues;
    assert_eq!(stopped.len(), 1);
    assert_eq!(stopped[0].destination.to_string(), "push");
    assert_eq!(harness.state("ann").outbox.len(), 1);
    harness.pass(TimeSpan::from_secs(29 * 60));
    assert!(
        harness.dispatches.is_empty(),
        "it is tried as seldom as ever"
    );
    harness.fill_dead_letters(0);
    assert!(harness.core.status(harness.now).stopped_queues.is_empty());
    harness.pass(HOUR);
    harness.commit_all();
    fail(&mut harness);
    assert_eq!(harness.state("ann").incidents.dead_letters.len(), 1);
}

#[test]
fn a_customer_with_as_many_dead_letters_as_may_lie_with_one_is_told_of() {
    let mut harness = with_budget(1);
    harness.subscribe(1, &["push"], 100);
    for n in 0..=DEAD_LETTERS_MAX {
        harness.send("ann", "message_push", &n.to_string());
        harness.commit_all();
        fail(&mut harness);
    }
    assert_eq!(
        harness.state("ann").incidents.dead_letters.len(),
        DEAD_LETTERS_MAX
    );
    let stopped = harness.core.status(harness.now).stopped_queues;
    assert_eq!(stopped.len(), 1);
    let customer = stopped[0].customer.as_ref().map(ToString::to_string);
    assert_eq!(customer.as_deref(), Some("ann"));
    let ann = harness.state("ann");
    let (generation, effect) = (
        ann.generation,
        *ann.incidents.dead_letters.keys().next().unwrap(),
    );
    let what = IncidentRef::DeadLetter(effect);
    harness.submit(vec![(key("ann"), Command::Discard { generation, what })]);
    harness.commit_all();
    assert!(harness.core.status(harness.now).stopped_queues.is_empty());
}

#[test]
fn a_worker_may_ask_for_a_later_retry_than_the_backoff_but_not_for_never() {
    let mut harness = with_budget(9);
    harness.subscribe(1, &["push"], 10);
    for (asked, least) in [
        (HOUR, HOUR),
        (TimeSpan::from_days(400), TimeSpan::from_days(1)),
    ] {
        harness.send("ann", "message_push", &asked.ms().to_string());
        harness.commit_all();
        let dispatch = harness.dispatches.pop().expect("handed over");
        let (reason, retry_at) = ("busy".to_owned(), harness.now.plus(asked));
        harness.settle(&dispatch, Outcome::FailedForNow { reason, retry_at });
        harness.commit_all();
        harness.pass(TimeSpan::from_ms(least.ms() - 1));
        harness.commit_all();
        assert!(harness.dispatches.is_empty());
        harness.pass(TimeSpan::from_ms(1));
        harness.commit_all();
        let dispatch = harness.dispatches.pop().expect("at last");
        harness.settle(&dispatch, Outcome::Sent);
        harness.commit_all();
    }
}
