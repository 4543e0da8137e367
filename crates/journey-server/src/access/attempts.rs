//! Limits the attempts to sign in, and the requests for a password reset.

use std::collections::HashMap;
use std::hash::{BuildHasher as _, RandomState};

use journey_types::{TimeSpan, Timestamp};
use parking_lot::Mutex;

use crate::limits::{SIGN_IN_WINDOW, UNKNOWN_ADDRESS_COUNTERS};

/// Counts attempts by email address. An unknown address is limited like a user's, so that one
/// lockout does not reveal who is a user.
#[derive(Debug, Default)]
pub(super) struct Attempts {
    hasher: RandomState,
    /// The start and the count of each window, by the address's hash and whether it is a user's.
    windows: Mutex<HashMap<(u64, bool), (Timestamp, u32)>>,
}

impl Attempts {
    /// Counts an attempt. Beyond `n_max`, returns the time until the next one is allowed.
    pub(super) fn count(
        &self,
        (email, is_user): (&str, bool),
        n_max: u32,
        now: Timestamp,
    ) -> Result<(), TimeSpan> {
        let hash = self.hasher.hash_one(email);
        let shared = hash % UNKNOWN_ADDRESS_COUNTERS;
        let key = (if is_user { hash } else { shared }, is_user);
        let mut windows = self.windows.lock();
        windows.retain(|_, (start, _)| now < start.plus(SIGN_IN_WINDOW));
        let (start, n_attempts) = windows.entry(key).or_insert((now, 0));
        if *n_attempts >= n_max {
            return Err(start.plus(SIGN_IN_WINDOW).since(now));
        }
        *n_attempts += 1;
        Ok(())
    }

    /// Forgets the attempts of a user who has been authenticated.
    pub(super) fn clear(&self, email: &str) {
        let key = (self.hasher.hash_one(email), true);
        self.windows.lock().remove(&key);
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
        assert!(attempts.windows.lock().len() as u64 <= UNKNOWN_ADDRESS_COUNTERS);
        let count = |now| attempts.count(("ann", true), 2, now);
        let expected = [Ok(()), Ok(()), Err(SIGN_IN_WINDOW)];
        assert_eq!([start; 3].map(count), expected);
        assert_eq!([start.plus(SIGN_IN_WINDOW); 3].map(count), expected);
        attempts.clear("ann");
        assert_eq!(count(start.plus(SIGN_IN_WINDOW)), Ok(()));
    }
}
