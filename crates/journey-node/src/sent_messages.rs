//! The number of sent messages, summed over partitions and nodes.
//!
//! After a merge or a slot move, a partition can withdraw a message that another one has granted. Its
//! part of the sum can then be negative. The released fields are unsigned, so nodes exchange their
//! parts in two's complement. Clients only get the [`total`].

/// The part of some partitions.
#[must_use]
pub const fn part(n_granted: u64, n_withdrawn: u64) -> u64 {
    n_granted.wrapping_sub(n_withdrawn)
}

/// Adds a part to a sum of parts.
pub const fn add(sum: &mut u64, part: u64) {
    *sum = sum.wrapping_add(part);
}

/// Turns a sum of parts into the result. The sum can be negative if a partition is missing.
pub const fn total(sum: &mut u64) {
    if sum.cast_signed() < 0 {
        *sum = 0;
    }
}
