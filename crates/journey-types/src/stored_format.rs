//! Which facts and fields a cluster stores: one number, raised when every node can read what is
//! new.

use std::fmt;

/// A stored format. A release reads all formats up to its newest one, and writes the one that its
/// cluster has in effect: a fact or field of a later one would stop every replica on a node that
/// does not know it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct StoredFormat(u32);

impl StoredFormat {
    /// That of release `a50e71b`, whose nodes cannot take part beside those of any later release.
    pub const FIRST: Self = Self(1);
    /// In effect where no later one was finalized: the earliest whose nodes run beside those of
    /// this release.
    pub const BASE: Self = Self(2);
    /// From here on counts tell how often something stood in the way on the last day of it.
    pub const SKIP_REASONS_OF_DAY: Self = Self(3);
    /// From here on the metadata hold tokens, approvals, and who asked for a change.
    pub const CALLERS: Self = Self(3);
    /// From here on journals hold the places of backups.
    pub const BACKUP_MARKS: Self = Self(3);
    /// From here on journals hold the positions of producers that number their events.
    pub const PRODUCERS: Self = Self(3);
    /// From here on customers follow what operators ask of many.
    pub const OPERATIONS: Self = Self(3);
    /// From here on aggregates know since when they count, and new ones are filled from the archive.
    pub const BACKFILLED_AGGREGATES: Self = Self(3);

    /// From here on customers are merged, split and erased.
    pub const IDENTITIES: Self = Self(3);

    /// From here on customers have emotions and struggles.
    pub const CARE: Self = Self(3);

    /// From here on instances have branches, and customers teach decisions, predictions and habits.
    pub const DECISIONS: Self = Self(3);

    /// Adds the messaging safeguards, including the document keys `default_purpose` and
    /// `public_title` and frequency caps per calendar period.
    pub const MESSAGING: Self = Self(4);

    /// Adds the expiry of customers and the deletion of workspaces.
    pub const RETENTION: Self = Self(4);

    /// The metadata records the time of the last successful backup.
    pub const BACKUP_TIMES: Self = Self(4);

    /// Adds write keys, and default traits from the context of a tracking call.
    pub const TRACKING: Self = Self(4);

    /// Adds `inbound_webhook` documents.
    pub const INBOUND_WEBHOOKS: Self = Self(4);

    /// Adds the time and the value of each conversion, and expressions as the `value` of a goal.
    pub const CONVERSIONS: Self = Self(4);

    /// Adds the shift of a rescheduled instance, date literals, and the schema types `map` and `list`.
    pub const DATES: Self = Self(4);

    /// The metadata stores the consumers of the outbound stream.
    pub const OUTBOUND_STREAM: Self = Self(4);

    /// Adds the hourly counters of reports, the fields of facts that they need, and the policy key
    /// `report_retention`.
    pub const SERIES: Self = Self(4);

    /// Adds anniversaries, schedules in the customer's time zone and more cron syntax. Corrects the
    /// meaning of offsets and of `N/1` in schedules.
    pub const SCHEDULES: Self = Self(4);

    /// Adds entries that wait for a resume, and `now` in segments and `qualify` triggers.
    pub const PENDING_ENTRIES: Self = Self(4);

    /// Slots move between partitions, and the metadata stores the slot map.
    pub const SLOT_MOVES: Self = Self(4);

    /// The metadata stores drafts.
    pub const DRAFTS: Self = Self(4);

    /// Adds the agent who has claimed a task.
    pub const TASK_ASSIGNEES: Self = Self(4);

    /// Adds the backfill of an aggregate whose window was extended.
    pub const BACKFILLED_WINDOWS: Self = Self(4);

    /// Adds request templates, devices, inboxes, transactional messages, reservations and the global
    /// holdout.
    pub const CHANNELS: Self = Self(4);

    /// Adds text scorers, further struggle detectors, learned outcomes, customer predictions, learned
    /// tones, personas and milestones.
    pub const INSIGHTS: Self = Self(4);

    /// The `keys` file of a backup may exceed 256 MiB.
    pub const LARGE_BACKUP_KEYS: Self = Self(4);

    /// A backup derives the keys of customers with BLAKE3.
    pub const BLAKE3_BACKUP_KEYS: Self = Self(4);

    /// The newest that this release reads.
    pub const NEWEST: Self = Self(4);

    /// The format of that number.
    #[must_use]
    pub const fn new(number: u32) -> Self {
        Self(number)
    }

    /// The number.
    #[must_use]
    pub const fn get(self) -> u32 {
        self.0
    }
}

impl Default for StoredFormat {
    fn default() -> Self {
        Self::BASE
    }
}

impl fmt::Display for StoredFormat {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(formatter)
    }
}

const _: () = assert!(
    StoredFormat::FIRST.0 < StoredFormat::BASE.0 && StoredFormat::BASE.0 <= StoredFormat::NEWEST.0,
    "a release reads what it begins with"
);
