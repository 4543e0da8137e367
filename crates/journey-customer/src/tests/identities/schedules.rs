//! Schedule timers through merges, splits, erasure and expiry.

use super::people::People;
use crate::Reply;
use crate::tests::schedule_timers::journey;

#[test]
fn a_merge_or_a_split_gives_no_second_birthday() {
    for merge in ["ann merge bob", "bob merge ann"] {
        let mut people = People::after(
            &journey("anniversary: birthday"),
            "ann identify birthday=1990-01-06; bob identify birthday=1990-01-20; ann after 2d; ann after 1h",
        );
        people.script(&format!("{merge}; ann after 20d; bob after 1s"));
        assert_eq!(people.counts().entered, 1);
        let merged = if people.states["ann"].is_person() {
            "bob"
        } else {
            "ann"
        };
        assert!(people.states[merged].journeys.timers.is_empty());
        people.script(&format!(
            "{merged} split; bob identify birthday=1990-02-10; ann after 30d; bob after 1s"
        ));
        assert_eq!(people.counts().entered, 1);
        people.script("ann after 365d; bob after 1s");
        assert_eq!(people.counts().entered, 3);
    }
}

#[test]
fn a_merge_carries_an_upcoming_birthday_and_an_erasure_removes_it() {
    for merge in ["ann merge bob", "bob merge ann"] {
        let script = format!(
            "ann identify birthday=1990-01-06; bob seen; {merge}; ann after 2d; bob after 1s"
        );
        let mut people = People::after(&journey("anniversary: birthday"), &script);
        assert_eq!(people.counts().entered, 1);
        people.script("ann erase");
        assert!(
            people
                .states
                .values()
                .all(|it| it.journeys.timers.is_empty())
        );
    }
}

#[test]
fn a_daily_timer_does_not_keep_an_inactive_customer() {
    let daily = journey("schedule: '@daily', zone: customer");
    let policy = "policy: p\nretention: { dormant: { customers: all, inactive_for: 90d } }";
    let mut people = People::after(
        &format!("{daily}---\n{policy}"),
        "ann seen; ann after 91d; ann after 1m",
    );
    assert!(matches!(
        people.line("ann expire"),
        Ok(Reply::Expiry(Some(_)))
    ));
    assert!(people.states["ann"].has_expired());
    assert!(people.states["ann"].journeys.timers.is_empty());
}

#[test]
fn a_run_that_skipped_one_profile_still_enrolls_the_merged_customer() {
    // Bob has no time zone, so his run is at 10:00 UTC. Ann's run is at 15:00 UTC.
    for schedule in ["0 10 * * *", "2026-01-05 10:00"] {
        let yaml = journey(&format!(
            "schedule: '{schedule}', zone: customer, where: has(customer.traits.plan)"
        ));
        for merge in ["ann merge bob", "bob merge ann"] {
            for (bob, n_before) in [("seen", 0), ("identify plan=gold", 1)] {
                let script = format!(
                    "ann identify zone=America/New_York plan=gold; bob {bob}; bob after 2h; bob after 1m; {merge}"
                );
                let mut people = People::after(&yaml, &script);
                assert_eq!(people.counts().entered, n_before, "{schedule}: {script}");
                people.script("ann after 5h; bob after 1s");
                assert_eq!(people.counts().entered, 1, "{schedule}: {script}");
            }
        }
    }
}
