//! Segments and `qualify` triggers that compare a date with `now`. Scripts start on 2026-01-05.

use journey_model::{Catalog, Source, check};

use super::{after, by_condition, outcomes, resting};
use crate::journeys::InstanceFact;
use crate::kernel::{Fact, FactBody};
use crate::tests::script::World;

const ENDS_SOON: &str = "customer.traits.ends - now < span('3d')";

fn entry_times(world: &World) -> Vec<String> {
    let is_entry = |fact: &&Fact| matches!(fact.body, FactBody::Instance(InstanceFact::Entered(_)));
    world
        .facts
        .iter()
        .filter(is_entry)
        .map(|it| it.stamp.to_string())
        .collect()
}

#[test]
fn every_arrangement_enters_at_the_same_instant() {
    let conditions = [
        ENDS_SOON,
        "customer.traits.ends - now <= span('72h')",
        "now + span('3d') > customer.traits.ends",
        "now >= timestamp(customer.traits.ends) - span('3d')",
        "!(now - customer.traits.ends < -span('3d'))",
        "customer.traits.ends > now && span('3d') > customer.traits.ends - now",
        "[customer.traits.ends].exists(it, it - now < span('3d'))",
    ];
    for yaml in conditions.into_iter().flat_map(by_condition) {
        for ends in ["2026-01-20", "2026-01-20T00:00:00Z", "1768867200000"] {
            let world = after(&yaml, &format!("event identify ends={ends}; advance 30d"));
            assert_eq!(
                entry_times(&world),
                ["2026-01-17T00:00:00.001Z"],
                "{ends} in {yaml}"
            );
            assert_eq!(world.state.next_due_at(), None, "{ends} in {yaml}");
        }
    }
}

#[test]
fn the_timer_follows_the_date_and_the_time_zone() {
    for yaml in by_condition(ENDS_SOON) {
        let script = "event identify ends=2026-01-20; event identify ends=2026-01-25; \
            event identify timezone=Asia/Tokyo; advance 30d";
        assert_eq!(
            entry_times(&after(&yaml, script)),
            ["2026-01-21T15:00:00.001Z"],
            "{yaml}"
        );
    }
}

#[test]
fn a_member_leaves_when_the_date_has_passed() {
    let [_, yaml] = by_condition("customer.traits.ends > now");
    let mut world = after(&yaml, "event identify ends=2026-01-20; advance 14d");
    assert_eq!(world.segments(), ["s"]);
    world.script("advance 1d");
    assert!(world.segments().is_empty());
}

#[test]
fn a_publish_arms_existing_customers_without_enrolling_them() {
    for yaml in by_condition(ENDS_SOON) {
        for (ends, n_entries) in [("2026-01-20", 1), ("2026-01-06", 0)] {
            let mut world = after(
                &resting("{ event: other }"),
                &format!("history identify ends={ends}"),
            );
            world.publish(&yaml);
            world.script("visit \n advance 30d");
            assert_eq!(entry_times(&world).len(), n_entries, "{ends} in {yaml}");
        }
    }
}

#[test]
fn a_failure_that_time_uncovers_is_reported() {
    for yaml in by_condition(&format!("{ENDS_SOON} && customer.traits.plan == 'trial'")) {
        let world = after(&yaml, "event identify ends=2026-01-20; advance 30d");
        assert_eq!(outcomes(&world), ["not_evaluated"], "{yaml}");
    }
}

#[test]
fn a_form_without_a_computable_instant_is_rejected() {
    let conditions = [
        "now == timestamp(customer.traits.ends)",
        "now.getDayOfWeek() == 1",
        "(customer.traits.ends - now).getHours() < 72",
        "customer.traits.?ends.orValue(now) > now",
        "(has(customer.traits.ends) ? now : timestamp(0)) > timestamp(5)",
    ];
    for yaml in conditions.into_iter().flat_map(by_condition) {
        let report = check(&[Source::new("j.yaml", &yaml)], &Catalog::default());
        assert!(
            report.render().contains("cannot be computed"),
            "{yaml}{}",
            report.render()
        );
    }
}
