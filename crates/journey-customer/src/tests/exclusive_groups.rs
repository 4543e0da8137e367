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
