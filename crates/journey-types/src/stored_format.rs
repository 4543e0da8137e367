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
    /// From this format on, the timeline omits the repeated checks of an email that waits for an
    /// unsubscribe link.
    pub const LINK_RECHECKS: Self = Self(6);
    /// From this format on, the records of a finished parallel run expire.
    pub const RUN_RECORD_EXPIRY: Self = Self(6);
    /// From this format on, a customer has a message history, and a message has its subject.
    pub const MESSAGE_HISTORY: Self = Self(6);
    /// From this format on, links are signed with a private key in the metadata.
    pub const LINK_KEY: Self = Self(6);
    /// From this format on, data of format 4 or earlier gets its missing suppressions and event
    /// summaries.
    pub const UPGRADE_BACKFILL: Self = Self(6);
    /// From this format on, each node encrypts its copy of the metadata.
    pub const ENCRYPTED_METADATA: Self = Self(6);
    /// From this format on, images and attachments are stored in the records of the file store.
    pub const FILE_STORE: Self = Self(6);
    /// From this format on, the gRPC port of a cluster with users needs a credential.
    pub const API_CREDENTIAL: Self = Self(6);
    /// From this format on, a journey without a purpose skips the customers who have opted out of
    /// everything, and a journey's control can store a choice about that.
    pub const PURPOSE_CHOICES: Self = Self(6);
    /// From this format on, a purpose can have `label` and `hidden`, and a form's topic needs no label.
    pub const TOPIC_LABELS: Self = Self(6);
    /// From this format on, a merge and a paused turn store the age of an old event that caused
    /// them.
    pub const OLD_EVENT_AGE: Self = Self(6);
    /// From this format on, a queued message has no text, and its claim renders it.
    pub const RENDERING_AT_CLAIM: Self = Self(6);
    /// From this format on, the only holder of an address decides its send claims.
    pub const DELEGATED_CLAIMS: Self = Self(6);
    /// From this format on, an `email:` profile joins the customer who has its address.
    pub const ADDRESS_JOINS: Self = Self(6);
    /// From this format on, reports count each conversion once, and have orders, subscribers,
    /// currencies, mailbox providers and machine opens.
    pub const ATTRIBUTION: Self = Self(6);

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
