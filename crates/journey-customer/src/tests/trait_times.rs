//! The trait value that was set last wins, regardless of the order of arrival.

use journey_types::{Timestamp, Value, json_of_map};
use proptest::prelude::*;

use super::script::World;
use crate::kernel::{Fact, FactBody, apply};
use crate::profile::ProfileFact;

const NOTHING: &str = "journey: none\nentry: [{ event: never }]\nsteps: { s: { delay: 1d } }";
const WRITER: &str = "journey: writer\nentry: [{ event: start }]\nsteps: { s: { update: { traits.plan: \"'gold'\" } } }";

fn traits_after(yaml: &str, script: &str) -> String {
    let mut world = World::new(yaml);
    world.script(script);
    json_of_map(&world.state.profile.traits)
}

#[test]
fn an_older_event_does_not_overwrite_a_newer_value() {
    for (script, expected) in [
        // A phone that was offline, and an archive loaded later.
        (
            "10:00 event identify plan=pro
             11:00 event identify plan=free city=Ulm @occurred=2026-01-05T09:30:00Z",
            r#"{"city":"Ulm","plan":"pro"}"#,
        ),
        (
            "event identify plan=pro
             history identify plan=free @occurred=2023-03-01T09:00:00Z",
            r#"{"plan":"pro"}"#,
        ),
        // The same value was set again: pro, free, pro.
        (
            "09:00 event identify plan=pro
             10:00 event identify plan=pro
             11:00 event identify plan=free @occurred=2026-01-05T09:30:00Z",
            r#"{"plan":"pro"}"#,
        ),
        // With equal timestamps, the last event wins.
        (
            "event identify plan=free \n event identify plan=pro",
            r#"{"plan":"pro"}"#,
        ),
        // A clock that runs ahead does not lock a trait: the time is capped at the arrival.
        (
            "09:00 event identify plan=free @occurred=2026-01-06T08:00:00Z
             10:00 event identify plan=pro",
            r#"{"plan":"pro"}"#,
        ),
    ] {
        assert_eq!(traits_after(NOTHING, script), expected, "{script}");
    }
}

#[test]
fn a_removed_trait_does_not_come_back_for_thirty_days() {
    let removed = "event identify city=Ulm \n 10:00 event identify city=null phone=null";
    let late = "event identify city=Bonn phone=7 @occurred=2026-01-05T09:30:00Z";
    for (wait, expected) in [
        ("advance 1h", "{}"),
        ("advance 29d", "{}"),
        ("advance 31d", r#"{"city":"Bonn","phone":7}"#),
    ] {
        let script = format!("{removed} \n {wait} \n {late}");
        assert_eq!(traits_after(NOTHING, &script), expected, "{wait}");
    }
}

#[test]
fn a_trait_written_by_a_journey_has_the_current_time() {
    let script = "
        09:00 event identify plan=free
        10:00 event start
        11:00 event identify plan=pro @occurred=2026-01-05T09:30:00Z";
    assert_eq!(traits_after(WRITER, script), r#"{"plan":"gold"}"#);
}

#[test]
fn traits_without_a_time_count_as_set_when_the_customer_was_last_heard_of() {
    let mut world = World::new(NOTHING);
    world.script("event seen");
    // As release `a50e71b` stored it.
    let stored = Fact {
        sequence: world.state.last_sequence.next(),
        stamp: world.state.stamp,
        body: FactBody::Profile(ProfileFact::TraitChanged {
            name: "plan".to_owned(),
            value: Some(Value::text("old")),
            set_at: None,
        }),
    };
    apply(&mut world.state, &stored);
    assert_eq!(world.state.profile.last_set("plan", world.now), None);
    world.script(
        "12:00 event seen
         13:00 event identify plan=older @occurred=2026-01-05T08:59:00Z",
    );
    let heard_of = Timestamp::parse("2026-01-05T09:00:00Z").unwrap();
    assert_eq!(
        world.state.profile.last_set("plan", world.now),
        Some(heard_of)
    );
    assert_eq!(world.state.profile.traits["plan"], Value::text("old"));
    // An event after that time is newer, although the customer has had later activity.
    world.script("14:00 event identify plan=new @occurred=2026-01-05T11:00:00Z");
    assert_eq!(world.state.profile.traits["plan"], Value::text("new"));
}

#[test]
fn names_that_a_program_makes_up_are_forgotten_in_the_end() {
    let mut world = World::new(NOTHING);
    for n in 0..300 {
        world.script(&format!("advance 1s \n event identify made_up_{n}=null"));
    }
    let deleted = &world.state.profile.deleted;
    assert_eq!(deleted.len(), 256);
    assert!(deleted.contains_key("made_up_299") && !deleted.contains_key("made_up_0"));
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(64))]

    #[test]
    fn arrival_order_does_not_change_the_result(
        values in proptest::collection::vec((0_u8..3, proptest::option::of(0_u8..3)), 1..8),
        order in proptest::collection::vec(any::<u32>(), 8),
        are_history in proptest::collection::vec(any::<bool>(), 8),
    ) {
        let line = |n: usize| {
            let (name, value) = values[n];
            let value = value.map_or("null".to_owned(), |value| value.to_string());
            let verb = if are_history[n] { "history" } else { "event" };
            format!("{verb} identify t{name}={value} @occurred=2026-01-05T08:{n:02}:00Z")
        };
        let mut shuffled: Vec<usize> = (0..values.len()).collect();
        shuffled.sort_by_key(|n| order[*n]);
        let told = |order: Vec<usize>| {
            traits_after(NOTHING, &order.into_iter().map(line).collect::<Vec<_>>().join("\n"))
        };
        prop_assert_eq!(told(shuffled), told((0..values.len()).collect()));
    }
}

