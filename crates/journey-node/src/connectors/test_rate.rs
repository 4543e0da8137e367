//! Limits the test messages of each workspace. They need no approval and can have any text.

use std::collections::{BTreeMap, VecDeque};

use journey_types::WorkspaceId;
use parking_lot::Mutex;
use tokio::time::{Duration, Instant};

use crate::error::ServerError;
use crate::limits::{TEST_MESSAGES_PER_DAY_MAX, TEST_MESSAGES_PER_HOUR_MAX};

const WINDOWS: [(&str, Duration, usize); 2] = [
    ("day", Duration::from_hours(24), TEST_MESSAGES_PER_DAY_MAX),
    ("hour", Duration::from_hours(1), TEST_MESSAGES_PER_HOUR_MAX),
];

/// The times of each workspace's latest test messages on this node, newest first.
#[derive(Debug, Default)]
pub struct TestRate(Mutex<BTreeMap<WorkspaceId, VecDeque<Instant>>>);

impl TestRate {
    /// Counts a test message. The workspace must be a configured one, which bounds the memory.
    ///
    /// # Errors
    /// [`ServerError::Overloaded`] if the workspace has reached a limit. The call is then not counted.
    pub fn admit(&self, workspace: &WorkspaceId, now: Instant) -> Result<(), ServerError> {
        let mut by_workspace = self.0.lock();
        let sent = by_workspace.entry(workspace.clone()).or_default();
        for (name, window, n_max) in WINDOWS {
            if let Some(free_at) = sent.get(n_max - 1).map(|it| *it + window)
                && free_at > now
            {
                return Err(ServerError::Overloaded {
                    cause: "TEST_MESSAGE_RATE",
                    subject: format!("workspace:{workspace}"),
                    reason: format!("a workspace can send {n_max} test messages per {name}"),
                    retry_after: free_at - now,
                });
            }
        }
        sent.push_front(now);
        sent.truncate(TEST_MESSAGES_PER_DAY_MAX);
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_workspace_has_an_hourly_and_a_daily_limit() {
        let (rate, start) = (TestRate::default(), Instant::now());
        let n_admitted = |workspace: &str, hour: u64| {
            let workspace = WorkspaceId::new(workspace).unwrap();
            let now = start + Duration::from_hours(hour);
            (0..500)
                .filter(|_| rate.admit(&workspace, now).is_ok())
                .count()
        };
        let by_hour = [0, 0, 1, 2, 3, 23, 24].map(|hour| n_admitted("shop", hour));
        assert_eq!(by_hour, [60, 0, 60, 60, 20, 0, 60]);
        assert_eq!(n_admitted("other", 24), 60);
    }
}
