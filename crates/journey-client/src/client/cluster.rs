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
        /// Reads which node leads which partition, and where customers lie.
        get_table, cluster_service, GetTableRequest => GetTableResponse
    );
    unary!(
        /// Reads how the cluster is as a whole.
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
        /// Lets a node lead a partition. Safe to repeat.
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
        /// Lets a node give its replicas away. Safe to repeat.
        drain_node, cluster_service, ChangeNodeRequest => ChangeNodeResponse
    );
    unary!(
        /// Lets a node lead nothing until it is undrained or started again. Safe to repeat.
        drain_leaders, cluster_service, ChangeNodeRequest => DrainLeadersResponse
    );
    unary!(
        /// Lets a node that drains take replicas again, and lead. Safe to repeat.
        undrain_node, cluster_service, ChangeNodeRequest => ChangeNodeResponse
    );
    unary!(
        /// Takes a node out of the cluster for ever. Safe to repeat.
        remove_node, cluster_service, ChangeNodeRequest => ChangeNodeResponse
    );
    unary!(
        /// Starts adding partitions, or returns the plan in a dry run. Safe to repeat.
        resize_cluster, cluster_service, ResizeClusterRequest => ResizeClusterResponse
    );
    unary!(
        /// Says that the node's clock is right after a long step. Safe to repeat.
        accept_clock, cluster_service, AcceptClockRequest => AcceptClockResponse
    );
    unary!(
        /// Asks for an address of the node's console at which changes are allowed.
        open_console, cluster_service, OpenConsoleRequest => OpenConsoleResponse
    );
    unary!(
        /// Reads which stored format is active and which ones the nodes read.
        get_upgrade, cluster_service, GetUpgradeRequest => Upgrade
    );
    unary!(
        /// Puts the newest stored format that every node reads in effect. Safe to repeat.
        finalize_upgrade, cluster_service, FinalizeUpgradeRequest => Upgrade
    );
}
