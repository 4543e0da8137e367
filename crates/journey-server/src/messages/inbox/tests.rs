//! The bounds of the inbox, its search, and the order of erasure checks.

use std::collections::BTreeSet;

use super::*;

fn email(recipient: &str, size_bytes: usize) -> wire::InboxEmail {
    wire::InboxEmail {
        recipient: recipient.to_owned(),
        subject: "Größe".to_owned(),
        html: "x".repeat(size_bytes),
        ..Default::default()
    }
}

#[test]
fn the_oldest_emails_are_evicted_by_count_and_by_size() {
    let inbox = Inbox::default();
    (0..EMAILS_MAX + 5).for_each(|_| inbox.add(email("ann@example.org", 10)));
    let listed = inbox.list("");
    assert_eq!(listed.total, EMAILS_MAX as u64);
    assert_eq!(listed.emails.len(), LISTED_MAX);
    assert_eq!(listed.emails[0].id, EMAILS_MAX as u64 + 5);

    (0..3).for_each(|_| inbox.add(email("ben@example.org", SIZE_BYTES_MAX * 2 / 5)));
    assert_eq!((inbox.list("ann").total, inbox.list("ben").total), (0, 2));
    let ids = inbox.next_to_check();
    ids.into_iter().for_each(|id| inbox.remove(id));
    assert_eq!(inbox.state.lock().size_bytes, 0);
}

#[test]
fn a_search_ignores_letter_case_and_lists_no_bodies() {
    let inbox = Inbox::default();
    inbox.add(email("Ann@example.org", 10));
    inbox.add(email("ben@example.org", 10));
    assert_eq!(inbox.list(" ann@EXAMPLE ").total, 1);
    let listed = inbox.list("grÖ").emails;
    assert_eq!(listed.len(), 2);
    assert!(listed.iter().all(|it| it.html.is_empty()));
}

#[test]
fn every_email_is_checked_while_new_ones_arrive() {
    let inbox = Inbox::default();
    let add = |count| (0..count).for_each(|_| inbox.add(email("ann@example.org", 1)));
    add(3 * CHECKED_AT_ONCE);
    let mut checked = BTreeSet::new();
    for _ in 0..3 {
        checked.extend(inbox.next_to_check());
        add(2 * CHECKED_AT_ONCE);
    }
    assert_eq!(checked, (1..=3 * CHECKED_AT_ONCE as u64).collect());
    assert_eq!(inbox.next_to_check()[0], 9 * CHECKED_AT_ONCE as u64);
}