#[test]
fn the_spellings_of_a_name_are_one_trait() {
    for (script, expected) in [
        ("event identify Plan-Name=free", r#"{"Plan-Name":"free"}"#),
        (
            "event identify plan_name=free \n event identify Plan-Name=pro",
            r#"{"plan_name":"pro"}"#,
        ),
        (
            "event identify Plan-Name=free \n event identify plan_name=pro",
            r#"{"plan_name":"pro"}"#,
        ),
        (
            "event identify Plan=free \n event identify PLAN=pro",
            r#"{"plan":"pro"}"#,
        ),
        ("event identify Plan=free \n event identify plan=null", "{}"),
        (
            "10:00 event identify Plan=pro
             11:00 event identify plan=free @occurred=2026-01-05T09:30:00Z",
            r#"{"Plan":"pro"}"#,
        ),
        (
            "event identify Plan=free plan=pro",
            r#"{"Plan":"free","plan":"pro"}"#,
        ),
        (
            "event identify email=a \n event identify Email=b",
            r#"{"Email":"b","email":"a"}"#,
        ),
    ] {
        assert_eq!(traits_after(NOTHING, script), expected, "{script}");
    }
}

#[test]
fn a_condition_notices_a_trait_in_another_spelling() {
    let yaml = WRITER.replace("event: start", "qualify: customer.traits.loyalty_tier == 1");
    let traits = traits_after(
        &yaml,
        "event identify Loyalty-Tier=0 \n event identify Loyalty-Tier=1",
    );
    assert_eq!(traits, r#"{"Loyalty-Tier":1,"plan":"gold"}"#);
}

#[test]
fn a_merge_keeps_the_newer_spelling_of_a_trait() {
    let profile = |script: &str| {
        let mut world = World::new(NOTHING);
        world.script(script);
        world.state.profile.clone()
    };
    let mut imported = profile("10:00 event identify tier=gold plan=pro");
    let mut identified =
        profile("09:30 event identify Plan=free \n 11:00 event identify Tier=silver");
    imported.remove_older_spellings(&mut identified);
    assert_eq!(json_of_map(&imported.traits), r#"{"plan":"pro"}"#);
    assert_eq!(json_of_map(&identified.traits), r#"{"Tier":"silver"}"#);
}
