//! Anniversaries, and schedules in the customer's time zone. Scripts start on 2026-01-05 at 09:00 UTC.

use journey_types::TimeSpan;

use super::script::World;
use crate::journeys::{EntrySource, InstanceFact};
use crate::kernel::{Fact, FactBody};

const DAILY: &str = "schedule: 0 9 * * *, zone: customer";
const BIRTHDAY: &str = "anniversary: birthday";

pub(super) fn journey(trigger: &str) -> String {
    format!("journey: mail\nentry: [ {{ {trigger} }} ]\nsteps: {{ rest: {{ delay: 1s }} }}\n")
}

/// The times of all entries, to the minute.
fn entries(world: &World) -> Vec<String> {
    let is_entry = |fact: &&Fact| {
        matches!(&fact.body, FactBody::Instance(InstanceFact::Entered(entered))
            if matches!(entered.entry, EntrySource::Scheduled(_)))
    };
    let facts = world.facts.iter().filter(is_entry);
    facts
        .map(|fact| fact.stamp.to_string()[..16].to_owned())
        .collect()
}

fn entries_after(trigger: &str, script: &str) -> Vec<String> {
    let script = script.replace(';', "\n");
    // Also checks that duplicates and restarts change nothing.
    super::script::run(&journey(trigger), &script);
    let mut world = World::new(&journey(trigger));
    world.script(&script);
    entries(&world)
}

#[test]
fn each_zone_trait_selects_the_customers_clock() {
    for name in journey_expression::ZONE_TRAITS {
        let script = format!("event identify {name}=America/New_York; day 2026-01-07");
        assert_eq!(
            entries_after(DAILY, &script),
            ["2026-01-05T14:00", "2026-01-06T14:00"]
        );
    }
}

#[test]
fn a_change_of_zone_neither_repeats_nor_skips_a_run() {
    let west = "event identify zone=Asia/Tokyo; day 2026-01-06; 01:00 event identify zone=America/Los_Angeles; day 2026-01-08";
    assert_eq!(
        entries_after(DAILY, west),
        ["2026-01-06T00:00", "2026-01-07T17:00"]
    );
    let east = "event identify zone=America/Los_Angeles; 12:00 event identify zone=Asia/Tokyo; day 2026-01-06";
    // In Tokyo, the run of 5 January was before the customer existed.
    assert_eq!(entries_after(DAILY, east), ["2026-01-06T00:00"]);
    let east = "event identify zone=America/Los_Angeles; day 2026-01-06; 03:00 event identify zone=Asia/Tokyo; day 2026-01-07";
    assert_eq!(
        entries_after(DAILY, east),
        ["2026-01-05T17:00", "2026-01-06T03:00", "2026-01-07T00:00"]
    );
}

#[test]
fn a_skipped_or_repeated_local_time_runs_once() {
    let trigger = "schedule: '30 2 25,29 3,10 *', zone: customer";
    assert_eq!(
        entries_after(trigger, "event identify zone=Europe/Berlin; day 2026-10-26"),
        ["2026-03-25T01:30", "2026-03-29T01:00", "2026-10-25T00:30"]
    );
}

#[test]
fn a_single_run_takes_place_once_in_whichever_zone_comes_first() {
    let trigger = "schedule: 2026-01-07 09:00, zone: customer";
    let script = "event identify zone=Asia/Tokyo; day 2026-01-07; 05:00 event identify zone=UTC; day 2026-02-01";
    assert_eq!(entries_after(trigger, script), ["2026-01-07T00:00"]);
}

#[test]
fn the_filter_is_evaluated_at_each_run() {
    let trigger = format!("{DAILY}, where: has(customer.traits.plan)");
    let script = "event seen; day 2026-01-07; event identify plan=gold; day 2026-01-08";
    assert_eq!(entries_after(&trigger, script), ["2026-01-07T09:00"]);
}

#[test]
fn runs_during_a_pause_cause_one_entry_after_the_resume() {
    let script = "event seen; pause mail; day 2026-01-09; 12:00 resume mail; visit; day 2026-01-11";
    assert_eq!(
        entries_after(DAILY, script),
        ["2026-01-09T12:00", "2026-01-10T09:00"]
    );
}

