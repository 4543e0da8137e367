//! Opt-outs, reservations and transactional messages follow merges, splits and erasures.

use std::sync::Arc;

use super::people::People;
use crate::kernel::{Command, Rejection, Reply, SendRejection};
use crate::tests::parallel_runs::{REST, WELCOME, queued};
use crate::tests::reservations::{command, summary};
use crate::tests::transactional::{DOCUMENTS, attempts, reset};

const HOUSE: &str = "
policy: house
purposes: { ads: { default: granted } }
caps: { daily: { max: 2, per: 1d } }
";

const NEWS: &str = "
policy: house
purposes: { news: { default: granted } }
---
journey: news
entry: [ { event: news } ]
policy: { purpose: news }
steps: { tell: { message: { content: news, channels: [email] } } }
---
content: news
variants: [ { channel: email, subject: News, body: News } ]
";

/// Sends a call that names `identifier` to the customer `at`.
fn call(people: &mut People, identifier: &str, at: &str, line: &str) -> String {
    summary(people.command(at, &command(identifier, line)).unwrap())
}

#[test]
fn a_reservation_moves_with_a_merge_and_is_not_missed_on_the_way() {
    let mut people = People::after(HOUSE, "anonymous:1 seen; b seen");
    let a = "anonymous:1";
    assert_eq!(call(&mut people, a, a, "reserve 1"), "letter");
    assert_eq!(call(&mut people, "b", "b", "reserve 2"), "letter");
    people.line("anonymous:1 merge b").unwrap();
    assert_eq!(call(&mut people, a, a, "confirm 1"), "see b");
    assert_eq!(call(&mut people, a, "b", "confirm 1"), "AwaitsIdentity");
    people.settle();
    let denied = call(&mut people, a, "b", "reserve 3");
    assert!(denied.starts_with("cap_reached: daily"), "{denied}");
    assert_eq!(call(&mut people, a, "b", "confirm 1"), "confirmed");
    assert_eq!(call(&mut people, "b", "b", "release 2"), "released");
    assert_eq!(call(&mut people, a, "b", "reserve 3"), "letter");
}

#[test]
fn after_a_split_both_sides_hold_the_place_and_a_second_merge_counts_it_once() {
    let mut people = People::after(HOUSE, "a seen; b seen; a merge b");
    assert_eq!(call(&mut people, "a", "b", "reserve 1"), "letter");
    people.line("a split").unwrap();
    assert_eq!(call(&mut people, "a", "a", "confirm 1"), "AwaitsIdentity");
    people.settle();
    assert_eq!(people.states["b"].contact.open_reservations().count(), 1);
    assert_eq!(call(&mut people, "a", "a", "confirm 1"), "confirmed");
    people.script("a merge b");
    let uses = crate::messaging::cap_uses(&people.states["b"], &people.catalog, people.now);
    assert_eq!((uses[0].n_used, uses[0].n_reserved), (1, 0));
}

#[test]
fn an_erasure_removes_reservations() {
    let mut people = People::after(HOUSE, "a seen");
    assert_eq!(call(&mut people, "a", "a", "reserve 1"), "letter");
    people.script("a erase");
    assert_eq!(people.states["a"].contact.reservations, []);
    assert_eq!(people.states["a"].next_due_at(), None);
    assert_eq!(call(&mut people, "a", "a", "confirm 1"), "unknown");
    assert_eq!(call(&mut people, "a", "a", "reserve 2"), "customer_erased");
}

