//! Paging, filters and the chain check of the audit page.

use journey_client::audit::digest_of;
use journey_client::wire::AuditEntry;

use super::{Filter, render};

/// Ann pauses a journey in each odd entry, and Bob creates a token in each even one.
fn chain(length: u64) -> Vec<AuditEntry> {
    let mut entries: Vec<AuditEntry> = Vec::new();
    for number in 1..=length {
        let (caller, call) = match number % 2 {
            1 => ("ann", "PauseJourney"),
            _ => ("bob", "CreateToken"),
        };
        entries.push(AuditEntry {
            number,
            caller: caller.to_owned(),
            call: call.to_owned(),
            subject: format!("<item{number}>"),
            before: entries.last().map(digest_of).unwrap_or_default().into(),
            ..AuditEntry::default()
        });
    }
    entries
}

#[test]
fn pages_go_back_in_time_and_keep_their_filter() {
    let entries = chain(120);
    let mut filter = Filter {
        user: "ann",
        ..Filter::default()
    };
    let page = render(&entries, &filter).into_string();
    assert_eq!(page.matches("Paused a journey").count(), 50);
    assert!(page.contains("&lt;item119&gt;") && !page.contains("Created a token"));
    assert!(page.contains("/console/audit?user=ann&amp;before=21"));
    filter.before = Some(21);
    let page = render(&entries, &filter).into_string();
    assert_eq!(page.matches("Paused a journey").count(), 10);
    assert!(page.contains("Newest") && !page.contains("Older"));
}

#[test]
fn entries_are_found_by_area_and_by_words() {
    let entries = chain(6);
    for (area, text, n_found) in [
        ("Access", "", 3),
        ("", "TOKEN item4", 1),
        ("Cluster", "", 0),
    ] {
        let filter = Filter {
            area,
            text,
            ..Filter::default()
        };
        let found = entries.iter().filter(|it| filter.matches(it));
        assert_eq!(found.count(), n_found, "{filter:?}");
    }
}

#[test]
fn a_changed_or_missing_entry_breaks_the_chain() {
    let page = |entries: &[AuditEntry]| render(entries, &Filter::default()).into_string();
    let mut entries = chain(5);
    assert!(page(&entries).contains("The hash chain is intact"));
    entries[2].caller = "bob".to_owned();
    assert!(page(&entries).contains("entry 4 does not follow from entry 3"));
    entries.remove(2);
    assert!(page(&entries).contains("entry 4 does not follow from entry 2"));
}
