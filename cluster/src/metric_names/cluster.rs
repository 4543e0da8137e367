//! Cluster-wide metrics, as seen by this node. Every node exports them, so aggregate them with the
//! maximum rather than the sum, unless a metric says otherwise.

use journey_node::metric_names::MetricName;

/// Label `state`: `joining`, `active`, `draining`, `down`.
pub(crate) const NODES: MetricName = MetricName::gauge(
    "cluster_nodes",
    "Member nodes, by state. Same on every node.",
);
pub(crate) const NODES_SILENT: MetricName = MetricName::gauge(
    "cluster_nodes_silent",
    "Other members that missed two consecutive status polls from this node. Every 5 s, a node polls suspected members and one other.",
);
/// Label `method`: the gRPC service and method. A stream counts once, so Raft messages are not included.
pub(crate) const PEER_CALLS: MetricName = MetricName::counter(
    "cluster_peer_calls_total",
    "Calls from this node to other nodes, including forwarded requests. Sum over all nodes for the cluster total.",
);
pub(crate) const MAP_VERSION: MetricName = MetricName::gauge(
    "cluster_map_version",
    "Increases with every change of membership or placement. Same on every node.",
);
pub(crate) const MOVES: MetricName = MetricName::gauge(
    "rebalance_moves_in_progress",
    "Partitions with a joining or leaving replica. Same on every node.",
);
pub(crate) const PARTITIONS: MetricName = MetricName::gauge(
    "cluster_partitions",
    "Partitions that own slots. Same on every node.",
);
pub(crate) const RESIZE_SLOTS_LEFT: MetricName = MetricName::gauge(
    "resize_slots_remaining",
    "Slots that the resize in progress has yet to move, or 0. Same on every node.",
);
pub(crate) const RESIZE_CUSTOMERS_MOVED: MetricName = MetricName::gauge(
    "resize_customers_moved",
    "Customers that the resize in progress has moved, or 0. Same on every node.",
);
pub(crate) const RESIZE_STEP_AGE: MetricName = MetricName::gauge(
    "resize_move_step_age_seconds",
    "Time since the slot move in progress last advanced, or 0 if no slots are moving.",
);
/// Sum over all nodes for the cluster total. Each node reports the partitions that it leads.
pub(crate) const UNDER_REPLICATED: MetricName = MetricName::gauge(
    "raft_under_replicated_partitions",
    "Partitions led by this node that have fewer healthy replicas than the target.",
);
/// Sum over all nodes for the cluster total. Each node reports the partitions that it leads.
pub(crate) const DIFFERING_REPLICAS: MetricName = MetricName::gauge(
    "raft_differing_replicas",
    "Replicas whose state differed from the leader's at the last consistency check, in partitions led by this node.",
);
pub(crate) const COMPARISONS: MetricName = MetricName::counter(
    "raft_replica_comparisons_total",
    "Consistency checks of the replicas of partitions led by this node.",
);
/// 0 or 1.
pub(crate) const META_HAS_LEADER: MetricName = MetricName::gauge(
    "meta_has_leader",
    "Whether this node knows a leader of the metadata group. Without one, publishes and replica moves are blocked.",
);
pub(crate) const META_LEADER_CHANGES: MetricName = MetricName::counter(
    "meta_leader_changes_total",
    "Leader changes of the metadata group, sampled twice per second.",
);
pub(crate) const FEATURE_LEVEL: MetricName = MetricName::gauge(
    "feature_level",
    "The active stored format, as shown by `journeyctl upgrade status`. Same on every node.",
);
