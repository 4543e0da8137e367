//! How much this process can do at a time.

/// The cores that it may use, within the quota of its container; 1 where the system does not tell.
pub fn n_cores() -> usize {
    std::thread::available_parallelism().map_or(1, usize::from)
}
