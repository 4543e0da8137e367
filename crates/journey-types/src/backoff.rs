//! Exponential backoff between retries.

use std::time::Duration;

/// A sequence of delays that doubles from `first` up to `max`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Backoff {
    first: Duration,
    max: Duration,
    n_retries: u32,
}

impl Backoff {
    /// A backoff before its first retry.
    #[must_use]
    pub const fn new(first: Duration, max: Duration) -> Self {
        Self {
            first,
            max,
            n_retries: 0,
        }
    }

    /// The delay after `n_retries` earlier retries.
    #[must_use]
    pub fn delay_after(&self, n_retries: u32) -> Duration {
        let factor = 2_u32.saturating_pow(n_retries);
        self.first.saturating_mul(factor).min(self.max)
    }

    /// Returns the delay before the next retry, and counts that retry.
    pub fn next_delay(&mut self) -> Duration {
        let delay = self.delay_after(self.n_retries);
        self.n_retries = self.n_retries.saturating_add(1);
        delay
    }

    /// Starts again at the first delay.
    pub const fn reset(&mut self) {
        self.n_retries = 0;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn delays_double_up_to_the_maximum_and_restart_after_a_reset() {
        let mut backoff = Backoff::new(Duration::from_millis(20), Duration::from_millis(100));
        let delays: Vec<_> = (0..5).map(|_| backoff.next_delay().as_millis()).collect();
        assert_eq!(delays, [20, 40, 80, 100, 100]);
        assert_eq!(backoff.delay_after(u32::MAX).as_millis(), 100);
        backoff.reset();
        assert_eq!(backoff.next_delay().as_millis(), 20);
    }
}
