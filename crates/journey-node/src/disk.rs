//! How full the disk is, and what may still be written.

use journey_partition::Intake;

/// How full it is.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum DiskLevel {
    /// Enough room.
    Ok,
    /// Somebody should look.
    Low,
    /// No new work.
    High,
    /// Nothing that writes.
    Critical,
}

impl DiskLevel {
    /// All of them.
    pub const ALL: [Self; 4] = [Self::Ok, Self::Low, Self::High, Self::Critical];

    /// Its word in metrics and reports.
    pub const fn word(self) -> &'static str {
        match self {
            Self::Ok => "ok",
            Self::Low => "low",
            Self::High => "high",
            Self::Critical => "critical",
        }
    }

    /// What partitions take in at this level.
    pub const fn intake(self) -> Intake {
        match self {
            Self::Ok | Self::Low => Intake::Open,
            Self::High => Intake::NoEvents,
            Self::Critical => Intake::Nothing,
        }
    }
}

/// One measurement.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Space {
    /// What there is in all: the disk, or the budget where that is less.
    pub total_bytes: u64,
    /// What is left of it.
    pub free_bytes: u64,
    /// What the log database takes.
    pub log_bytes: u64,
    /// What the state database takes.
    pub state_bytes: u64,
    /// What else lies in the data directory.
    pub other_bytes: u64,
}
