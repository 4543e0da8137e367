//! The metrics of a node. Their names are a public contract, because dashboards depend on them.
//! Each metric is aggregated over the node, so that no series disappears when a partition moves.

pub(crate) mod cluster;

use journey_node::metric_names::MetricName;

/// Bytes.
pub(crate) const ARCHIVE_SIZE: MetricName = MetricName::gauge(
    "journey_archive_size_bytes",
    "Size of the event archive on this node.",
);

/// Bytes.
pub(crate) const STREAM_SIZE: MetricName = MetricName::gauge(
    "journey_stream_size_bytes",
    "Size of the outbound stream's records on this node.",
);
/// Labels `workspace` and `consumer`.
pub(crate) const STREAM_LAG: MetricName = MetricName::gauge(
    "journey_stream_consumer_lag_seconds",
    "Age of the oldest record after a stream consumer's committed cursor. Same on every node.",
);
/// Labels `workspace` and `consumer`.
pub(crate) const STREAM_BEHIND: MetricName = MetricName::gauge(
    "journey_stream_consumer_behind",
    "1 if a stream consumer lags too far, has missed records, or the stream is disabled. Same on every node.",
);

/// Label `kind`.
pub(crate) const CHANGES: MetricName = MetricName::gauge(
    "journey_changes",
    "Steps with an anomaly in failures, transitions, waits or stalls, compared with previous weeks. Same on every node.",
);

/// Unix seconds.
pub(crate) const BACKUP_LAST_SUCCESS: MetricName = MetricName::gauge(
    "journey_backup_last_success_timestamp_seconds",
    "Start time of the cluster's last successful backup, which contains all earlier data. 0 if none. Use the maximum over all nodes.",
);
/// Seconds.
pub(crate) const BACKUP_DURATION: MetricName = MetricName::gauge(
    "journey_backup_duration_seconds",
    "Duration of this node's last successful backup.",
);
/// Bytes.
pub(crate) const BACKUP_SIZE: MetricName = MetricName::gauge(
    "journey_backup_size_bytes",
    "Size of this node's last successful backup.",
);
pub(crate) const BACKUP_FAILURES: MetricName = MetricName::counter(
    "journey_backup_failures_total",
    "Backups that this node started but did not complete.",
);
/// 0 while the log is current.
pub(crate) const RESTORE_LOG_BEHIND: MetricName = MetricName::gauge(
    "journey_restore_log_behind_seconds",
    "Time since the restore log was last complete, or 0 if that was within 30 seconds.",
);
/// By `channel` and `priority`.
pub(crate) const MESSAGE_WAIT: MetricName = MetricName::gauge(
    "journey_oldest_overdue_message_seconds",
    "Wait of the oldest message that should have left, by `channel` and `priority` (`transactional`, `standard`). A standard wait restarts with each message that the channel sends.",
);
/// 0 or 1.
pub(crate) const RESTORE_HELD: MetricName = MetricName::gauge(
    "journey_restore_held",
    "1 while the cluster is held after a restore. `journeyctl restore release` ends the hold.",
);

/// Label `version`.
pub(crate) const BUILD_INFO: MetricName = MetricName::gauge(
    "build_info",
    "Always 1. The label gives the program version.",
);
/// 0 or 1.
pub(crate) const READY: MetricName =
    MetricName::gauge("journey_ready", "Whether /readyz reports ready.");
