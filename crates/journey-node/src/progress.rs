//! Health is progress: whatever has work must move, and what does not is wedged, with its reason.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use journey_types::PartitionId;

/// How long something with work may stand still: with the pause between two looks it is flagged
/// within 5 s.
pub const STANDSTILL_MAX: Duration = Duration::from_secs(3);
/// The same for a step of a checkpoint, which writes and syncs up to a MiB on a disk that others
/// use.
pub const CHECKPOINT_STANDSTILL_MAX: Duration = Duration::from_secs(60);

/// One look at one thing.
#[derive(Debug, Clone)]
pub struct Sample {
    /// What was looked at; the same text at every look.
    pub subject: String,
    /// The partition that the subject belongs to, if any.
    pub partition: Option<PartitionId>,
    /// Where it stands; any change is progress.
    pub position: u64,
    /// Whether it has anything to do.
    pub has_work: bool,
    /// What is wrong if it does not move.
    pub reason: String,
    /// How long it may stand still.
    pub standstill_max: Duration,
}

/// Something that has work and does not move.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Stall {
    /// What.
    pub subject: String,
    /// The partition that the subject belongs to, if any.
    pub partition: Option<PartitionId>,
    /// Why, and for how long.
    pub reason: String,
}

/// Remembers since when each thing stands still.
#[derive(Debug, Clone, Default)]
pub struct ProgressWatch {
    standing: BTreeMap<String, (u64, Instant)>,
}

impl ProgressWatch {
    /// Takes one round of looks in and answers what is wedged. What was not looked at this time
    /// begins anew.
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
