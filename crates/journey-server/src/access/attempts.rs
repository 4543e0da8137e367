//! Limits the attempts to sign in, and the requests for a password reset.

use journey_node::rate_limit::{RateLimiter, SlidingWindow, WhenFull, WindowLimit};
use journey_types::{TimeSpan, Timestamp};

use crate::limits::{ATTEMPT_COUNTERS_MAX, SIGN_IN_WINDOW};

/// Counts attempts by email address. An unknown address is limited like a user's, so that a lockout
/// does not reveal who is a user.
#[derive(Debug)]
pub(super) struct Attempts {
    limit: WindowLimit,
    users: RateLimiter<SlidingWindow>,
    /// Separate from the users, so that a flood of addresses cannot end the lockout of a user.
    unknown_addresses: RateLimiter<SlidingWindow>,
}

impl Attempts {
    /// Allows each address `n_max` attempts within [`SIGN_IN_WINDOW`].
    pub(super) fn new(n_max: usize) -> Self {
        Self {
            limit: WindowLimit {
                n_max,
                period: SIGN_IN_WINDOW,
            },
            users: RateLimiter::new(ATTEMPT_COUNTERS_MAX, WhenFull::Reject),
            unknown_addresses: RateLimiter::new(ATTEMPT_COUNTERS_MAX, WhenFull::Reset),
        }
    }

    /// Counts an attempt. Beyond the limit, returns the time until the next one is allowed.
    pub(super) fn count(&self, email: &str, is_user: bool, now: Timestamp) -> Result<(), TimeSpan> {
        let limiter = if is_user {
            &self.users
        } else {
            &self.unknown_addresses
        };
        limiter
            .admit(email, &[self.limit], now)
            .map_err(|reached| reached.retry_after)
    }

    /// Forgets the attempts of a user who has been authenticated.
    pub(super) fn clear(&self, email: &str) {
        self.users.clear(email);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_lockout_ends_with_its_window_and_unknown_addresses_cause_none_for_a_user() {
        let (attempts, start) = (Attempts::new(2), Timestamp::EPOCH);
        for number in 0..5_000 {
            attempts.count(&format!("{number}"), false, start).ok();
        }
        let stranger = attempts.count("bob", false, start);
        assert_eq!(
            stranger,
            Ok(()),
            "a lockout would reveal that bob is no user"
        );
        let count = |now| attempts.count("ann", true, now);
        let expected = [Ok(()), Ok(()), Err(SIGN_IN_WINDOW)];
        assert_eq!([start; 3].map(count), expected);
        assert_eq!([start.plus(SIGN_IN_WINDOW); 3].map(count), expected);
        attempts.clear("ann");
        assert_eq!(count(start.plus(SIGN_IN_WINDOW)), Ok(()));
    }

    #[test]
    fn a_flood_of_addresses_ends_no_lockout_of_a_user() {
        let (attempts, now) = (Attempts::new(1), Timestamp::EPOCH);
        assert_eq!(attempts.count("ann", true, now), Ok(()));
        for number in 0..=ATTEMPT_COUNTERS_MAX {
            assert_eq!(attempts.count(&format!("{number}"), false, now), Ok(()));
        }
        assert_eq!(attempts.count("ann", true, now), Err(SIGN_IN_WINDOW));
    }
}
