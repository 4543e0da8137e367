//! Limits of audience counts and field lists.

use std::time::Duration;

/// Maximum number of sample customers on a page: more than a user reads.
pub(super) const SAMPLE_CUSTOMERS_MAX: u32 = 100;
/// Maximum number of channels in a count. Each is checked for every matching customer.
pub(super) const CHANNELS_MAX: usize = 32;
/// Number of address hashes after which a page ends. With a forwarded page added, they take 2 MB.
pub(super) const ADDRESS_HASHES_MAX: usize = 100_000;
/// Maximum number of characters of a sample customer's name or address. The rest is cut off.
pub(super) const SAMPLE_TEXT_CHARS_MAX: usize = 256;
/// Customers that a node samples for traits. A trait that 1% of the customers have is then missed
/// in fewer than one of 10,000 calls.
pub(super) const FIELD_CUSTOMERS_MAX: usize = 1_000;
/// Archive pages that a node samples for events, of about 128 KiB each. A node with more partitions
/// reads one page of each.
pub(super) const FIELD_PAGES_MAX: usize = 16;
/// Time budget for sampling a node's customers, and again for its archives. An editor waits for it.
pub(super) const FIELD_SAMPLING_MAX: Duration = Duration::from_millis(500);
/// Maximum number of traits, and of events. It bounds the response when names are generated.
pub(super) const NAMES_MAX: usize = 500;
/// Maximum number of properties of one event.
pub(super) const PROPERTIES_MAX: usize = 100;
/// Maximum size of a listed name. A longer one is data, not a name.
pub(super) const NAME_SIZE_BYTES_MAX: usize = 128;
/// Maximum number of example values of a field: enough for plans, countries or statuses.
pub(super) const EXAMPLES_MAX: usize = 10;
/// Maximum size of an example value. Longer values are not useful in a selection list.
pub(super) const EXAMPLE_SIZE_BYTES_MAX: usize = 64;
/// Maximum size of all property names and example values in a response, well below the size limit
/// of a message.
pub(super) const DETAILS_SIZE_BYTES_MAX: usize = 512 * 1024;
/// Time that one call reads the archives for an unpublished `history` call. Two nodes can each take
/// it within the deadline of a read. The next call continues.
pub(super) const COLLECTING_PER_CALL_MAX: Duration = Duration::from_secs(3);
/// Total reading time after which an archive counts as too large, so that further calls fail at once.
pub(super) const COLLECTING_MAX: Duration = Duration::from_secs(20);
/// Archives that are read at once: enough to use the idle cores.
pub(super) const PARTITIONS_COLLECTED_AT_ONCE: usize = 4;
/// Divisor of the customer cache that gives the maximum memory of one condition's events.
pub(super) const COLLECTION_PART_OF_CACHE: usize = 16;
/// Memory for one condition's events on a small node: about 150,000 events without properties.
pub(super) const COLLECTION_SIZE_BYTES_MIN: usize = 24 * 1024 * 1024;
/// Estimated memory of a collected event beyond its encoding, with its share of the map.
pub(super) const COLLECTED_EVENT_OVERHEAD_BYTES: usize = 96;
/// Number of collections that a node keeps. A further one replaces the oldest.
pub(super) const COLLECTIONS_MAX: usize = 2;
/// How long a collection is kept: about one editing session.
pub(super) const COLLECTION_AGE_MAX: Duration = Duration::from_secs(300);
/// How long a collection counts as current, so that the pages of one count read the archives once.
pub(super) const COLLECTION_LAG_MAX: Duration = Duration::from_secs(1);
