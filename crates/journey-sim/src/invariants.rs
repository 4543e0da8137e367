//! The invariants that are checked over the whole cluster at the end of every run, one per file.
//! `partition/watch.rs` and `partition/answers.rs` check others after every input.

mod caps;
mod carried;
mod claims;
mod consented;
mod conserved_counts;
mod dispatches;
mod effects_dispatched;
mod equal_replicas;
mod erased;
mod gapless_facts;
mod members_counted;
mod moved;
mod nothing_lost;
mod once_per_id;
mod operations;
mod placement;
mod producer_order;
mod quiet_hours;
mod relayed;
mod suppressed;
mod timers;
mod totals;

use crate::oracle::Oracle;
use crate::world::World;

/// Returns a description of the first violation.
type Check = fn(&World, &Oracle) -> Result<(), String>;

const CHECKS: [(&str, Check); 20] = [
    ("gapless_facts", gapless_facts::check),
    ("placement", placement::check),
    ("moved", moved::check),
    ("nothing_lost", nothing_lost::check),
    ("once_per_id", once_per_id::check),
    ("producer_order", producer_order::check),
    ("relayed", relayed::check),
    ("timers", timers::check),
    ("conserved_counts", conserved_counts::check),
    ("members_counted", members_counted::check),
    ("totals", totals::check),
    ("claims", claims::check),
    ("effects_dispatched", effects_dispatched::check),
    ("consented", consented::check),
    ("suppressed", suppressed::check),
    ("quiet_hours", quiet_hours::check),
    ("caps", caps::check),
    ("operations", operations::check),
    ("erased", erased::check),
    ("equal_replicas", equal_replicas::check),
];

/// Checks all invariants, and reports each violated one on its own line.
pub(crate) fn check_all(world: &World) -> Result<(), String> {
    let oracle = world.oracle();
    let violations = CHECKS.iter().filter_map(|(name, check)| {
        let reason = check(world, &oracle).err()?;
        Some(format!("invariant {name}: {reason}"))
    });
    let violations: Vec<String> = violations.collect();
    if violations.is_empty() {
        Ok(())
    } else {
        Err(violations.join("\n"))
    }
}
