//! Limits the test messages of each workspace. They need no approval and can have any text.

use journey_types::{TimeSpan, Timestamp, WorkspaceId};

use crate::error::ServerError;
use crate::limits::{TEST_MESSAGES_PER_DAY_MAX, TEST_MESSAGES_PER_HOUR_MAX, WORKSPACE_BUCKETS_MAX};
use crate::rate_limit::{LimitReached, RateLimiter, SlidingWindow, WhenFull, WindowLimit};

const DAILY: WindowLimit = WindowLimit {
    n_max: TEST_MESSAGES_PER_DAY_MAX,
    period: TimeSpan::from_days(1),
};
const HOURLY: WindowLimit = WindowLimit {
    n_max: TEST_MESSAGES_PER_HOUR_MAX,
    period: TimeSpan::from_hours(1),
};

/// Counts the test messages of each workspace on this node.
#[derive(Debug)]
pub struct TestRate(RateLimiter<SlidingWindow>);

impl Default for TestRate {
    fn default() -> Self {
        Self(RateLimiter::new(WORKSPACE_BUCKETS_MAX, WhenFull::Reject))
    }
}

impl TestRate {
    /// Counts a test message.
    ///
    /// # Errors
    /// [`ServerError::Overloaded`] if the workspace has reached a limit. The call is then not counted.
    pub fn admit(&self, workspace: &WorkspaceId, now: Timestamp) -> Result<(), ServerError> {
        let admitted = self.0.admit(workspace, &[DAILY, HOURLY], now);
        admitted.map_err(|LimitReached { limit, retry_after }| {
            let period = if limit == DAILY { "day" } else { "hour" };
            ServerError::Overloaded {
                cause: "TEST_MESSAGE_RATE",
                subject: format!("workspace:{workspace}"),
                reason: format!(
                    "a workspace can send {} test messages per {period}",
                    limit.n_max
                ),
                retry_after: retry_after.to_duration(),
            }
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_workspace_has_an_hourly_and_a_daily_limit() {
        let rate = TestRate::default();
        let n_admitted = |workspace: &str, hour: i64| {
            let workspace = WorkspaceId::new(workspace).unwrap();
            let now = Timestamp::EPOCH.plus(TimeSpan::from_hours(hour));
            (0..500)
                .filter(|_| rate.admit(&workspace, now).is_ok())
                .count()
        };
        let by_hour = [0, 0, 1, 2, 3, 23, 24].map(|hour| n_admitted("shop", hour));
        assert_eq!(by_hour, [60, 0, 60, 60, 20, 0, 60]);
        assert_eq!(n_admitted("other", 24), 60);
    }
}
