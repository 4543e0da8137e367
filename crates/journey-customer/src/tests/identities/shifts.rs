//! Bulk operations together with merges and erasures.

use super::people::People;
use crate::Command;
use crate::tests::operations::HELP;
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
                people.command("ann", &Command::FollowControls).unwrap();
            }
            people.script(merge);
            let mut ids = ["ann", "bob"].into_iter();
            let id = ids.find(|id| people.states[*id].is_person()).unwrap();
            people.command(id, &Command::FollowControls).unwrap();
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
        people.command(id, &Command::FollowControls).unwrap();
        assert_eq!(people.steps(id).len(), n_instances, "{id}");
    }
}
