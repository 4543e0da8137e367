//! A leader, its follower and a new replica that applies the whole journal have the same state hash
//! (G8).

use crate::oracle::Oracle;
use crate::world::World;

pub(super) fn check(world: &World, _: &Oracle) -> Result<(), String> {
    for partition in &world.partitions {
        let (replayed, applied) = partition.replayed();
        for (replica, role) in partition.replicas().into_iter().zip(["leader", "follower"]) {
            let hash = replica.lock().state_hash();
            if hash.map_err(|error| error.to_string())? != replayed {
                return Err(format!(
                    "the {role} of partition {} differs from a replay up to entry {applied}",
                    partition.id
                ));
            }
        }
    }
    Ok(())
}