#[test]
fn a_request_is_sent_once_through_a_merge_and_a_split() {
    let send = |identifier, n| Command::Send(Arc::new(reset(identifier, n)));
    let status = |people: &People, id: &str, n| attempts(&people.states[id], n, people.now);
    let mut people = People::after(DOCUMENTS, "a identify email=a@home.example; b seen");
    assert_eq!(people.command("a", &send("a", 1)), Ok(Reply::Accepted));
    assert_eq!(people.command("b", &send("b", 2)), Ok(Reply::Accepted));

    // At no point of the merge does the repeated request send a second message.
    people.line("a merge b").unwrap();
    let mut n_waits = 0;
    while let Some(next) = people.deliveries().pop() {
        match people.command("a", &send("a", 1)) {
            Err(Rejection::NotNow { .. }) => n_waits += 1,
            Err(Rejection::SendRejected(SendRejection::MergedInto(_))) => {
                assert_eq!(people.command("b", &send("a", 1)), Ok(Reply::Duplicate));
            }
            other => assert_eq!(other, Ok(Reply::Duplicate)),
        }
        people = next;
    }
    assert!(n_waits > 0);
    let merged = SendRejection::MergedInto("b".parse().unwrap());
    assert_eq!(people.command("a", &send("a", 1)), Err(merged.into()));
    assert_eq!(people.command("b", &send("a", 1)), Ok(Reply::Duplicate));
    assert_eq!(people.command("b", &send("a", 3)), Ok(Reply::Accepted));
    assert_eq!(status(&people, "b", 1), "email queued");

    people.script("a split");
    for n in [1, 3] {
        assert_eq!(people.command("a", &send("a", n)), Ok(Reply::Duplicate));
        assert_eq!(status(&people, "a", n), "email queued");
        assert_eq!(status(&people, "b", n), "");
    }
    let late = people.command("b", &send("a", 1));
    assert!(matches!(late, Err(Rejection::NotNow { .. })), "{late:?}");
    assert_eq!(status(&people, "b", 2), "- suppressed unreachable");

    people.script("a erase");
    assert!(!format!("{:?}", people.states).contains("s3cr3t"));
    let erased = people.command("a", &send("a", 1));
    assert!(
        matches!(erased, Err(Rejection::Erased { .. })),
        "{erased:?}"
    );
}

/// After the script, `c` has a queued message to `old@example.org`.
fn with_queued_message(script: &str) -> People {
    let script = format!("{script}; c identify email=old@example.org; c news");
    let people = People::after(NEWS, &script);
    assert_eq!(people.states["c"].outbox.len(), 1);
    people
}

#[test]
fn a_link_from_before_a_merge_opts_out_the_address_of_its_message() {
    let mut people = with_queued_message(
        "a identify email=old@example.org; b identify email=new@example.org; a merge b",
    );
    let id = people.states["a"].addresses.book.former[0];
    people.script(&format!("a unsubscribed channel=email address_id='{id}'"));
    assert!(people.states["c"].outbox.is_empty());
}

#[test]
fn an_email_identifier_opts_out_its_address_long_after_a_merge() {
    let mut people = with_queued_message("email:old@example.org merge b; b after 32d; b seen");
    people.script("email:old@example.org unsubscribed");
    assert!(people.states["c"].outbox.is_empty());
}

#[test]
fn the_privacy_page_does_not_opt_out_an_address_that_another_customer_has() {
    for (source, n_queued) in [("app", 0), (crate::kernel::OWN_SOURCE, 1)] {
        let mut people = with_queued_message("a identify email=old@example.org");
        people.script(&format!("a unsubscribed @source={source}"));
        assert_eq!(people.states["c"].outbox.len(), n_queued, "{source}");
    }
}

#[test]
fn the_records_of_a_parallel_run_follow_merges_splits_and_erasures() {
    let sent = "external_message_sent campaign=7 message=2";
    let script = format!("anonymous:1 signed_up; anonymous:1 {sent}; b seen; anonymous:1 merge b");
    let mut people = People::after(&format!("{WELCOME}{REST}"), &script);
    let n_records = |people: &People, id: &str| people.states[id].contact.run_records.len();
    assert_eq!(n_records(&people, "b"), 2);

    let mut live = people.clone();
    live.catalog = Arc::new(live.catalog.with_parallel_runs_live());
    live.script("b after 3h");
    assert!(live.states["b"].instances.is_empty() && queued(&live.states["b"]).is_empty());

    people.script("anonymous:1 split");
    assert_eq!(
        ["anonymous:1", "b"].map(|it| n_records(&people, it)),
        [2, 0]
    );
    people.script("anonymous:1 erase");
    assert!(people.states.keys().all(|it| n_records(&people, it) == 0));
}
