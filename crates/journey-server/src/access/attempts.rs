//! Limits the attempts to sign in, and the requests for a password reset.

use std::collections::HashMap;
use std::hash::{BuildHasher as _, RandomState};

use journey_types::{TimeSpan, Timestamp};
use parking_lot::Mutex;

use crate::limits::{ATTEMPT_COUNTERS_MAX, SIGN_IN_WINDOW};

/// Counts attempts by email address. An unknown address is limited like a user's, so that a lockout
/// does not reveal who is a user.
#[derive(Debug, Default)]
pub(super) struct Attempts {
    hasher: RandomState,
    /// By the hash of the address.
    windows: Mutex<HashMap<u64, Window>>,
}

#[derive(Debug)]
struct Window {
    start: Timestamp,
    n_attempts: u32,
    is_user: bool,
}

impl Attempts {
    /// Counts an attempt. Beyond `n_max`, returns the time until the next one is allowed.
    pub(super) fn count(
        &self,
        (email, is_user): (&str, bool),
        n_max: u32,
        now: Timestamp,
    ) -> Result<(), TimeSpan> {
        let is_open = |it: &Window| now < it.start.plus(SIGN_IN_WINDOW);
        let mut windows = self.windows.lock();
        if windows.len() >= ATTEMPT_COUNTERS_MAX {
            windows.retain(|_, it| is_open(it));
            // A flood of addresses must not end the lockout of a user.
            if windows.len() >= ATTEMPT_COUNTERS_MAX / 2 {
                windows.retain(|_, it| it.is_user);
            }
        }
        let key = self.hasher.hash_one(email);
        let open = windows.remove(&key).filter(is_open);
        let window = windows.entry(key).or_insert(open.unwrap_or(Window {
            start: now,
            n_attempts: 0,
            is_user,
        }));
        if window.n_attempts >= n_max {
            return Err(window.start.plus(SIGN_IN_WINDOW).since(now));
        }
        window.n_attempts += 1;
        Ok(())
    }

    /// Forgets the attempts of a user who has been authenticated.
    pub(super) fn clear(&self, email: &str) {
        self.windows.lock().remove(&self.hasher.hash_one(email));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_lockout_ends_with_its_window_and_unknown_addresses_cause_none_for_a_user() {
        let (attempts, start) = (Attempts::default(), Timestamp::EPOCH);
        for number in 0..5_000 {
            attempts.count((&format!("{number}"), false), 2, start).ok();
        }
        let stranger = attempts.count(("bob", false), 2, start);
        assert_eq!(
            stranger,
            Ok(()),
            "a lockout would reveal that bob is no user"
        );
        let count = |now| attempts.count(("ann", true), 2, now);
        let expected = [Ok(()), Ok(()), Err(SIGN_IN_WINDOW)];
        assert_eq!([start; 3].map(count), expected);
        assert_eq!([start.plus(SIGN_IN_WINDOW); 3].map(count), expected);
        attempts.clear("ann");
        assert_eq!(count(start.plus(SIGN_IN_WINDOW)), Ok(()));
    }

    #[test]
    fn a_flood_of_addresses_takes_bounded_memory_and_ends_no_lockout_of_a_user() {
        let (attempts, now) = (Attempts::default(), Timestamp::EPOCH);
        assert_eq!(attempts.count(("ann", true), 1, now), Ok(()));
        for number in 0..=ATTEMPT_COUNTERS_MAX {
            assert_eq!(
                attempts.count((&format!("{number}"), false), 1, now),
                Ok(())
            );
        }
        assert!(attempts.windows.lock().len() <= ATTEMPT_COUNTERS_MAX);
        assert_eq!(attempts.count(("ann", true), 1, now), Err(SIGN_IN_WINDOW));
    }
}
