//! How much this process can do at a time.

/// The cores that it may use, within the quota of its container; 1 where the system does not tell.
pub fn n_cores() -> usize {
    std::thread::available_parallelism().map_or(1, usize::from)
}

/// The reason why a node cannot have this many replicas. `n_max` is 0 if its capacity is unknown.
#[must_use]
pub fn too_many_replicas(n_replicas: usize, n_max: u32) -> Option<String> {
    let factor = (n_max > 0)
        .then(|| n_replicas.div_ceil(n_max as usize))
        .filter(|it| *it > 1)?;
    Some(format!(
        "each node would have {n_replicas} replicas, but its cores can serve the heartbeats of \
         {n_max}; choose fewer partitions, add nodes, or multiply `raft.heartbeat-interval` and both \
         election timeouts by {factor} on all nodes"
    ))
}
