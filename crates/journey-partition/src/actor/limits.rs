//! Limits of the actors that drive a partition: supervision and admission control.

use journey_types::TimeSpan;

/// Failures of a partition's actor within [`ACTOR_FAILURES_SPAN`] that are followed by a restart.
/// After one more, the actor stays down, because a recurring fault needs an operator instead of a
/// crash loop.
pub const ACTOR_FAILURES_MAX: usize = 3;

/// The window in which failures count toward [`ACTOR_FAILURES_MAX`].
pub const ACTOR_FAILURES_SPAN: TimeSpan = TimeSpan::from_secs(60);

/// Maximum number of pending worker requests, each with at most 1,000 outcomes. They are counted
/// separately from ingest requests: outcomes free outboxes and credit, so they must be admitted
/// even while events are rejected. Further requests are rejected as overload.
pub const SETTLEMENTS_MAX: usize = 64;

/// Maximum share of a partition's pending ingest requests and commands that one workspace can hold,
/// so that a noisy neighbor always leaves room for others. The workspace's further requests are
/// rejected.
pub const WORKSPACE_SHARE_PERCENT: usize = 75;

/// Maximum number of customers that are scanned to find the oldest dead letter: few enough to read
/// during a metrics scrape. With more customers, the reported age may be too low.
pub(super) const OLDEST_LOOKS_MAX: usize = 64;

/// Maximum number of pending ingest commands per partition: a fraction of a second of work, and a
/// few tens of MiB with typical events. A limit on requests alone bounds neither, because a request
/// holds 1 to 1,000 commands. Further requests are rejected as overload.
pub const COMMANDS_WAITING_MAX: usize = 16_384;
