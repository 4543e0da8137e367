//! The progress of each channel's warm-up, which the metadata group stores.

use journey_consensus::{MetadataState, SettingKind};
use journey_model::{BrakeTrip, WarmUp};
use journey_types::{Channel, TimeSpan, Timestamp};
use serde::{Deserialize, Serialize};

const DAY_MS: i64 = TimeSpan::from_days(1).ms();
/// A node takes this part of the daily limit at a time, and loses the unused rest if it stops.
const SHARES_PER_DAY: u32 = 20;

/// The progress of one channel.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Progress {
    /// The current day in UTC, counted from 1970.
    pub day: i64,
    /// The days on which the limit has grown.
    pub n_days: u32,
    /// The part of the day's limit that nodes have taken.
    pub n_taken: u32,
    /// The previous day's rate, if it has kept the limit from growing.
    pub hold: Option<BrakeTrip>,
}

impl Progress {
    /// The stored progress and its version, which is 0 before the warm-up's first day has begun.
    #[must_use]
    pub fn read(metadata: &MetadataState, channel: &Channel, now: Timestamp) -> (Self, u64) {
        let setting = metadata.setting(SettingKind::WarmUp, channel.as_str());
        let stored = setting.and_then(|it| serde_json::from_str(&it.value).ok());
        let first = Self {
            day: day_of(now),
            ..Self::default()
        };
        (stored.unwrap_or(first), setting.map_or(0, |it| it.version))
    }

    /// Whether a later day has begun.
    #[must_use]
    pub const fn is_outdated(&self, now: Timestamp) -> bool {
        self.day < day_of(now)
    }

    /// The start of the current day.
    #[must_use]
    pub const fn day_start(&self) -> Timestamp {
        Timestamp::from_unix_ms(self.day * DAY_MS)
    }

    /// The progress at the start of a new day. Days on which the cluster was down do not count.
    #[must_use]
    pub fn next_day(self, now: Timestamp, hold: Option<BrakeTrip>) -> Self {
        Self {
            day: day_of(now),
            n_days: self.n_days + u32::from(hold.is_none()),
            n_taken: 0,
            hold,
        }
    }

    /// The messages that can still leave today and on each following day, until the warm-up ends.
    pub fn room_by_day(self, warm_up: WarmUp, n_nodes: u32) -> impl Iterator<Item = u32> {
        (self.n_days..).map_while(move |n_days| {
            let limit = warm_up.limit(n_days)?;
            if n_days > self.n_days {
                return Some(limit);
            }
            // Each node holds a share in advance, which is likely unused unless the limit is reached.
            let left = limit.saturating_sub(self.n_taken);
            let reserved = limit.div_ceil(SHARES_PER_DAY).saturating_mul(n_nodes);
            Some(if left == 0 {
                0
            } else {
                left.saturating_add(reserved).min(limit)
            })
        })
    }

    /// The messages that a node can take next.
    #[must_use]
    pub fn next_share(&self, warm_up: &WarmUp) -> u32 {
        let limit = warm_up.limit(self.n_days).unwrap_or(0);
        (limit.div_ceil(SHARES_PER_DAY)).min(limit.saturating_sub(self.n_taken))
    }
}

const fn day_of(at: Timestamp) -> i64 {
    at.unix_ms().div_euclid(DAY_MS)
}
