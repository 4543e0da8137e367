//! The address hashes of the reviews in progress. A review needs them to find duplicates across its
//! pages, and they are too large for the form that carries its totals.

use std::collections::VecDeque;

use parking_lot::Mutex;

use crate::shell::access::random;
use crate::shell::limits::REVIEWS_IN_PROGRESS_MAX;

/// The hashes of each review, by a random number.
#[derive(Debug, Default)]
pub(crate) struct ReviewedAddresses(Mutex<VecDeque<(u64, Vec<u64>)>>);

impl ReviewedAddresses {
    /// Stores the hashes until the review's next page, and returns their number.
    pub(crate) fn keep(&self, hashes: Vec<u64>) -> u64 {
        let (number, mut reviews) = (u64::from_le_bytes(random()), self.0.lock());
        if reviews.len() == REVIEWS_IN_PROGRESS_MAX {
            reviews.pop_front();
        }
        reviews.push_back((number, hashes));
        number
    }

    /// `None` if the hashes were evicted, or another node has them.
    pub(crate) fn take(&self, number: &str) -> Option<Vec<u64>> {
        let (number, mut reviews) = (number.parse::<u64>().ok()?, self.0.lock());
        let idx = reviews.iter().position(|(known, _)| *known == number)?;
        reviews.remove(idx).map(|(_, hashes)| hashes)
    }
}
