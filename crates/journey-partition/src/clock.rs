//! The time source of a driver.

use std::time::Instant;

use journey_types::Timestamp;

/// The node's wall clock. It may jump, and the core derives monotonic stamps from it.
pub trait Clock: Send + Sync {
    /// The current time.
    fn now(&self) -> Timestamp;

    /// The current time on a monotonic clock. Use it for durations, never for stamps.
    fn monotonic_now(&self) -> Instant;

    /// Whether the clocks of other machines agree with this one, so that a jump can be trusted.
    fn is_confirmed(&self) -> bool {
        false
    }
}