/// No labels. Absent if the limit is neither configured nor detected.
pub(crate) const MEMORY_LIMIT: MetricName = MetricName::gauge(
    "journey_memory_limit_bytes",
    "Memory limit of the node: the lower of `limits.memory` and the detected limit.",
);
/// No labels.
pub(crate) const MEMORY_BUDGET: MetricName = MetricName::gauge(
    "journey_memory_budget_bytes",
    "Memory budget for large work, such as uploads, attachments, backups and analyses.",
);
/// No labels.
pub(crate) const MEMORY_RESERVED: MetricName = MetricName::gauge(
    "journey_memory_reserved_bytes",
    "Memory that running work has reserved from the budget.",
);
/// No labels.
pub(crate) const MEMORY_WAITING: MetricName = MetricName::gauge(
    "journey_memory_waiting",
    "Requests, emails and tasks that wait for memory from the budget.",
);
/// No labels.
pub(crate) const MEMORY_REJECTIONS: MetricName = MetricName::counter(
    "journey_memory_rejections_total",
    "Requests that were rejected because the memory budget was in use or too small.",
);
/// Bytes.
pub(crate) const RESIDENT_MEMORY: MetricName = MetricName::gauge(
    "process_resident_memory_bytes",
    "Resident memory of the process.",
);
pub(crate) const CPU_SECONDS: MetricName = MetricName::counter(
    "process_cpu_seconds_total",
    "Total CPU time used by all threads of the process.",
);
/// Unix seconds.
pub(crate) const START_TIME: MetricName = MetricName::gauge(
    "process_start_time_seconds",
    "Start time of the process, in Unix seconds.",
);
pub(crate) const MAX_FILES: MetricName = MetricName::gauge(
    "process_max_fds",
    "Maximum number of open file descriptors, including connections.",
);
pub(crate) const OPEN_FILES: MetricName = MetricName::gauge(
    "process_open_fds",
    "Open file descriptors, including connections.",
);
pub(crate) const LOG_LINES_LOST: MetricName = MetricName::counter(
    "journey_log_lines_lost_total",
    "Log lines dropped because the disk was full, or the reader had exited or stalled.",
);
/// Exported only if `traces.endpoint` is set.
pub(crate) const SPANS_LOST: MetricName = MetricName::counter(
    "journey_spans_lost_total",
    "Trace spans that the collector did not accept.",
);
/// All connection metrics have the label `port`: `api`, `http`, `peers` or `public`.
pub(crate) const CONNECTIONS: MetricName =
    MetricName::gauge("journey_connections", "Open connections.");
pub(crate) const CONNECTIONS_MAX: MetricName = MetricName::gauge(
    "journey_connections_max",
    "Maximum number of open connections, a share of the file descriptor limit.",
);
/// Labels `port` and `reason`. With `idle`, an idle connection was closed to admit a new one. With
/// `refused`, a new connection was rejected because none was idle.
pub(crate) const CONNECTIONS_CLOSED: MetricName = MetricName::counter(
    "journey_connections_closed_total",
    "Connections closed because the connection limit was reached.",
);
pub(crate) const RUNTIME_BUSY: MetricName = MetricName::counter(
    "journey_runtime_busy_seconds_total",
    "Total time that the runtime's worker threads were busy.",
);
pub(crate) const RUNTIME_WORKERS: MetricName =
    MetricName::gauge("journey_runtime_workers", "Worker threads of the runtime.");
pub(crate) const RUNTIME_DELAY: MetricName = MetricName::histogram(
    "journey_runtime_delay_seconds",
    "Time that a ready task waited for a worker thread, sampled twice per second.",
);
pub(crate) const INFLIGHT: MetricName = MetricName::gauge(
    "journey_inflight",
    "Ingest requests queued at the partitions.",
);
pub(crate) const INFLIGHT_LIMIT: MetricName = MetricName::gauge(
    "journey_inflight_limit",
    "Maximum number of ingest requests that can be queued at the partitions.",
);
pub(crate) const CUSTOMERS: MetricName =
    MetricName::gauge("journey_customers", "Customers ever seen.");
pub(crate) const ACTORS_RESIDENT: MetricName = MetricName::gauge(
    "journey_actors_resident",
    "Customers whose actors are in memory.",
);
pub(crate) const ACTOR_PANICS: MetricName = MetricName::counter(
    "journey_actor_panics_total",
    "Failures of a partition's actor. The actor restarts after each one.",
);
/// Label `lane`: `restrictions`, `identities` or `lookups`.
pub(crate) const RELAY_BACKLOG: MetricName = MetricName::gauge(
    "journey_relay_backlog_customers",
    "Customers whose cross-partition messages are queued or in flight. Lookups are addresses to index.",
);
pub(crate) const MAILBOX_COMMANDS: MetricName =
    MetricName::gauge("journey_mailbox_commands", "Commands queued in mailboxes.");
