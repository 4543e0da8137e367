//! Limits how often a forwarded request is resent in search of its leader.

use journey_types::Backoff;
use tokio::time::{Instant, sleep};

use crate::limits::{FORWARD_ATTEMPTS_MAX, LEADERLESS_PATIENCE, LEADERLESS_PAUSE, READ_PAUSE};

/// The attempts of one request.
#[derive(Debug)]
pub(crate) struct LeaderSearch {
    n_attempts: usize,
    /// The attempts that failed for another reason than a redirect.
    n_failures: usize,
    deadline: Instant,
    backoff: Backoff,
}

impl LeaderSearch {
    /// Starts the search after the first attempt.
    pub(crate) fn start() -> Self {
        Self {
            n_attempts: 1,
            n_failures: 0,
            deadline: Instant::now() + LEADERLESS_PATIENCE,
            backoff: Backoff::new(LEADERLESS_PAUSE, READ_PAUSE),
        }
    }

    /// Returns whether another attempt is allowed, after its backoff.
    ///
    /// The former and the new leader name each other until both have updated their routes.
    /// Redirects are therefore limited by time, and other failures by number.
    pub(crate) async fn may_continue(&mut self, is_redirect: bool) -> bool {
        self.n_attempts += 1;
        self.n_failures += usize::from(!is_redirect);
        if self.n_attempts <= FORWARD_ATTEMPTS_MAX {
            return true;
        }
        if self.n_failures >= FORWARD_ATTEMPTS_MAX || Instant::now() >= self.deadline {
            return false;
        }
        sleep(self.backoff.next_delay()).await;
        true
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn failures_are_limited_by_number() {
        let (mut search, begun) = (LeaderSearch::start(), Instant::now());
        for _ in 1..FORWARD_ATTEMPTS_MAX {
            assert!(search.may_continue(false).await);
        }
        assert!(!search.may_continue(false).await);
        assert!(begun.elapsed().is_zero());
    }

    #[tokio::test(start_paused = true)]
    async fn redirects_are_limited_by_time() {
        let (mut search, begun) = (LeaderSearch::start(), Instant::now());
        while search.may_continue(true).await {}
        let allowed = LEADERLESS_PATIENCE..=LEADERLESS_PATIENCE + READ_PAUSE;
        assert!(allowed.contains(&begun.elapsed()), "{:?}", begun.elapsed());
    }

    /// A stopping node redirects while it transfers its leadership, and then closes its port.
    #[tokio::test(start_paused = true)]
    async fn a_failure_after_many_redirects_does_not_end_the_search() {
        let mut search = LeaderSearch::start();
        for _ in 0..FORWARD_ATTEMPTS_MAX * 2 {
            assert!(search.may_continue(true).await);
        }
        assert!(search.may_continue(false).await);
    }
}