#[test]
fn an_edit_catches_up_no_earlier_run_and_a_removed_trigger_leaves_no_timer() {
    let mut world = World::new(&journey("schedule: 0 9 * * tue, zone: customer"));
    world.script("event seen\n day 2026-01-09");
    world.publish(&journey(DAILY));
    world.script("visit\n day 2026-01-10");
    world.publish(&journey("event: other"));
    world.script("day 2026-01-12");
    assert_eq!(entries(&world), ["2026-01-06T09:00", "2026-01-09T09:00"]);
    assert!(world.state.journeys.timers.is_empty());
}

#[test]
fn a_birthday_is_the_same_day_however_it_is_written() {
    for date in [
        "1990-05-01",
        "1960-05-01",
        "--05-01",
        "05-01",
        "19900501",
        "1990-05-01T00:00:00Z",
        "1990-05-01T00:00:00+09:00",
        "1990-05-02T02:00:00Z",
        "641520000000",
    ] {
        let script =
            format!("event identify birthday={date} zone=America/New_York; day 2027-01-01");
        assert_eq!(
            entries_after(BIRTHDAY, &script),
            ["2026-05-01T13:00"],
            "{date}"
        );
    }
}

#[test]
fn a_value_that_is_no_date_is_reported() {
    for value in ["05/01/1990", "0", "0001-01-01T00:00:00Z"] {
        let mut world = World::new(&journey(BIRTHDAY));
        world.script(&format!(
            "event identify birthday={value}\n event identify a=1\n day 2028-01-01"
        ));
        let journal = world.journal();
        assert_eq!(
            journal.matches("`birthday` is not a date").count(),
            1,
            "{journal}"
        );
        assert!(entries(&world).is_empty(), "{journal}");
    }
}

#[test]
fn the_anniversary_of_29_february_is_28_february_in_other_years() {
    assert_eq!(
        entries_after(
            BIRTHDAY,
            "event identify birthday=2000-02-29; day 2029-01-01"
        ),
        ["2026-02-28T09:00", "2027-02-28T09:00", "2028-02-29T09:00"]
    );
}

#[test]
fn days_before_can_reach_into_the_previous_year() {
    let trigger = "anniversary: birthday, days_before: 7, at: '18:30'";
    assert_eq!(
        entries_after(
            trigger,
            "event identify birthday=1990-01-06; day 2028-01-01"
        ),
        ["2026-12-30T18:30", "2027-12-30T18:30"]
    );
}

#[test]
fn the_date_itself_is_not_an_anniversary() {
    let script = "event identify birthday=2026-01-06; day 2027-02-01";
    assert_eq!(entries_after(BIRTHDAY, script), ["2027-01-06T09:00"]);
}

#[test]
fn editing_the_date_gives_no_second_entry_in_a_year_and_no_late_one() {
    let script = "event identify birthday=1990-12-01; day 2026-02-01; event identify birthday=1990-01-20
        day 2026-02-10; history identify birthday=1990-03-01; day 2026-04-01; event identify birthday=null
        event identify birthday=1990-06-01; day 2028-01-01";
    assert_eq!(
        entries_after(BIRTHDAY, script),
        ["2026-03-01T09:00", "2027-06-01T09:00"]
    );
}

#[test]
fn an_overdue_run_enrolls_only_if_the_journey_was_not_stopped_then() {
    for (n_days_after_resume, n_entries) in [(0, 0), (1, 1)] {
        let mut world = World::new(&journey(DAILY));
        world.script("10:00 event identify zone=UTC\n ask { stop: mail }");
        // No timer fires in this time.
        world.now = world.now.plus(TimeSpan::from_days(1));
        world.script("ask { resume: mail }");
        world.now = world.now.plus(TimeSpan::from_days(n_days_after_resume));
        world.script("advance 1m");
        assert_eq!(entries(&world).len(), n_entries, "{}", world.journal());
    }
}
