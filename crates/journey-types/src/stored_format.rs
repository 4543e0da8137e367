//! The version of the stored facts and fields. It is raised once every node can read the new
//! format.

use std::fmt;

/// A stored format version.
///
/// A release reads all formats up to its newest one, but writes the cluster's active format. A fact
/// or field of a later format would stop every replica on a node that cannot read it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct StoredFormat(u32);

impl StoredFormat {
    /// The format of release `a50e71b`, which cannot share a cluster with any later release.
    pub const FIRST: Self = Self(1);
    /// The format of stored data that names none.
    pub const UNVERSIONED: Self = Self(2);
    /// The oldest format that a running cluster has. Older data is migrated to it when it opens.
    pub const BASE: Self = Self(5);
    /// The newest format that this release reads.
    pub const NEWEST: Self = Self(6);

    /// From this format on, replicas count each skip reason on the last day on which it occurred.
    pub const SKIP_REASONS_OF_DAY: Self = Self(3);
    /// A partition that reaches this format backfills the address records of its customers.
    pub const ADDRESS_RECORDS: Self = Self(4);
    /// A partition that reaches this format switches to the corrected meaning of offsets and of
    /// `N/1` in schedules.
    pub const CORRECTED_SCHEDULES: Self = Self(4);
    /// From this format on, replicas keep the hourly counters of reports.
    pub const SERIES: Self = Self(4);
    /// From this format on, replicas remove error texts from the counts of journeys.
    pub const COUNTS_WITHOUT_ERROR_TEXTS: Self = Self(5);

    /// The metadata stores tokens, approvals and the caller who requested each change.
    pub const CALLERS: Self = Self(3);
    /// Journals store backup marks.
    pub const BACKUP_MARKS: Self = Self(3);
    /// Journals store the positions of producers that number their events.
    pub const PRODUCERS: Self = Self(3);
    /// Adds bulk operations on customers.
    pub const OPERATIONS: Self = Self(3);
    /// Adds the start time of aggregates, and the backfill of new aggregates from the archive.
    pub const BACKFILLED_AGGREGATES: Self = Self(3);

    /// Adds the merging, splitting and erasure of customers.
    pub const IDENTITIES: Self = Self(3);

    /// Adds customer emotions and struggles.
    pub const CARE: Self = Self(3);

    /// Adds parallel branches, and the learning of decisions, predictions and habits.
    pub const DECISIONS: Self = Self(3);

    /// Adds the messaging safeguards, including the document keys `default_purpose` and
    /// `public_title` and frequency caps per calendar period.
    pub const MESSAGING: Self = Self(4);

    /// Adds the expiry of customers and the deletion of workspaces.
    pub const RETENTION: Self = Self(4);

    /// The metadata records the times of the last successful backup and of the last restore.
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

    /// Adds the safe defaults of new clusters, channel kinds, the recipients and attachments of
    /// transactional messages, and the outcome of audited calls.
    pub const SAFEGUARDS: Self = Self(5);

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
    /// The codec omits a default value, and a journal is replayed from the default.
    fn default() -> Self {
        Self::UNVERSIONED
    }
}

impl fmt::Display for StoredFormat {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(formatter)
    }
}

const _: () = assert!(
    StoredFormat::BASE.0 <= StoredFormat::NEWEST.0,
    "a release reads the format that it migrates to"
);
