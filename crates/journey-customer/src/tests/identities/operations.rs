//! Bulk operations and their reverts together with merges and erasures.

use super::people::People;
use crate::kernel::Command;
use crate::tests::operations::HELP;
use crate::tests::reverts::WITH_FALLBACKS;
use crate::tests::script::World;

const VISIT: &str = "
journey: visit
entry: [ { event: booked } ]
steps:
  before: { delay: { until: entry.properties.at, offset: -2d }, next: due }
  due: { delay: { until: entry.properties.at } }
";

#[test]
fn a_merge_keeps_the_shift_and_applies_it_once() {
    for merge in ["ann merge bob", "bob merge ann"] {
        // Whether Ann applies the reschedule before the merge.
        for is_visited in [true, false] {
            let mut people = People::after(VISIT, "ann booked at=2026-02-10; bob seen; bob seen");
            let mut world = World::new(VISIT);
            world.now = people.now;
            world.script("ask { reschedule: visit, to: +3d }");
            people.catalog = world.catalog;
            if is_visited {
                people.command("ann", &Command::ApplyControls).unwrap();
            }
            people.script(merge);
            let mut ids = ["ann", "bob"].into_iter();
            let id = ids.find(|id| people.states[*id].is_person()).unwrap();
            people.command(id, &Command::ApplyControls).unwrap();
            for (wait, day) in [("1s", "2026-02-11"), ("37d", "2026-02-13")] {
                people.script(&format!("{id} after {wait}"));
                let instance = people.states[id].instances.values().next().unwrap();
                let due_at = instance.wait.timers[0].due_at.to_string();
                assert!(due_at.starts_with(day), "{merge}, {is_visited}: {due_at}");
            }
        }
    }
}

#[test]
fn a_running_launch_skips_a_customer_who_is_readmitted_meanwhile() {
    let mut people = People::after(HELP, "ann seen; bob seen; ann erase");
    let mut world = World::new(HELP);
    world.now = people.now;
    world.script("ask { launch: help, everybody: true }");
    people.catalog = world.catalog;
    people.script("ann readmit");
    for (id, n_instances) in [("ann", 0), ("bob", 1)] {
        people.command(id, &Command::ApplyControls).unwrap();
        assert_eq!(people.steps(id).len(), n_instances, "{id}");
    }
}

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
