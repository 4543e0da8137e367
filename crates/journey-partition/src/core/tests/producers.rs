//! Numbered events take effect once, however late they come again.

use journey_customer::kernel::Reply;
use journey_types::limits::{PRODUCERS_MAX, REJECTED_RECORDS_MAX};
use journey_types::{
    Advance, Position, ProducerId, RejectedRecord, Taken, TimeSpan, Timestamp, Watermark,
};

use super::harness::{CoreHarness, ingest};
use crate::core::{Answer, Input, Refusal, SubmissionOrder, TicketId};
use crate::journal::ProposeResult;

fn position(epoch: u64, serial: u64) -> Position {
    Position {
        epoch,
        serial,
        ..Position::default()
    }
}

fn advance_to(next: Position) -> Advance {
    Advance {
        producer: ProducerId::new("orders").unwrap(),
        watermarks: vec![Watermark {
            next,
            ..Watermark::default()
        }],
        rejected: Vec::new(),
        forgets: false,
    }
}

fn advance(harness: &mut CoreHarness, advance: Advance) {
    let ticket = harness.next_ticket();
    harness.input(Input::Advance { ticket, advance });
    harness.commit_all();
}

fn begun() -> CoreHarness {
    let mut harness = CoreHarness::leading();
    advance(&mut harness, advance_to(position(1, 0)));
    harness
}

/// Events of epoch 1 as (serial, customer, id).
fn produce(harness: &mut CoreHarness, events: &[(u64, &str, &str)]) -> TicketId {
    let number = |(serial, ..): &(u64, &str, &str)| Taken {
        producer: ProducerId::new("orders").unwrap(),
        source_partition: 0,
        position: position(1, *serial),
    };
    let now = harness.now;
    let commands = events
        .iter()
        .map(|(_, who, id)| ingest(who, "seen", id, now));
    let ticket = harness.next_ticket();
    harness.input(Input::Submit {
        ticket,
        commands: commands.collect(),
        order: Some(SubmissionOrder::numbered(
            events.iter().map(number).collect(),
        )),
    });
    ticket
}

fn duplicates(harness: &mut CoreHarness, events: &[(u64, &str, &str)]) -> Vec<bool> {
    let ticket = produce(harness, events);
    harness.commit_all();
    let is_duplicate = |answer: &Answer| match answer {
        Answer::Done { reply, .. } => *reply == Reply::Duplicate,
        Answer::Rejected(_) | Answer::Refused(_) => panic!("{answer:?}"),
    };
    harness.answers[&ticket].iter().map(is_duplicate).collect()
}

fn change_leader_after_a_month(harness: &mut CoreHarness) {
    harness.input(Input::LeadershipLost);
    harness.pass(TimeSpan::from_days(30));
    harness.input(Input::LeadershipGained);
    harness.commit_all();
}

#[test]
fn what_a_crash_caught_between_taken_events_is_taken_a_month_later_and_nothing_else() {
    let mut harness = begun();
    let events = [(1, "ann", "a"), (2, "ann", "b"), (5, "bob", "c")];
    duplicates(&mut harness, &[events[0], events[2]]);
    produce(&mut harness, &events[1..2]);
    let (proposal, _) = harness.proposed.pop_front().unwrap();
    harness.report(proposal, ProposeResult::Lost);
    harness.commit_all();
    change_leader_after_a_month(&mut harness);
    assert_eq!(duplicates(&mut harness, &events), [true, false, true]);
    advance(&mut harness, advance_to(position(1, 6)));
    assert_eq!(harness.committed.lock().producers.n_taken(), 0);
    change_leader_after_a_month(&mut harness);
    assert_eq!(duplicates(&mut harness, &events), [true; 3]);
    assert_eq!(harness.n_accepted(), 3);
}

#[test]
fn what_was_a_repeat_by_its_id_stays_one_when_the_id_is_forgotten() {
    let mut harness = begun();
    let events = [(1, "ann", "a"), (2, "ann", "a")];
    assert_eq!(duplicates(&mut harness, &events), [false, true]);
    change_leader_after_a_month(&mut harness);
    assert_eq!(duplicates(&mut harness, &events), [true, true]);
}

#[test]
fn a_repeat_is_not_answered_before_the_first_is_applied() {
    let mut harness = begun();
    produce(&mut harness, &[(1, "ann", "a")]);
    let again = produce(&mut harness, &[(1, "ann", "another id")]);
    assert_eq!(harness.answer(again), None);
    let (proposal, _) = harness.proposed.pop_front().unwrap();
    harness.report(proposal, ProposeResult::Lost);
    let unknown = Answer::Refused(Refusal::OutcomeUnknown);
    assert_eq!(harness.answer(again), Some(&unknown));
}

#[test]
fn an_event_of_an_epoch_that_is_over_is_refused_and_not_called_a_repeat() {
    let mut harness = begun();
    advance(&mut harness, advance_to(position(2, 0)));
    advance(&mut harness, advance_to(position(1, 9)));
    let ticket = produce(&mut harness, &[(10, "ann", "a")]);
    assert!(matches!(
        harness.answer(ticket),
        Some(Answer::Refused(Refusal::Producer { .. }))
    ));
}

#[test]
fn rejected_records_are_counted_once_and_all_is_bounded() {
    let mut harness = begun();
    let record = |serial| RejectedRecord {
        source_partition: 0,
        position: position(1, serial),
        place: String::new(),
        reason: String::new(),
        at: Timestamp::EPOCH,
    };
    for end in [150, 150, 160] {
        let mut said = advance_to(position(1, end));
        said.rejected = (0..end).map(record).collect();
        advance(&mut harness, said);
    }
    for n in 0..PRODUCERS_MAX {
        let mut said = advance_to(position(1, 0));
        said.producer = ProducerId::new(n.to_string()).unwrap();
        advance(&mut harness, said);
    }
    let producers = harness.committed.lock().producers.0.clone();
    assert_eq!(producers.len(), PRODUCERS_MAX);
    assert_eq!(producers["orders"].n_rejected, 160);
    assert_eq!(producers["orders"].rejected.len(), REJECTED_RECORDS_MAX);
}