pub(crate) const PARKED: MetricName =
    MetricName::gauge("journey_parked_customers", "Customers parked after panics.");
pub(crate) const ACTIVATION_DURATION: MetricName = MetricName::histogram(
    "journey_activation_duration_seconds",
    "Time to load a customer from storage after a cache miss.",
);
pub(crate) const MAILBOX_DEPTH: MetricName = MetricName::histogram(
    "journey_mailbox_depth",
    "Commands in a customer's mailbox when a command arrived, including that command.",
);
pub(crate) const DLQ_MESSAGES: MetricName =
    MetricName::gauge("dlq_messages", "Effects in the dead-letter queue.");
pub(crate) const DLQ_BYTES: MetricName = MetricName::gauge(
    "dlq_bytes",
    "Size of the dead letters. The budget is 64 MiB per partition.",
);
pub(crate) const DLQ_OLDEST_AGE: MetricName = MetricName::gauge(
    "dlq_oldest_age_seconds",
    "Age of the oldest dead letter. 0 if there is none.",
);
pub(crate) const STOPPED_QUEUES: MetricName = MetricName::gauge(
    "journey_stopped_queues",
    "Delivery queues that are stopped because the dead-letter budget is full.",
);
pub(crate) const QUARANTINED: MetricName = MetricName::gauge(
    "journey_quarantined_commands",
    "Commands in the quarantine.",
);
/// Labels `definition` and `state`. `definition` is the journey id, or `other` for journeys beyond
/// the cardinality limit.
pub(crate) const INSTANCES: MetricName = MetricName::gauge(
    "journey_instances",
    "Instances by journey and state. The completed, exited and held-out counts are cumulative.",
);
/// Labels `definition` and `obstacle`, the reason code that the API returns. Exported only for
/// reasons that have occurred.
pub(crate) const OBSTACLES: MetricName = MetricName::gauge(
    "journey_obstacles",
    "Cumulative skip and failure reasons by journey: unmet conditions, rejections and failures.",
);
/// Labels `definition` and `state` (`paused` or `stopped`). Exported only for paused or stopped
/// journeys.
pub(crate) const JOURNEY_HELD: MetricName = MetricName::gauge(
    "journey_definition_held",
    "1 for each journey that an operator has paused or stopped. Same on every node.",
);
/// Label `definition`. Exported only for journeys that a safety brake covers or has paused.
pub(crate) const SAFETY_BRAKE: MetricName = MetricName::gauge(
    "journey_safety_brake_engaged",
    "1 while the safety brake has paused the journey, otherwise 0. Same on every node.",
);
pub(crate) const DIRTY_CUSTOMERS: MetricName = MetricName::gauge(
    "journey_dirty_customers",
    "Customers with changes that are not yet checkpointed.",
);
pub(crate) const RESIDENT_CUSTOMERS: MetricName = MetricName::gauge(
    "journey_resident_bytes",
    "Estimated memory used by the customers that replicas have cached, and by the query index.",
);
pub(crate) const UNWRITTEN_CUSTOMERS: MetricName = MetricName::gauge(
    "journey_unwritten_bytes",
    "Memory used by cached customers that are not yet checkpointed. Near the cache limit, backpressure delays proposals.",
);
pub(crate) const RESIDENT_CUSTOMERS_MAX: MetricName = MetricName::gauge(
    "journey_resident_bytes_max",
    "Memory limit for the customers that replicas cache: their share of storage.customer-cache.",
);
pub(crate) const TIMERS_ARMED: MetricName = MetricName::gauge(
    "journey_timers_armed",
    "Timers in memory. Those due first are in memory, and the rest are in storage.",
);
/// Label `bucket`: the upper bound of the delay. Buckets are not cumulative.
pub(crate) const TIMERS_OVERDUE: MetricName = MetricName::gauge(
    "journey_timers_overdue",
    "Timers in memory that are due but have not fired, by how long they are overdue.",
);
pub(crate) const TIMER_LATENESS: MetricName = MetricName::histogram(
    "journey_timer_lateness_seconds",
    "Delay from a timer's due time to the turn in which it fired, counted when applied.",
);
/// 0 or 1.
pub(crate) const TIMERS_HELD: MetricName = MetricName::gauge(
    "journey_timers_held",
    "1 while timers are held because the clock jumped by more than a day. `journeyctl node clock accept` releases them.",
);
pub(crate) const WORKERS: MetricName = MetricName::gauge("journey_workers", "Open worker streams.");
pub(crate) const EFFECTS_OFFERED: MetricName = MetricName::gauge(
    "journey_effects_offered",
    "Effects in memory that are waiting for a worker.",
);
/// Label `kind`: `message`, `call` or `task`.
pub(crate) const EFFECTS_READY: MetricName = MetricName::gauge(
    "journey_effects_ready",
    "Effects that a worker could take now, with or without a connected worker. Excludes held and paused effects. A lower bound for a deep backlog.",
);
/// Labels `definition`, as for instances, and `status`.
pub(crate) const MESSAGES: MetricName = MetricName::gauge(
    "journey_messages",
    "Messages by journey and current status. Sum over all nodes; one node's value can be negative after a merge.",
);
pub(crate) const LEADER_PARTITIONS: MetricName =
    MetricName::gauge("raft_leader_partitions", "Partitions that this node leads.");
