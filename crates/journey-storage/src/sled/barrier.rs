//! Forces a flush before sled can write a whole segment since the last fsync.
//!
//! The bytes that sled writes for a put are known only afterwards. They are therefore estimated,
//! and the estimate is calibrated with the puts between the last two fsyncs.

use crate::engine::Put;

/// Estimated write amplification of a put: the row itself, plus its share of page rewrites, splits
/// and moves.
const ROW_COPIES: u64 = 6;
/// Estimated additional bytes for the other rows in its page.
const NEIGHBOUR_BYTES: u64 = 8 * 1024;
/// The correction factor is in sixteenths, and is at least two sixteenths.
const WHOLE: u64 = 16;
const CORRECTION_MIN: u64 = 2;
const CORRECTION_MAX: u64 = 64 * WHOLE;

/// Estimates the bytes written since the last fsync.
#[derive(Debug)]
pub(super) struct Barrier {
    /// A quarter of a segment, which tolerates an underestimate by a factor of four.
    limit_bytes: u64,
    guessed_bytes: u64,
    correction: u64,
}

impl Barrier {
    pub(super) fn new(segment_size_bytes: usize) -> Self {
        Self {
            limit_bytes: u64::try_from(segment_size_bytes / 4).unwrap_or(u64::MAX),
            guessed_bytes: 0,
            correction: WHOLE,
        }
    }

    /// Counts puts that are about to be made, and returns whether a flush must precede them.
    /// `written_bytes` is what is known to have been written since the last fsync.
    pub(super) fn is_due(&mut self, puts: &[Put], written_bytes: u64) -> bool {
        self.guessed_bytes += puts.iter().map(guess).sum::<u64>();
        let corrected = self.guessed_bytes.saturating_mul(self.correction) / WHOLE;
        corrected.max(written_bytes) > self.limit_bytes
    }

    /// Calibrates the estimate with the bytes actually written between the last two fsyncs.
    pub(super) fn passed(&mut self, written_bytes: u64) {
        let actual = written_bytes.saturating_mul(WHOLE);
        if let Some(actual) = actual.checked_div(self.guessed_bytes) {
            // Add a 50% margin. The factor falls gradually but rises immediately.
            let correction = (actual + actual / 2).max(self.correction / 2);
            self.correction = correction.clamp(CORRECTION_MIN, CORRECTION_MAX);
        }
        self.guessed_bytes = 0;
    }
}

fn guess(put: &Put) -> u64 {
    let row = put.key.len() + put.value.as_ref().map_or(0, Vec::len);
    u64::try_from(row)
        .unwrap_or(u64::MAX)
        .saturating_mul(ROW_COPIES)
        + NEIGHBOUR_BYTES
}

#[cfg(test)]
mod tests;
