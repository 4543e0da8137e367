//! Test inputs: public event logs.

use std::path::PathBuf;

use journey_test_env::real_data;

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

/// The invoice lines of the Online Retail data set (gzip). Reports a skip if the file is absent.
#[must_use]
pub fn online_retail() -> Option<PathBuf> {
    real_data("online_retail/invoices.csv.gz")
}