pub(crate) const VOTING_REPLICAS: MetricName = MetricName::gauge(
    "raft_voting_replicas",
    "Partition replicas on this node that are voters and whose membership change is complete.",
);
pub(crate) const METADATA_VOTERS: MetricName = MetricName::gauge(
    "raft_metadata_voters",
    "1 if this node is a voter in the metadata group, otherwise 0. The group has three voters if the cluster has three or more active nodes.",
);
pub(crate) const LEADERLESS_PARTITIONS: MetricName = MetricName::gauge(
    "raft_leaderless_partitions",
    "Partitions without a known leader.",
);
pub(crate) const STALLED_PARTITIONS: MetricName = MetricName::gauge(
    "raft_stalled_partitions",
    "Components that have pending work but make no progress. /healthz?verbose lists them.",
);
pub(crate) const STOPPED_REPLICAS: MetricName = MetricName::gauge(
    "raft_stopped_replicas",
    "Replicas on this node that stopped after a fatal error. /healthz?verbose gives the reason.",
);
pub(crate) const LEADER_CHANGES: MetricName = MetricName::counter(
    "raft_leader_changes_total",
    "Leader changes of partitions with a replica on this node, sampled twice per second.",
);
pub(crate) const APPLY_LAG: MetricName = MetricName::gauge(
    "raft_apply_lag_entries",
    "Log entries that are not yet applied, for the partition with the most.",
);
pub(crate) const LOG_BYTES: MetricName = MetricName::gauge(
    "raft_log_bytes",
    "Uncompressed size of the unpurged log entries of all groups.",
);
pub(crate) const COMMIT_LAG: MetricName = MetricName::gauge(
    "raft_commit_lag_entries",
    "Log entries that the slowest voter lacks, among the partitions that this node leads.",
);
pub(crate) const SNAPSHOT_AGE: MetricName = MetricName::gauge(
    "raft_snapshot_age_seconds",
    "Time since all replicas on this node were checkpointed. Approximately the span of the log that a restart replays.",
);
pub(crate) const SNAPSHOT_DURATION: MetricName = MetricName::histogram(
    "raft_snapshot_duration_seconds",
    "Time to checkpoint the changes of all replicas on this node.",
);
pub(crate) const PROPOSAL_DURATION: MetricName = MetricName::histogram(
    "raft_proposal_duration_seconds",
    "Time from a proposal to its outcome, including replication, fsync and apply.",
);
pub(crate) const FLUSH_DURATION: MetricName = MetricName::histogram(
    "store_flush_duration_seconds",
    "Duration of a log commit: a batch of writes and their shared fsync.",
);
pub(crate) const BATCH_ENTRIES: MetricName =
    MetricName::histogram("store_batch_entries", "Log writes that shared one fsync.");
