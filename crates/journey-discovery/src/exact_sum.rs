//! A sum of fractions that does not depend on the order of its terms, unlike a floating-point sum.

use std::ops::AddAssign;

use serde::{Deserialize, Serialize};

/// 2^64, the number of units in 1.
const ONE: f64 = 18_446_744_073_709_551_616.0;

/// A fixed-point number with 64 bits on each side of the point. It saturates at about ±9 × 10^18.
#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize)]
pub(crate) struct ExactSum(i128);

impl ExactSum {
    #[expect(
        clippy::cast_possible_truncation,
        reason = "only bits below 2^-64 are lost"
    )]
    pub(crate) fn of(number: f64) -> Self {
        Self((number * ONE) as i128)
    }

    pub(crate) fn get(self) -> f64 {
        self.0 as f64 / ONE
    }
}

impl AddAssign for ExactSum {
    fn add_assign(&mut self, other: Self) {
        self.0 = self.0.saturating_add(other.0);
    }
}
