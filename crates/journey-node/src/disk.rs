//! Disk usage levels and the writes that each level allows.

use journey_partition::Intake;

/// The severity of the disk usage.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum DiskLevel {
    /// There is enough free space.
    Ok,
    /// The disk needs an operator's attention.
    Low,
    /// New work is rejected.
    High,
    /// All writes are rejected.
    Critical,
}

impl DiskLevel {
    /// All levels, in order of severity.
    pub const ALL: [Self; 4] = [Self::Ok, Self::Low, Self::High, Self::Critical];

    /// The level's label in metrics and reports.
    pub const fn word(self) -> &'static str {
        match self {
            Self::Ok => "ok",
            Self::Low => "low",
            Self::High => "high",
            Self::Critical => "critical",
        }
    }

    /// The admission mode of partitions at this level.
    pub const fn intake(self) -> Intake {
        match self {
            Self::Ok | Self::Low => Intake::Open,
            Self::High => Intake::NoEvents,
            Self::Critical => Intake::Nothing,
        }
    }
}

/// A measurement of disk space.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Space {
    /// The disk's capacity, or the disk budget if that is smaller.
    pub total_bytes: u64,
    /// The free part of `total_bytes`.
    pub free_bytes: u64,
    /// The size of the log database.
    pub log_bytes: u64,
    /// The size of the state database.
    pub state_bytes: u64,
    /// The size of all other files in the data directory.
    pub other_bytes: u64,
}
