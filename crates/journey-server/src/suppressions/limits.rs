//! Limits of the suppression service.

/// Maximum number of addresses in one call that adds or removes suppressions. Each call writes one
/// audit entry. A larger request is rejected.
pub(super) const ADDRESSES_PER_CALL_MAX: usize = 1_000;

/// Maximum number of address records that one call changes concurrently. Each change is a request
/// to a partition, so this is a quarter of the default `requests-per-partition`, which leaves room
/// for events. Further changes wait.
pub(super) const RECORDS_AT_ONCE: usize = 64;

/// Maximum size of an address that an operator can add. Web push endpoints are the longest in
/// practice. A longer address is rejected.
pub(super) const ADDRESS_SIZE_BYTES_MAX: usize = 2_048;
