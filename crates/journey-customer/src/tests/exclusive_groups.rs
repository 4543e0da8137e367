//! Which instance leads an exclusive group, and when the other journeys may send again.

use super::care::times;
use super::script::World;

const GROUP: &str = "
policy: house
exclusive: { offers: { journeys: [big, small] } }
---
journey: small
entry: [{ event: small }]
policy: { priority: 50 }
steps:
  say: { message: { content: note, channels: [email] } }
---
content: note
variants: [{ channel: email, subject: Hi, body: Hi }]
---
";

/// The other journey of the group. Its instance parks after a day.
fn big(policy: &str) -> String {
    format!(
        "journey: big
entry: [{{ event: big }}]
goals: [{{ id: bought, event: bought }}]
policy: {{ {policy} }}
steps:
  rest: {{ delay: 1d, next: broken }}
  broken: {{ update: {{ traits.b: vars.missing }} }}
"
    )
}

fn group_with(policy: &str) -> World {
    World::new(&format!("{GROUP}{}", big(policy)))
}

#[track_caller]
fn assert_granted_at(world: &World, time: &str) {
    let journal = world.journal();
    assert_eq!(times(&journal, "note granted"), time, "{journal}");
}

#[test]
fn a_held_out_instance_does_not_block_its_group() {
    let mut world = group_with("priority: 90, holdout: 99.99%");
    world.script("event big \n event small");
    assert!(world.state.instances.values().any(|it| it.held_out));
    assert_granted_at(&world, "01-05 09:00");
}

#[test]
fn parking_the_leader_wakes_its_group() {
    let mut world = group_with("priority: 90");
    world.script("event big \n event small \n advance 2d");
    assert_granted_at(&world, "01-06 09:00");
}

#[test]
fn reverting_the_priority_of_the_leader_wakes_its_group() {
    let mut world = group_with("priority: 10");
    world.script("event big \n ask { accelerate: big, priority: 90 } \n visit");
    world.script("event small \n 10:00 revert 1 \n visit");
    assert_granted_at(&world, "01-05 10:00");
}

#[test]
fn migrating_the_leader_to_a_lower_priority_wakes_its_group() {
    let mut world = group_with("priority: 90");
    world.script("event big \n event small");
    world.publish(&big("priority: 10"));
    world.script("10:00 ask { migrate: big } \n visit");
    assert_granted_at(&world, "01-05 10:00");
}

#[test]
fn an_event_during_a_pause_counts_for_the_wait_after_a_deferred_message() {
    let wait = "[email] }, next: wait }
  wait: { wait_until: [{ event: paid, next: end }, { after: 9d, next: end }] }";
    let group = GROUP.replace("[email] } }", wait);
    let mut world = World::new(&format!("{group}{}", big("priority: 90")));
    world.script("event big \n event small \n pause small \n event paid");
    world.script("resume small \n visit \n advance 2d");
    assert_granted_at(&world, "01-06 09:00");
    assert_eq!(world.state.instances.len(), 1, "{}", world.journal());
}

#[test]
fn waking_a_paused_instance_does_not_restart_its_deferral() {
    let leader = |policy| big(policy).replace("1d", "30d");
    let mut world = World::new(&format!("{GROUP}{}", leader("priority: 90")));
    world.script("event big \n event small \n advance 2d \n pause small");
    world.publish(&leader("priority: 80"));
    world.script("ask { migrate: big } \n visit \n advance 1h");
    world.script("resume small \n visit \n advance 25h");
    let journal = world.journal();
    assert!(journal.contains("deferred_too_long"), "{journal}");
}
