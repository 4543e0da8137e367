//! The states of operations, the partial count and the form's input.

use journey_client::{directive_to_wire, timestamp_to_wire, wire};
use journey_types::{TimeSpan, Timestamp, Verb};

use super::confirm::Confirmation;
use super::count::{Count, Counts};
use super::detail::can_cancel;
use super::list::{State, table};
use super::start::operation_id;
use super::{Names, Proposal, input};
use crate::operations::parts::assert_contains;
use crate::shell::visit::Sent;

const START: Timestamp = Timestamp::from_unix_ms(1_800_000_000_000);

fn operation(verb: Verb) -> wire::Operation {
    wire::Operation {
        number: 7,
        at: Some(timestamp_to_wire(START)),
        directives: vec![directive_to_wire(Proposal::new("hello", verb).directive())],
        ..Default::default()
    }
}

#[test]
fn the_state_follows_the_scan_and_then_the_spread() {
    let launch = Verb::Launch {
        over: TimeSpan::from_days(4),
        is_by_list: false,
    };
    let mut operation = wire::Operation {
        partitions_behind: 2,
        customers_left: 350_000,
        ..operation(launch.clone())
    };
    let after = |days| START.plus(TimeSpan::from_days(days));
    let state = |total| State::of(&operation, total, START);
    assert_eq!(state(Some(1_400_000)), State::Applying(Some(75)));
    assert_eq!(state(None), State::Applying(None));
    assert_eq!(state(Some(0)), State::Applying(None));
    operation.partitions_behind = 0;
    assert_eq!(State::of(&operation, None, after(1)), State::Spreading(25));
    assert_eq!(State::of(&operation, None, after(5)), State::Done);
    operation.reverted_by = 8;
    assert_eq!(State::of(&operation, None, START), State::RevertedBy(8));

    assert!(can_cancel(&[&launch], State::Done));
    assert!(can_cancel(&[&Verb::WaitShorter(5)], State::Applying(None)));
    assert!(!can_cancel(&[&Verb::WaitShorter(5)], State::Done));
    assert!(!can_cancel(&[&Verb::PAUSE], State::Applying(None)));
}

#[test]
fn a_row_shows_the_change_and_escapes_the_user_and_the_reason() {
    let operation = wire::Operation {
        by: "<Eve>".to_owned(),
        reason: "<storm>".to_owned(),
        ..operation(Verb::WaitShorter(50))
    };
    let row = table(
        &[operation],
        &[State::Applying(Some(40))],
        &Names::default(),
    )
    .into_string();
    assert_contains(&row, &["#7 Accelerate", "wait 50% shorter", "value=\"40\""]);
    assert_contains(&row, &["&lt;Eve&gt;", "&lt;storm&gt;"]);
}

#[test]
fn a_partial_count_is_marked_and_does_not_block_the_start() {
    let effect = wire::OperationEffect {
        customers: 200_000,
        people: 1_234,
        ..Default::default()
    };
    let confirmation = Confirmation {
        proposal: Proposal::new("hello", Verb::WaitShorter(50)),
        url: String::new(),
        reverted: Vec::new(),
        count: Count {
            effect,
            n_total: Some(1_400_000),
            ..Count::default()
        },
        error: None,
        names: Names::default(),
    };
    let page = confirmation.main(&Sent::of(Vec::new()).visit).into_string();
    assert_contains(&page, &["Partial count", "1,234 customers"]);
    assert_contains(&page, &["200,000 of 1,400,000", "Accelerate now"]);
}

#[test]
fn the_id_depends_on_the_key_and_the_proposal() {
    let id = |percent, key| operation_id(&Proposal::new("hello", Verb::WaitShorter(percent)), key);
    assert_eq!(id(50, "a"), id(50, "a"));
    assert_ne!(id(50, "a"), id(50, "b"));
    assert_ne!(id(50, "a"), id(60, "a"));
}

#[test]
fn the_least_recently_used_count_is_dropped() {
    let counts = Counts::<Count>::default();
    let is_new = |key: &str| counts.get(key).1;
    assert!(is_new("watched") && is_new("closed"));
    for n in 0..100 {
        assert!(is_new(&n.to_string()) && !is_new("watched"));
    }
    assert!(is_new("closed"));
}

#[test]
fn a_date_is_read_in_its_zone() {
    let read = |local, zone| input::parse_local_time(local, zone).ok();
    for (local, zone, utc) in [
        ("2027-03-01T09:00", "Europe/Berlin", "2027-03-01T08:00:00Z"),
        ("2027-07-01T09:00", " Europe/Berlin", "2027-07-01T07:00:00Z"),
        ("2027-03-28T02:30", "Europe/Berlin", "2027-03-28T01:30:00Z"),
    ] {
        assert_eq!(read(local, zone), Timestamp::parse(utc));
    }
    assert_eq!(read("2027-03-01T09:00", "Berlin"), None);
    assert_eq!(read("", "UTC"), None);
}

#[test]
fn a_percentage_may_have_its_sign() {
    let read = |text| input::percent(text).ok();
    assert_eq!(read(" 25 %"), Some(Verb::WaitShorter(25)));
    assert_eq!(read("100"), Some(Verb::WaitShorter(100)));
    assert_eq!([read("0"), read("101"), read("")], [None, None, None]);
}
