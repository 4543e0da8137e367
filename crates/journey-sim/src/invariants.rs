//! The invariants that are checked at the end of every run, one per file. `world/bounds.rs` checks
//! the bounds after every input.

mod caps;
mod claims;
mod consented;
mod conserved_counts;
mod dispatches;
mod effects_dispatched;
mod equal_replicas;
mod gapless_facts;
mod members_counted;
mod nothing_lost;
mod once_per_id;
mod producer_order;
mod quiet_hours;
mod timers;

use journey_partition::CustomerScan;
use journey_types::{CustomerKey, WorkspaceId};

use crate::world::World;

/// One invariant: what is wrong, in words.
type Check = fn(&World) -> Result<(), String>;

/// Checks them all and reports the first that is broken.
pub(crate) fn check_all(world: &World) -> Result<(), String> {
    let checks: [(&str, Check); 13] = [
        ("2 single writer: facts are gapless", gapless_facts::check),
        ("3 nothing acknowledged is lost", nothing_lost::check),
        ("4 an id takes effect once", once_per_id::check),
        ("G3 producers keep their order", producer_order::check),
        (
            "5 timers: never early, never twice, none left",
            timers::check,
        ),
        ("6 instances are conserved", conserved_counts::check),
        ("6 members are counted", members_counted::check),
        ("9 claims exclude each other", claims::check),
        ("nothing is said without consent", consented::check),
        ("nothing is said in quiet hours", quiet_hours::check),
        ("no cap is exceeded", caps::check),
        ("7 replicas are equal", equal_replicas::check),
        (
            "9 effects are handed over or withdrawn",
            effects_dispatched::check,
        ),
    ];
    for (name, check) in checks {
        check(world).map_err(|reason| format!("invariant {name}: {reason}"))?;
    }
    Ok(())
}

/// Lists the customers of the default workspace.
fn customers(world: &World) -> Result<Vec<CustomerKey>, String> {
    let keys = CustomerScan::after(&world.replica, None).map(|it| it.map(|it| it.key().clone()));
    let keys: Result<Vec<_>, _> = keys.collect();
    let mut keys = keys.map_err(|error| error.to_string())?;
    keys.retain(|key| key.workspace == WorkspaceId::default_workspace());
    Ok(keys)
}
