//! The status and the idempotency key of a transactional message follow merges and splits.

use std::sync::Arc;

use super::people::People;
use crate::tests::transactional::{DOCUMENTS, attempts, reset};
use crate::{Command, Rejection, Reply, SendRefusal};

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
            Err(Rejection::SendRefused(SendRefusal::MergedInto(_))) => {
                assert_eq!(people.command("b", &send("a", 1)), Ok(Reply::Duplicate));
            }
            other => assert_eq!(other, Ok(Reply::Duplicate)),
        }
        people = next;
    }
    assert!(n_waits > 0);
    let merged = SendRefusal::MergedInto("b".parse().unwrap());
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
