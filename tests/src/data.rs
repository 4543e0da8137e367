//! Test inputs: public event logs and the random seed.

use std::path::PathBuf;

use journey_test_env::{configured_seed, real_data};

/// The CDNOW purchases. Reports a skip if the file is absent.
#[must_use]
pub fn cdnow() -> Option<PathBuf> {
    real_data("cdnow/CDNOW_master.txt")
}

/// The loan applications of BPI Challenge 2012 (gzip). Reports a skip if the file is absent.
#[must_use]
pub fn bpic2012() -> Option<PathBuf> {
    real_data("bpic2012/bpic2012.csv.gz")
}

/// The seed of a randomized test: `JOURNEY_TEST_SEED`, or a random one if that is not set.
#[must_use]
pub fn test_seed() -> u64 {
    configured_seed().unwrap_or_else(rand::random)
}
