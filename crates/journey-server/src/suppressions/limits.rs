//! The limits of the suppression service.

/// Addresses in one call that adds or removes suppressions. Each call writes one audit entry.
pub(super) const ADDRESSES_PER_CALL_MAX: usize = 1_000;

/// Address records that one call changes concurrently. Each change is a request to a partition, so
/// this is a quarter of the default `requests-per-partition`, which leaves room for events.
pub(super) const RECORDS_AT_ONCE: usize = 64;

/// The longest address that an operator can add. Web push endpoints are the longest in practice.
pub(super) const ADDRESS_SIZE_BYTES_MAX: usize = 2_048;
