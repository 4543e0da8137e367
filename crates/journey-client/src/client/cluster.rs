//! The status and the administration of the cluster.

use journey_proto::v1 as wire;

use super::{Client, bounded};
use crate::error::ClientError;

impl Client {
    unary!(
        /// Lists the workers, the connectors and the backlog of all nodes.
        get_delivery_status, diagnostics_service, GetDeliveryStatusRequest => DeliveryStatus
    );
    unary!(
        /// Returns the backup settings and the state of backups.
        get_backup_status, backup_service, GetBackupStatusRequest => BackupStatus
    );
    unary!(
        /// Returns the routing table: partition leaders and the mapping of customers to partitions.
        get_table, cluster_service, GetTableRequest => GetTableResponse
    );
    unary!(
        /// Returns the overall status of the cluster.
        get_status, cluster_service, GetStatusRequest => GetStatusResponse
    );
    unary!(
        /// Lists the nodes.
        list_nodes, cluster_service, ListNodesRequest => ListNodesResponse
    );
    unary!(
        /// Lists the background jobs of all nodes.
        list_jobs, cluster_service, ListJobsRequest => ListJobsResponse
    );
    unary!(
        /// Lists the partitions with their replicas.
        list_partitions, cluster_service, ListPartitionsRequest => ListPartitionsResponse
    );
    unary!(
        /// Reads one partition with its replicas.
        describe_partition, cluster_service, DescribePartitionRequest => DescribePartitionResponse
    );
    unary!(
        /// Transfers the leadership of a partition to a node. Safe to repeat.
        transfer_leader, cluster_service, TransferLeaderRequest => TransferLeaderResponse
    );
    unary!(
        /// Discards a replica and rebuilds it from the other replicas.
        rebuild_replica, cluster_service, RebuildReplicaRequest => ChangeReplicaResponse
    );
    unary!(
        /// Starts moving a replica to another node.
        move_replica, cluster_service, MoveReplicaRequest => ChangeReplicaResponse
    );
    unary!(
        /// Starts moving a node's replicas to other nodes. Safe to repeat.
        drain_node, cluster_service, ChangeNodeRequest => ChangeNodeResponse
    );
    unary!(
        /// Moves all leadership off a node until it is undrained or restarted. Safe to repeat.
        drain_leaders, cluster_service, ChangeNodeRequest => DrainLeadersResponse
    );
    unary!(
        /// Allows a draining node to host replicas and lead partitions again. Safe to repeat.
        undrain_node, cluster_service, ChangeNodeRequest => ChangeNodeResponse
    );
    unary!(
        /// Removes a node from the cluster permanently. Safe to repeat.
        remove_node, cluster_service, ChangeNodeRequest => ChangeNodeResponse
    );
    unary!(
        /// Starts adding partitions, or returns the plan in a dry run. Safe to repeat.
        resize_cluster, cluster_service, ResizeClusterRequest => ResizeClusterResponse
    );
    unary!(
        /// Confirms that the node's clock is correct after a large jump. Safe to repeat.
        accept_clock, cluster_service, AcceptClockRequest => AcceptClockResponse
    );
    unary!(
        /// Returns a URL of the node's console that grants write access.
        open_console, cluster_service, OpenConsoleRequest => OpenConsoleResponse
    );
    unary!(
        /// Reads which stored format is active and which ones the nodes read.
        get_upgrade, cluster_service, GetUpgradeRequest => Upgrade
    );
    unary!(
        /// Activates the newest stored format that every node can read. Safe to repeat.
        finalize_upgrade, cluster_service, FinalizeUpgradeRequest => Upgrade
    );
}
