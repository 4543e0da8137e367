//! Edits of a schedule's times. A partition starts on 2026-01-05 at 09:00 UTC.

use std::sync::Arc;

use journey_model::{Catalog, PublishedDocument};
use journey_types::{CatalogRevision, Timestamp};

use super::{N_CUSTOMERS, Partition, customers, version_with};
use crate::Input;

/// A version's number, the time of its publish, and its schedule.
type Version<'a> = (u32, &'a str, &'a str);

const AT_NOON: Version<'static> = (1, "09:00", "0 12 * * *");
const AT_TEN: Version<'static> = (2, "11:00", "0 10 * * *");

fn today(time: &str) -> Timestamp {
    Timestamp::parse(&format!("2026-01-05T{time}:00Z")).unwrap()
}

impl Partition {
    /// Offers these versions at the time when the last one is published.
    fn publish(&mut self, revision: u64, versions: &[Version<'_>]) {
        let documents = versions.iter().map(|(version, at, schedule)| {
            self.now = today(at);
            version_with(&format!("schedule: '{schedule}'"), *version)
        });
        let documents: Vec<_> = documents.collect();
        let published_at = |document: &PublishedDocument| {
            today(
                versions
                    .iter()
                    .find(|it| it.0 == document.version)
                    .unwrap()
                    .1,
            )
        };
        let built = Catalog::build_dated(CatalogRevision::new(revision), &documents, &published_at);
        self.input(Input::CatalogOffered(Arc::new(built.unwrap())));
    }
}

#[test]
fn a_new_time_that_has_passed_does_not_run() {
    for (schedule, n_runs_tomorrow) in [("0 10 * * *", 1), ("2026-01-05 10:00", 0)] {
        let edited = (2, "11:00", schedule);
        let mut partition = Partition::with_idle(customers());
        partition.publish(2, &[AT_NOON]);
        partition.publish(3, &[AT_NOON, edited]);
        // The first version is retired.
        partition.publish(4, &[edited]);
        partition.pass_two_minutes();
        assert_eq!(partition.counts().entered, 0, "{schedule}");

        partition.now = Timestamp::parse("2026-01-06T10:00:00Z").unwrap();
        partition.pass_two_minutes();
        let expected = N_CUSTOMERS as u64 * n_runs_tomorrow;
        assert_eq!(partition.counts().entered, expected, "{schedule}");
    }
}

#[test]
fn an_edit_after_a_run_does_not_repeat_it() {
    let mut partition = Partition::with_idle(customers());
    partition.publish(2, &[AT_NOON]);
    partition.now = today("12:00");
    partition.pass_two_minutes();
    partition.publish(3, &[AT_NOON, (2, "15:00", "0 13 * * *")]);
    partition.pass_two_minutes();
    assert_eq!(partition.counts().entered, N_CUSTOMERS as u64);
}

#[test]
fn a_new_leader_catches_up_only_on_runs_that_were_published_in_time() {
    let cases: [(&[Version<'_>], u64); 7] = [
        (&[AT_NOON, AT_TEN], 0),
        (&[AT_NOON, (2, "12:30", "0 10 * * *")], 1),
        (
            &[
                AT_NOON,
                (2, "09:30", "0 10,12 * * *"),
                (3, "12:30", "0 12 * * *"),
            ],
            1,
        ),
        (&[AT_NOON, AT_TEN, (3, "11:30", "0 10 * * *")], 0),
        (&[AT_NOON, (2, "09:30", "0 10 * * *")], 1),
        (&[AT_NOON, (2, "12:30", "0 10,12 * * *")], 1),
        (&[AT_NOON, (2, "12:30", "0 12 * * *")], 1),
    ];
    for (versions, n_runs) in cases {
        let mut partition = Partition::with_idle(customers());
        partition.publish(2, &[AT_NOON]);
        partition.input(Input::LeadershipLost);
        partition.publish(3, versions);
        partition.now = today("13:00");
        partition.input(Input::LeadershipGained);
        partition.pass_two_minutes();
        let expected = N_CUSTOMERS as u64 * n_runs;
        assert_eq!(partition.counts().entered, expected, "{versions:?}");
    }
}

#[test]
fn an_edit_during_an_outage_neither_loses_nor_adds_a_run() {
    const NEXT_YEAR: &str = "2027-01-01 12:00";
    let cases: [(&[Version<'_>], u64); 6] = [
        (&[AT_NOON, (2, "12:30", NEXT_YEAR)], 1),
        (&[AT_NOON, (2, "11:30", NEXT_YEAR)], 0),
        (
            &[AT_NOON, (2, "12:30", NEXT_YEAR), (3, "12:40", "0 12 * * *")],
            1,
        ),
        (
            &[AT_NOON, (2, "09:30", "0 10 * * *"), (3, "11:00", NEXT_YEAR)],
            1,
        ),
        (&[AT_NOON, (2, "12:30", "0 10 * * *")], 1),
        (&[AT_NOON, AT_TEN, (3, "11:30", NEXT_YEAR)], 0),
    ];
    for (versions, n_runs) in cases {
        let mut partition = Partition::with_idle(customers());
        partition.publish(2, &[AT_NOON]);
        partition.input(Input::LeadershipLost);
        partition.publish(3, versions);
        partition.now = today("13:00");
        partition.input(Input::LeadershipGained);
        partition.pass_two_minutes();
        let expected = N_CUSTOMERS as u64 * n_runs;
        assert_eq!(partition.counts().entered, expected, "{versions:?}");
    }
}

#[test]
fn a_dated_draft_runs_no_time_that_has_passed() {
    let mut partition = Partition::with_idle(customers());
    partition.publish(2, &[AT_NOON]);
    partition.now = today("11:00");
    let versions = [AT_NOON, AT_TEN].map(|it| version_with(&format!("schedule: {}", it.2), it.0));
    let published_at = |it: &PublishedDocument| match it.version {
        1 => today("09:00"),
        _ => Timestamp::MAX,
    };
    let mut draft =
        Catalog::build_dated(CatalogRevision::new(3), &versions, &published_at).unwrap();
    draft.date_drafts(partition.now);
    partition.input(Input::CatalogOffered(Arc::new(draft)));
    partition.pass_two_minutes();
    assert_eq!(partition.counts().entered, 0);
}

#[test]
fn an_activation_does_not_run_a_time_that_had_passed_at_its_edit() {
    let (mut source, mut target) = (Partition::with_idle(customers()), Partition::new(1));
    source.publish(2, &[AT_NOON]);
    target.publish(2, &[AT_NOON]);
    let (records, _) = source.export();
    target.publish(3, &[AT_NOON, AT_TEN]);
    target.steps(&records);
    target.publish(4, &[AT_TEN]);
    target.pass_two_minutes();
    assert_eq!(target.counts().entered, 0);
}
