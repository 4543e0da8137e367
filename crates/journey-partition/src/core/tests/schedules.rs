//! Schedules across the migration from stored format 3, and per-customer schedules across failovers.
//! The harness starts on 2026-01-05 at 09:00 UTC.

use std::sync::Arc;

use journey_customer::journeys::{EntrySource, InstanceFact};
use journey_customer::kernel::FactBody;
use journey_model::{Catalog, JourneyControl, SchedulePublish};
use journey_types::{CatalogRevision, JourneyId, StoredFormat, TimeSpan};

use super::harness::{CoreHarness, catalog_of};
use crate::core::Input;
use crate::core::limits::CUSTOMERS_SWEPT_AT_ONCE;

fn catalog(trigger: &str) -> Catalog {
    let yaml = format!(
        "journey: news\nentry: [ {{ {trigger} }} ]\nsteps: {{ tell: {{ update: {{ traits.told: true }} }} }}"
    );
    Arc::unwrap_or_clone(catalog_of(&yaml, 2))
}

/// The catalog of the n-th publish of a daily schedule at 10:00 in the customer's time zone.
fn published_daily(harness: &CoreHarness, n: u32) -> Catalog {
    let mut catalog = catalog("schedule: 0 10 * * *, zone: customer");
    catalog.revision = CatalogRevision::new(u64::from(n) + 1);
    let news = JourneyId::new("news").unwrap();
    let (key, at) = (catalog.customer_schedules[&news], harness.now);
    let control = JourneyControl {
        customer_schedule: Some(SchedulePublish { key, at }),
        n_sweeps: n,
        ..JourneyControl::default()
    };
    Arc::make_mut(&mut catalog.controls).insert(news, control);
    catalog
}

/// The day and time of each entry.
fn entries(harness: &CoreHarness) -> Vec<String> {
    let committed = harness.committed.lock();
    let facts = committed.facts.iter().filter(|(_, fact)| {
        matches!(&fact.body, FactBody::Instance(InstanceFact::Entered(entered))
            if matches!(entered.entry, EntrySource::Scheduled(_)))
    });
    facts
        .map(|(_, fact)| fact.stamp.to_string()[8..16].to_owned())
        .collect()
}

/// A partition with customers that runs `schedule`, which states the meaning in format 3.
fn before_migration(schedule: &str, n_customers: usize) -> CoreHarness {
    let mut harness = CoreHarness::leading();
    for n in 0..n_customers {
        harness.send(&format!("c{n}"), "seen", "1");
    }
    let offered = catalog(&format!("schedule: '{schedule}'"));
    harness.input(Input::CatalogOffered(Arc::new(offered)));
    harness.commit_all();
    harness
}

/// Stops the partition in format 3, and starts it again after `downtime` with `schedule`.
fn migrate(harness: &mut CoreHarness, schedule: &str, downtime: TimeSpan) {
    harness.input(Input::LeadershipLost);
    harness.proposed.clear();
    harness.committed.lock().control.stored_format = StoredFormat::new(3);
    harness.now = harness.now.plus(downtime);
    let mut offered = catalog(&format!("schedule: '{schedule}'"));
    offered.revision = CatalogRevision::new(3);
    harness.input(Input::CatalogOffered(Arc::new(offered)));
    harness.input(Input::LeadershipGained);
    harness.commit_all();
}

#[test]
fn the_migration_neither_repeats_nor_loses_nor_backdates_a_run() {
    let (later, earlier) = ("2026-01-06T09:00-07:00", "2026-01-06T09:00+07:00");
    let local = "2026-01-06T09:00";
    for (schedule, old_meaning, hours_up, hours_down, expected) in [
        (later, local, 1, 0, &["06T16:00"][..]),
        (later, local, 23, 3, &["06T16:00"]),
        (later, local, 26, 0, &["06T09:00"]),
        (later, local, 40, 0, &["06T09:00"]),
        (earlier, local, 1, 0, &["06T02:00"]),
        (earlier, local, 20, 0, &["06T05:00"]),
        (earlier, local, 26, 0, &["06T09:00"]),
        (
            "0 12 5/1 * *",
            "0 12 5 * *",
            30,
            0,
            &["05T12:00", "07T12:00"],
        ),
        (
            "0 12 * * *",
            "0 12 * * *",
            26,
            4,
            &["05T12:00", "06T15:00", "07T12:00"],
        ),
    ] {
        let mut harness = before_migration(old_meaning, 1);
        harness.pass(TimeSpan::from_hours(hours_up));
        migrate(&mut harness, schedule, TimeSpan::from_hours(hours_down));
        harness.pass(TimeSpan::from_hours(60 - hours_up - hours_down));
        assert_eq!(entries(&harness), expected, "{schedule} after {hours_up} h");
    }
}

#[test]
fn the_migration_does_not_repeat_an_interrupted_single_run() {
    let n_customers = 2 * CUSTOMERS_SWEPT_AT_ONCE + 5;
    for (schedule, is_resumed) in [
        ("2026-01-06T09:00-07:00", false),
        ("2026-01-06T09:00+00:00", true),
        ("2026-01-06T09:00+07:00", true),
    ] {
        let mut harness = before_migration("2026-01-06T09:00", n_customers);
        harness.now = harness.now.plus(TimeSpan::from_hours(24));
        harness.input(Input::Wake);
        while entries(&harness).is_empty() {
            harness.commit();
        }
        let n_entered = entries(&harness).len();
        migrate(&mut harness, schedule, TimeSpan::from_hours(1));
        harness.pass(TimeSpan::from_hours(24));
        assert!(n_entered < n_customers);
        let expected = if is_resumed { n_customers } else { n_entered };
        assert_eq!(entries(&harness).len(), expected, "{schedule}");
    }
}

#[test]
fn each_customer_has_each_run_once_despite_a_late_sweep_and_failovers() {
    let n_customers = 2 * CUSTOMERS_SWEPT_AT_ONCE + 5;
    let mut harness = CoreHarness::leading();
    for n in 0..n_customers {
        harness.send(&format!("c{n}"), "seen", "1");
    }
    harness.commit_all();
    let offered = published_daily(&harness, 1);
    // The partition adopts the publish only after the first run.
    harness.now = harness.now.plus(TimeSpan::from_hours(2));
    harness.input(Input::CatalogOffered(Arc::new(offered)));
    for n_runs in 1..=2 {
        for _ in 0..6 {
            for _ in 0..3 {
                if !harness.proposed.is_empty() {
                    harness.commit();
                }
            }
            harness.fail_over();
        }
        harness.commit_all();
        harness.pass(TimeSpan::from_hours(1));
        assert_eq!(entries(&harness).len(), n_runs * n_customers);
        harness.now = harness.now.plus(TimeSpan::from_hours(23));
    }
}

#[test]
fn a_restored_trigger_catches_up_no_run_from_before_the_restore() {
    let mut harness = CoreHarness::leading();
    harness.input(Input::CatalogOffered(Arc::new(published_daily(
        &harness, 1,
    ))));
    harness.send("ann", "seen", "1");
    harness.commit_all();
    // The timer is still armed when the journey comes back.
    harness.input(Input::LeadershipLost);
    harness.now = harness.now.plus(TimeSpan::from_hours(30));
    harness.input(Input::CatalogOffered(Arc::new(published_daily(
        &harness, 2,
    ))));
    harness.input(Input::LeadershipGained);
    harness.commit_all();
    harness.pass(TimeSpan::from_hours(24));
    assert_eq!(entries(&harness), ["07T10:00"]);
}
