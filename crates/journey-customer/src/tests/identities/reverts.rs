//! Reverts of instances that a merge has transferred.

use super::people::People;
use crate::tests::reverts::WITH_FALLBACKS;
use crate::tests::script::World;

#[test]
fn a_restored_instance_awaits_the_fallback_of_a_transferred_message() {
    let yaml = WITH_FALLBACKS.replace("email] }", "email], await: sent }");
    let people = People::after(&yaml, "a due; a merge b");
    let mut world = World::new(&yaml);
    // The checks of counts need the facts of the entry.
    world.script("event due");
    (world.state, world.now) = (people.states["b"].clone(), people.now);
    world.script(
        "advance 1h\n ask { accelerate: reading, step: ask, skip_to: rest }
         visit\n claim\n fail\n revert 1\n visit",
    );
    let channels = world
        .state
        .outbox
        .values()
        .map(|it| it.destination.to_string());
    assert_eq!(Vec::from_iter(channels), ["sms"]);
    let instance = world.state.instances.values().next().unwrap();
    assert_eq!(
        instance.wait.awaited_effect.as_ref(),
        world.state.outbox.keys().next()
    );
}
