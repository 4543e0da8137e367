//! Every effect that was emitted was dispatched at least once or withdrawn with a journaled
//! reason.

use crate::world::World;

pub(super) fn check(world: &World) -> Result<(), String> {
    let (emitted, withdrawn) = world.oracle.emitted_and_withdrawn();
    let settled = world.oracle.terminal_outcomes();
    for effect in &emitted {
        let was_dispatched = world.oracle.dispatches.contains_key(effect);
        if !was_dispatched && !withdrawn.contains(effect) {
            return Err(format!(
                "effect {effect:?} was neither handed over nor withdrawn"
            ));
        }
    }
    for ((effect, attempt), _) in world.oracle.recorded.iter().map(|recorded| (recorded, ())) {
        if !emitted.contains(effect) {
            return Err(format!(
                "an outcome of {effect:?}, attempt {attempt}, was recorded for nothing"
            ));
        }
    }
    match settled.keys().find(|effect| !emitted.contains(effect)) {
        None => Ok(()),
        Some(effect) => Err(format!("{effect:?} has an outcome and was never emitted")),
    }
}
