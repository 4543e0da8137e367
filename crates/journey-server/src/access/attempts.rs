//! Limits failed sign-ins. Known and unknown devices have separate counters, so a stranger can lock
//! out only unknown devices. No counter depends on whether an email address belongs to a user.

use std::net::IpAddr;

use journey_node::rate_limit::{RateLimiter, SlidingWindow, WhenFull, WindowLimit};
use journey_transport::subscriber_network;
use journey_types::{TimeSpan, Timestamp};

use crate::limits::{
    ATTEMPT_COUNTERS_MAX, CLIENT_ATTEMPTS_MAX, KNOWN_DEVICES_ATTEMPTS_MAX, SIGN_IN_ATTEMPTS_MAX,
    SIGN_IN_WINDOW, UNKNOWN_DEVICES_ATTEMPTS_MAX,
};

/// One attempt to prove a password.
#[derive(Clone, Copy)]
pub(super) struct Attempt<'a> {
    /// In lower case.
    pub(super) email: &'a str,
    pub(super) client: Option<IpAddr>,
    /// A verified device token or session of this user. `None` for an unknown device.
    pub(super) device: Option<&'a str>,
    pub(super) at: Timestamp,
}

#[derive(Clone, Copy, Hash)]
enum Counter<'a> {
    Client(Option<IpAddr>),
    ClientAndEmail(Option<IpAddr>, &'a str),
    UnknownDevices(&'a str),
    Device(&'a str),
    KnownDevices(&'a str),
}

impl Counter<'_> {
    const fn limit(self) -> WindowLimit {
        let n_max = match self {
            Self::Client(_) => CLIENT_ATTEMPTS_MAX,
            Self::ClientAndEmail(..) | Self::Device(_) => SIGN_IN_ATTEMPTS_MAX,
            Self::UnknownDevices(_) => UNKNOWN_DEVICES_ATTEMPTS_MAX,
            Self::KnownDevices(_) => KNOWN_DEVICES_ATTEMPTS_MAX,
        };
        let period = SIGN_IN_WINDOW;
        WindowLimit { n_max, period }
    }
}

impl<'a> Attempt<'a> {
    fn counters(&self) -> Vec<Counter<'a>> {
        let network = self.client.map(subscriber_network);
        match self.device {
            Some(device) => vec![Counter::Device(device), Counter::KnownDevices(self.email)],
            None => vec![
                Counter::Client(network),
                Counter::ClientAndEmail(network, self.email),
                Counter::UnknownDevices(self.email),
            ],
        }
    }
}

/// The failed attempts on one node.
#[derive(Debug)]
pub(super) struct Attempts {
    /// A flood of client addresses resets these counters, but not the others.
    clients: RateLimiter<SlidingWindow>,
    unknown_devices: RateLimiter<SlidingWindow>,
    /// Separate, so that a stranger cannot use up the room for these counters.
    known_devices: RateLimiter<SlidingWindow>,
}

impl Attempts {
    pub(super) fn new() -> Self {
        Self {
            clients: RateLimiter::new(ATTEMPT_COUNTERS_MAX, WhenFull::Reset),
            unknown_devices: RateLimiter::new(ATTEMPT_COUNTERS_MAX, WhenFull::Reject),
            known_devices: RateLimiter::new(ATTEMPT_COUNTERS_MAX, WhenFull::Reject),
        }
    }

    const fn limiter(&self, counter: Counter<'_>) -> &RateLimiter<SlidingWindow> {
        match counter {
            Counter::Client(_) | Counter::ClientAndEmail(..) => &self.clients,
            Counter::UnknownDevices(_) => &self.unknown_devices,
            Counter::Device(_) | Counter::KnownDevices(_) => &self.known_devices,
        }
    }

    /// Counts an attempt as failed. Beyond a limit, counts nothing and returns the time to wait.
    pub(super) fn count(&self, attempt: &Attempt<'_>) -> Result<(), TimeSpan> {
        let counters = attempt.counters();
        for (position, &counter) in counters.iter().enumerate() {
            let limiter = self.limiter(counter);
            if let Err(reached) = limiter.admit(counter, &[counter.limit()], attempt.at) {
                for &counted in &counters[..position] {
                    self.limiter(counted).refund(counted, attempt.at);
                }
                return Err(reached.retry_after);
            }
        }
        Ok(())
    }

    /// Refunds a successful attempt, and forgets the user's typing errors. The shared counters keep
    /// all failures, so a sign-in gives a stranger neither more guesses nor a sign of the user.
    pub(super) fn succeed(&self, attempt: &Attempt<'_>) {
        for counter in attempt.counters() {
            let limiter = self.limiter(counter);
            match counter {
                Counter::ClientAndEmail(..) | Counter::Device(_) => limiter.clear(counter),
                Counter::Client(_) | Counter::UnknownDevices(_) | Counter::KnownDevices(_) => {
                    limiter.refund(counter, attempt.at);
                }
            }
        }
    }

    /// Ends the lockout of a user who has set a new password from this client.
    pub(super) fn unlock(&self, email: &str, client: Option<IpAddr>) {
        for counter in [
            Counter::ClientAndEmail(client.map(subscriber_network), email),
            Counter::UnknownDevices(email),
            Counter::KnownDevices(email),
        ] {
            self.limiter(counter).clear(counter);
        }
    }
}

#[cfg(test)]
mod tests;
