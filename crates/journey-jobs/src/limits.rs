//! The intervals and limits that background jobs use, each with its reason.

use std::time::Duration;

use journey_types::Backoff;

/// Delays before a connector submits an outcome again. Several attempts fit into one claim.
pub(crate) const SETTLE_BACKOFF: Backoff =
    Backoff::new(Duration::from_millis(20), Duration::from_millis(500));

/// Interval between checks of workspace quotas. A workspace that has reached its quota can accept
/// new customers for this long.
pub(crate) const QUOTA_CHECK_INTERVAL: Duration = Duration::from_secs(2);

/// Interval between evaluations of a canary. A longer interval lets a harmful version do more
/// damage, and each evaluation aggregates over all partitions.
pub(crate) const CANARY_CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// Minimum number of customers who must enter the new version before a canary stage ends. This many
/// are enough to detect a version that fails for half of them.
pub(crate) const CANARY_PEOPLE_MIN: u64 = 20;

/// Interval between counts of customers while a workspace has a quota.
pub(crate) const QUOTA_COUNT_INTERVAL: Duration = Duration::from_secs(2);

/// Minimum number of customers counted at a time. Each step reads whole slots.
pub(crate) const CUSTOMERS_COUNTED_AT_ONCE: usize = 32;

/// Interval between recounts of customers when no workspace has a quota.
pub(crate) const UNBOUNDED_COUNT_INTERVAL: Duration = Duration::from_secs(3_600);

/// Interval between the progress reports of a backup. People read them.
pub(crate) const BACKUP_PROGRESS_INTERVAL: Duration = Duration::from_secs(1);

/// Maximum number of restore log files that a node writes concurrently. At 100 ms for each, the
/// files of 1,024 partitions take about 3 seconds.
pub(crate) const RESTORE_LOG_WRITES_MAX: usize = 32;

/// Interval at which erasures are applied to backups. Each run lists the backup bucket.
pub(crate) const BACKUP_ERASURE_INTERVAL: Duration = Duration::from_secs(10 * 60);

/// Interval at which a node checks whether the coordinator still erases from the node's backups. It
/// is short, so that a failover does not skip a round. Each check reads one small file.
pub(crate) const BACKUP_ERASURE_STANDBY_INTERVAL: Duration = Duration::from_secs(60);

/// Interval at which the learned models of all partitions are aggregated: short compared to any
/// outcome window.
pub(crate) const LEARNED_SHARED_EVERY: Duration = Duration::from_secs(1);

/// Interval between checks of which sources the other nodes read. After a node fails, its sources
/// stall for this interval plus the timeout for that node.
pub(crate) const SOURCE_POLL_INTERVAL: Duration = Duration::from_secs(1);

/// Total bytes of its archives that a node reads to learn the baseline for anomaly detection:
/// minutes of work, and tens of millions of events. Older events are not read.
pub(crate) const WATCH_LEARNS_SIZE_BYTES_MAX: u64 = 512 * 1024 * 1024;

/// Minimum interval at which erasures make a partition learn its baseline again. Learning reads the
/// archive, so all erasures in this interval share one read.
pub(crate) const WATCH_RELEARN_INTERVAL: Duration = Duration::from_secs(24 * 60 * 60);

/// Number of events up to which a partition learns its baseline again after every erasure. Reading
/// them takes about as long as the rest of the erasure.
pub(crate) const WATCH_RELEARN_AT_ONCE_EVENTS_MAX: usize = 10_000;

/// Number of a workspace's customers whose last step each partition remembers for anomaly
/// detection. It remembers up to twice as many, in 5 MB, and then evicts the least recently active.
pub(crate) const WATCHED_PEOPLE_MAX: usize = 28_000;

/// The customer cache that allows one such customer. A small node thus remembers fewer of them, in
/// about an eighth of the size of its cache.
pub(crate) const CACHE_BYTES_PER_WATCHED_PERSON: usize = 1_400;

/// Maximum number of workspaces that a partition monitors for anomalies, which bounds its memory.
/// The first workspaces to send events are monitored, and the rest are ignored.
pub(crate) const WATCHED_WORKSPACES_MAX: usize = 100;

/// Interval between passes of the retention rules over a partition. A pass reads every customer,
/// and its expiries make each replica reread its event archive.
pub(crate) const RETENTION_PASS_INTERVAL: Duration = Duration::from_secs(24 * 3_600);

/// Interval between evaluations of the safety brake. A campaign can send thousands of emails per
/// second, and an evaluation reads only counts in memory while the rates are healthy.
pub(crate) const SAFETY_BRAKE_INTERVAL: Duration = Duration::from_secs(1);

/// Consecutive times that a throttled effect is offered again at once. One request in ten is
/// throttled at the allowed rate, so few effects need more. The next time counts as a failed attempt.
pub(crate) const THROTTLED_RETURNS_MAX: u32 = 3;
