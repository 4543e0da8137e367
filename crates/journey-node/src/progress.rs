//! Detects stalled components, which have pending work but make no progress.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use journey_types::PartitionId;

/// How long a component with work may make no progress. Including the polling interval, a stall is
/// detected within 5 s.
pub const STANDSTILL_MAX: Duration = Duration::from_secs(3);
/// The stall timeout of a checkpoint step, which writes and syncs up to 1 MiB on a shared disk.
pub const CHECKPOINT_STANDSTILL_MAX: Duration = Duration::from_secs(60);

/// A sample of one component's progress.
#[derive(Debug, Clone)]
pub struct Sample {
    /// The component's name, which must be the same in every sample.
    pub subject: String,
    /// The partition that the subject belongs to, if any.
    pub partition: Option<PartitionId>,
    /// The component's position. Any change counts as progress.
    pub position: u64,
    /// Whether the component has pending work.
    pub has_work: bool,
    /// The reason to report if the component stalls.
    pub reason: String,
    /// The stall timeout.
    pub standstill_max: Duration,
    /// Whether the node stays ready if the component stalls.
    pub is_tolerated: bool,
}

/// A component that has pending work but makes no progress.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Stall {
    /// The component's name.
    pub subject: String,
    /// The partition that the subject belongs to, if any.
    pub partition: Option<PartitionId>,
    /// The cause and duration of the stall.
    pub reason: String,
    /// Whether the node stays ready despite the stall.
    pub is_tolerated: bool,
}

/// Tracks when each component last made progress.
#[derive(Debug, Clone, Default)]
pub struct ProgressWatch {
    standing: BTreeMap<String, (u64, Instant)>,
}

impl ProgressWatch {
    /// Records one round of samples and returns the stalls. The timers of idle or unsampled
    /// components are reset.
    pub fn look(&mut self, now: Instant, samples: Vec<Sample>) -> Vec<Stall> {
        let mut standing = BTreeMap::new();
        let mut stalls = Vec::new();
        for sample in samples {
            if !sample.has_work {
                continue;
            }
            let before = self.standing.remove(&sample.subject);
            let since = match before {
                Some((position, since)) if position == sample.position => since,
                Some(_) | None => now,
            };
            let stands = now.saturating_duration_since(since);
            if stands >= sample.standstill_max {
                stalls.push(Stall {
                    subject: sample.subject.clone(),
                    partition: sample.partition,
                    reason: format!("{}, for {} s", sample.reason, stands.as_secs()),
                    is_tolerated: sample.is_tolerated,
                });
            }
            standing.insert(sample.subject, (sample.position, since));
        }
        self.standing = standing;
        stalls
    }
}

#[cfg(test)]
mod tests;
