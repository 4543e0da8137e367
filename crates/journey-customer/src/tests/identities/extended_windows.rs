//! A window that is extended gets the archived events once, and the totals stay as they are.

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_model::Catalog;
use journey_types::{CustomerEvent, Sequence};

use super::people::People;
use crate::kernel::Command;
use crate::profile::EarlierEvents;

/// The events that each customer has accepted, the newest first.
type Archive = BTreeMap<&'static str, Vec<(Sequence, CustomerEvent)>>;

fn documents(window: &str) -> String {
    format!("identity: house\n---\nsegment: regulars\nwhen: history.count('seen'{window}) > 100")
}

fn see(people: &mut People, archive: &mut Archive, id: &'static str) {
    let sequence = people.states[id].last_sequence.next().next();
    people.script(&format!("{id} seen"));
    let sequence = sequence.min(people.states[id].last_sequence);
    // The aggregate has the time that the script gave the event.
    let occurred_at = people.states[id]
        .history
        .values()
        .next()
        .unwrap()
        .last
        .unwrap();
    let event = CustomerEvent {
        occurred_at,
        ..people.event(&[id, "seen"])
    };
    archive.entry(id).or_default().insert(0, (sequence, event));
}

/// Publishes a window and backfills it twice, as after a failover.
fn extend(people: &mut People, archive: &Archive, window: &str) {
    let published = People::after(&documents(&format!(", '{window}'")), "x hi").catalog;
    let specs = published.aggregates.values().flatten();
    let aggregates = Arc::new(
        specs
            .map(|it| (it.id, EarlierEvents::WINDOW_ONLY))
            .collect(),
    );
    people.catalog = Arc::new(Catalog {
        revision: people.catalog.revision.next(),
        ..Catalog::clone(&published)
    });
    for (id, events) in archive.iter().chain(archive) {
        let (aggregates, events) = (Arc::clone(&aggregates), events.clone());
        let backfill = Command::BackfillAggregates(Arc::new(EarlierEvents { aggregates, events }));
        people.command(id, &backfill).unwrap();
        people.settle();
    }
}

/// The number of events in the totals and in the window.
fn counts(people: &People, id: &str) -> (u64, usize) {
    let aggregate = people.states[id].history.values().next().unwrap();
    (aggregate.n_events, aggregate.recent.len())
}

#[test]
fn a_longer_window_gets_only_the_events_that_it_lacks() {
    let (mut people, mut archive) = (People::after(&documents(""), "a hi"), Archive::new());
    for _ in 0..3 {
        see(&mut people, &mut archive, "a");
        people.script("a after 2d");
    }
    assert_eq!(counts(&people, "a"), (3, 0));
    extend(&mut people, &archive, "3d");
    assert_eq!(counts(&people, "a"), (3, 1));
    see(&mut people, &mut archive, "a");
    extend(&mut people, &archive, "30d");
    assert_eq!(counts(&people, "a"), (4, 4));
}

#[test]
fn events_with_the_same_time_all_count() {
    let (mut people, mut archive) = (People::after(&documents(""), "a hi"), Archive::new());
    for _ in 0..3 {
        see(&mut people, &mut archive, "a");
    }
    let events = archive.get_mut("a").unwrap();
    let occurred_at = events[0].1.occurred_at;
    events
        .iter_mut()
        .for_each(|it| it.1.occurred_at = occurred_at);
    extend(&mut people, &archive, "1d");
    assert_eq!(counts(&people, "a"), (3, 3));
}

#[test]
fn the_window_follows_a_merge_and_a_split() {
    let (mut people, mut archive) = (People::after(&documents(""), "a hi; b hi"), Archive::new());
    for id in ["a", "b", "a"] {
        see(&mut people, &mut archive, id);
        people.script("a after 1h");
    }
    people.script("a merge b");
    extend(&mut people, &archive, "1d");
    assert_eq!(counts(&people, "b"), (3, 3));
    people.script("a split");
    assert_eq!(
        [counts(&people, "a"), counts(&people, "b")],
        [(2, 2), (1, 1)]
    );
}
