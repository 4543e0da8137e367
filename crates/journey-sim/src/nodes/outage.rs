//! Decides whether the injected faults explain a stall.
//!
//! A single fault is too short for that, but consecutive faults can keep a replica from its quorum
//! until its node must report it.

use std::ops::Range;
use std::time::Duration;

use journey_node::progress::STANDSTILL_MAX;

/// The time after a fault in which the nodes reconnect and elect leaders.
const RECOVERY_TIME: Duration = Duration::from_secs(1);

/// The latest period of faults without time to recover between them, in virtual time.
#[derive(Debug, Default)]
pub(super) struct Outage(Range<Duration>);

impl Outage {
    pub(super) fn add_fault(&mut self, fault: Range<Duration>) {
        if !self.0.contains(&fault.start) {
            self.0.start = fault.start;
        }
        self.0.end = self.0.end.max(fault.end + RECOVERY_TIME);
    }

    /// Whether the outage covers the whole time that a component must be stalled before its report.
    pub(super) fn explains_stall(&self, reported_at: Duration) -> bool {
        (self.0.start + STANDSTILL_MAX..self.0.end).contains(&reported_at)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The first and last millisecond in which these faults explain a stall.
    fn explained_ms(faults: &[(u64, u64)]) -> Option<(u64, u64)> {
        let (mut outage, at) = (Outage::default(), Duration::from_millis);
        for (start, end) in faults {
            outage.add_fault(at(*start)..at(*end));
        }
        let mut explained = (0..20_000).filter(|ms| outage.explains_stall(at(*ms)));
        explained.next().zip(explained.next_back())
    }

    #[test]
    fn separate_faults_explain_no_stall() {
        assert_eq!(explained_ms(&[]), None);
        assert_eq!(explained_ms(&[(5_000, 7_000)]), None);
        assert_eq!(explained_ms(&[(5_000, 7_000), (8_000, 10_000)]), None);
    }

    /// Faults of seed 1668173704, in which a node reported a stall at 16,825 ms.
    #[test]
    fn consecutive_faults_explain_a_stall_until_the_recovery() {
        let faults = [
            (13_515, 15_260),
            (14_785, 16_700),
            (15_715, 16_830),
            (15_820, 16_793),
        ];
        assert_eq!(explained_ms(&faults), Some((16_515, 17_829)));
    }
}
