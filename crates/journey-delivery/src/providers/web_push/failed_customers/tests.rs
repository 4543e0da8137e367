//! Which failures count toward the circuit breaker.

use journey_types::Timestamp;

use super::FailedCustomers;
use crate::limits::{FAILED_CUSTOMER_SPAN, FAILED_CUSTOMERS_MAX};

const START: Timestamp = Timestamp::from_unix_ms(1_000);

#[test]
fn a_customer_counts_once_until_the_entry_expires() {
    let mut failed = FailedCustomers::default();
    assert!(failed.record("ann", START));
    assert!(!failed.record("ann", START));
    assert!(failed.record("ben", START));
    assert!(failed.record("ann", START.plus(FAILED_CUSTOMER_SPAN)));
}

#[test]
fn a_full_list_evicts_its_oldest_customer() {
    let mut failed = FailedCustomers::default();
    for n in 0..=FAILED_CUSTOMERS_MAX {
        assert!(failed.record(&n.to_string(), START));
    }
    assert!(!failed.record(&FAILED_CUSTOMERS_MAX.to_string(), START));
    assert!(failed.record("0", START));
}