/// Label `tree`: `log`, `state`, `other`.
pub(crate) const DISK_BYTES: MetricName = MetricName::gauge(
    "store_disk_bytes",
    "Disk space used by the data directory. It can lag after writes, by about 32 seconds with 1,024 replicas.",
);
pub(crate) const CERTIFICATE_EXPIRY: MetricName = MetricName::gauge(
    "journey_certificate_expiry_timestamp_seconds",
    "Expiry time of this node's TLS certificate, in Unix seconds.",
);
pub(crate) const CLOCK_SKEW: MetricName = MetricName::gauge(
    "journey_clock_skew_seconds",
    "Offset of this node's clock from the median of all nodes, positive if ahead. 0 with fewer than three nodes.",
);

pub(crate) const DISK_FREE: MetricName = MetricName::gauge(
    "store_disk_free_bytes",
    "Free space for the data directory, on the disk or within its budget.",
);
/// Label `state`: `ok`, `low`, `high`, `critical`.
pub(crate) const DISK_STATE: MetricName =
    MetricName::gauge("store_disk_state", "1 for the current state of the disk.");

/// All connector metrics have the label `connector`, with one value per configured connector.
pub(crate) const CONNECTOR_INFLIGHT: MetricName = MetricName::gauge(
    "journey_connector_inflight",
    "Effects that a connector is delivering or recording an outcome for.",
);
pub(crate) const CONNECTOR_CREDIT: MetricName = MetricName::gauge(
    "journey_connector_credit",
    "Effects that a connector can accept immediately.",
);
/// Labels `connector` and `state`.
pub(crate) const CONNECTOR_BREAKER: MetricName = MetricName::gauge(
    "journey_connector_breaker",
    "1 for the current state of the connector's circuit breaker.",
);
pub(crate) const CONNECTOR_BREAKER_OPENED: MetricName = MetricName::counter(
    "journey_connector_breaker_opened_total",
    "Times that a connector's circuit breaker opened.",
);
/// Labels `connector` and `class`.
pub(crate) const CONNECTOR_ATTEMPTS: MetricName = MetricName::counter(
    "journey_connector_attempts_total",
    "Delivery attempts of a connector, by result.",
);
pub(crate) const CONNECTOR_LATE: MetricName = MetricName::counter(
    "journey_connector_late_hand_overs_total",
    "Effects that reached a connector too late, so their claims were left to expire.",
);
pub(crate) const CONNECTOR_UNSETTLED: MetricName = MetricName::counter(
    "journey_connector_unsettled_total",
    "Delivery attempts whose outcome no partition recorded. Their effects are dispatched again.",
);

/// All source metrics have the label `source`, with one value per configured source. This metric
/// also has the label `state`.
pub(crate) const SOURCE_STATE: MetricName = MetricName::gauge(
    "journey_source_state",
    "1 for the current state of the source on this node.",
);
pub(crate) const SOURCE_LAG: MetricName = MetricName::gauge(
    "journey_source_lag",
    "Unread records of a source at the last check. For a directory, unread files.",
);
pub(crate) const SOURCE_HELD_BACK: MetricName = MetricName::gauge(
    "journey_source_held_back_seconds",
    "How long an open transaction has blocked reading an outbox table or a Kafka partition.",
);
pub(crate) const SOURCE_ACCEPTED: MetricName = MetricName::counter(
    "journey_source_accepted_total",
    "Events from a source that were accepted.",
);
pub(crate) const SOURCE_DUPLICATES: MetricName = MetricName::counter(
    "journey_source_duplicates_total",
    "Events from a source that were detected as duplicates.",
);
pub(crate) const SOURCE_SET_ASIDE: MetricName = MetricName::counter(
    "journey_source_set_aside_total",
    "Records from a source that produced no event, and events that were permanently rejected.",
);
pub(crate) const SOURCE_ERRORS: MetricName = MetricName::counter(
    "journey_source_errors_total",
    "Failed attempts to read a source.",
);

/// Label `job_name`: the name in `journeyctl job list`.
pub(crate) const JOB_RESTARTS: MetricName = MetricName::counter(
    "journey_job_restarts_total",
    "Restarts of a background job after a panic.",
);
