//! Timeline entries are available as structured items, each with its journey.

use super::script::World;
use crate::journeys::Ending;
use crate::kernel::{SkipReason, absent_path};
use crate::reporting::{
    Timeline, TimelineForm, TimelineItem, is_effect_withdrawal, timeline_kinds,
};

const OFFER: &str = r#"
journey: offer
entry: [ { event: asked, where: event.properties.plan == "gold" } ]
steps:
  tell: { message: { content: offer, channels: [push] }, next: rest }
  rest: { wait_until: [ { event: bought, next: end } ] }
---
content: offer
variants: [ { channel: push, body: "An offer" } ]
"#;

fn told(world: &World) -> Vec<(&'static str, String, String)> {
    let items = world.state.timeline_items(&[]).into_iter();
    items
        .map(|it| (it.kind, it.journey.clone(), it.text.clone()))
        .collect()
}

#[test]
fn a_message_outcome_names_the_requesting_journey() {
    let mut world = World::new(OFFER);
    world.script("event asked plan=gold \n claim push \n deliver \n event bought");
    let told = told(&world);
    let kinds: Vec<_> = told.iter().map(|(kind, ..)| *kind).collect();
    assert_eq!(
        kinds,
        [
            "event", "entered", "sent", "step", "delivery", "event", "step", "ended"
        ]
    );
    for (kind, journey, text) in told {
        let is_about_it = kind != "event";
        assert_eq!(journey, if is_about_it { "offer" } else { "" }, "{text}");
    }
}

#[test]
fn an_event_without_an_entry_records_a_skip_reason() {
    let mut world = World::new(OFFER);
    world.script("event asked plan=silver \n event asked");
    let items = world.state.timeline_items(&[]);
    let missed: Vec<_> = items.iter().filter_map(TimelineItem::skip_reason).collect();
    let missing = "no field `plan` in `event.properties`".to_owned();
    assert_eq!(
        missed,
        [
            SkipReason::ConditionFalse,
            SkipReason::NotEvaluated(missing)
        ]
    );
    assert_eq!(items[1].field("event"), "asked");
    assert!(timeline_kinds().contains(&items[1].kind));
}

#[test]
fn decisions_are_kept_when_other_things_push_them_out() {
    let mut world = World::new(OFFER);
    world.script("event asked plan=gold");
    for _ in 0..60 {
        world.script("event asked plan=silver");
    }
    let segments = world.state.timeline.segments_to_write();
    let segments = segments.map(|segment| {
        let lines = Timeline::from_packed(&segment.packed, TimelineForm::Phrases);
        lines.expect("a segment holds lines")
    });
    let segments: Vec<Timeline> = segments.collect();
    let items = world.state.timeline_items(&segments);
    let decided = items.iter().filter(|it| it.kind != "event");
    let kinds: Vec<_> = decided.map(|it| it.kind).collect();
    assert_eq!(kinds[..3], ["entered", "sent", "not_entered"]);
    // Repeated identical entries are stored once, and again among the latest entries.
    assert_eq!(segments.iter().map(Timeline::len).sum::<usize>(), 3);
    assert!(items.is_sorted_by_key(|it| it.sequence));
}

#[test]
fn success_and_purpose_are_available_without_the_text() {
    let mut world = World::new(OFFER);
    world.script("event asked plan=gold \n claim push \n deliver");
    let items = world.state.timeline_items(&[]);
    let successes = items.iter().filter(|it| it.is_success());
    assert_eq!(
        successes.map(|it| it.kind).collect::<Vec<_>>(),
        ["delivery"]
    );
    let purposes: Vec<_> = items.iter().filter_map(TimelineItem::purpose).collect();
    assert_eq!(purposes, ["service"]);
}

#[test]
fn the_evaluators_error_names_the_absent_path() {
    let mut world = World::new(OFFER);
    world.script("event asked");
    let items = world.state.timeline_items(&[]);
    let skip_reason = items.iter().find_map(TimelineItem::skip_reason).unwrap();
    let path = absent_path(skip_reason.detail().unwrap());
    assert_eq!(path.as_deref(), Some("event.properties.plan"));
}

#[test]
fn a_withdrawal_is_recognized_by_its_text_only_in_format_1() {
    let effect = [("effect".to_owned(), "4".to_owned())].into();
    let (none, text) = ([].into(), "effect 4 withdrawn: its instance ended");
    assert!(is_effect_withdrawal("withdrawn", &effect, "reworded"));
    assert!(!is_effect_withdrawal("withdrawn", &none, "a digest item"));
    assert!(!is_effect_withdrawal("delivery", &effect, text));
    assert!(is_effect_withdrawal("note", &none, text));
}

#[test]
fn an_ending_is_restored_from_its_stored_outcome() {
    for (ending, stored) in [
        (Ending::Completed, "completed"),
        (Ending::Goal("exited_cart".to_owned()), "exited_cart"),
        (Ending::Exited("a: b".to_owned()), "exited:a: b"),
    ] {
        assert_eq!(ending.outcome(), stored);
        assert_eq!(Ending::from_outcome(stored), ending);
    }
}
