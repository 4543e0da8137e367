//! Deterministic random assignment of customers to holdouts and experiment arms.

use xxhash_rust::xxh3::Xxh3;

/// Hashes `words` to a uniformly distributed `u64` with `xxh3`. Each word is length-prefixed, so
/// that different lists never produce the same hash input.
///
/// The result is the same on every node and in every release. A golden test enforces this.
#[must_use]
pub fn draw<'w>(words: impl IntoIterator<Item = &'w str>) -> u64 {
    let mut hasher = Xxh3::new();
    for word in words {
        hasher.update(&(word.len() as u64).to_be_bytes());
        hasher.update(word.as_bytes());
    }
    hasher.digest()
}

#[cfg(test)]
mod tests;
