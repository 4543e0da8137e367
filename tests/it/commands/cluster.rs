//! The cluster and troubleshooting commands, `journeyd`, and their RPCs.

/// Command or RPC, and the test that shows it.
pub(super) const SHOWN_BY: &[(&str, &str)] = &[
    ("journeyd start", "every test with a node"),
    ("journeyd demo", "demo::the_demo_runs_restarts_and_goes_on"),
    (
        "journeyd certs",
        "security/changeover::a_running_cluster_is_closed_node_by_node",
    ),
    (
        "journeyctl cluster resize",
        "resize::one_node_is_resized_twice_across_restarts",
    ),
    (
        "ClusterService/ResizeCluster",
        "resize::one_node_is_resized_twice_across_restarts",
    ),
    (
        "journeyctl cluster health",
        "health::a_wedge_is_flagged_with_its_reason_and_cleared_when_it_moves",
    ),
    (
        "journeyd completion",
        "contexts::a_shell_completes_commands_and_flags",
    ),
    (
        "journeyctl quarantine list",
        "dead_letters::a_poison_event_is_quarantined_and_survives_a_crash",
    ),
    (
        "journeyctl quarantine show",
        "dead_letters::a_poison_event_is_quarantined_and_survives_a_crash",
    ),
    (
        "journeyctl quarantine replay",
        "dead_letters::a_poison_event_is_quarantined_and_survives_a_crash",
    ),
    (
        "journeyctl quarantine discard",
        "dead_letters::a_poison_event_is_quarantined_and_survives_a_crash",
    ),
    (
        "journeyctl quarantine release",
        "dead_letters::a_poison_event_is_quarantined_and_survives_a_crash",
    ),
    (
        "QuarantineService/ListQuarantined",
        "dead_letters::a_poison_event_is_quarantined_and_survives_a_crash",
    ),
    (
        "QuarantineService/GetQuarantined",
        "dead_letters::a_poison_event_is_quarantined_and_survives_a_crash",
    ),
    (
        "QuarantineService/ReplayQuarantined",
        "dead_letters::a_poison_event_is_quarantined_and_survives_a_crash",
    ),
    (
        "QuarantineService/DiscardQuarantined",
        "dead_letters::a_poison_event_is_quarantined_and_survives_a_crash",
    ),
    (
        "journeyctl cluster status",
        "sre::any_node_tells_of_the_whole_cluster_and_what_is_wrong_with_it",
    ),
    (
        "journeyctl node list",
        "sre::any_node_tells_of_the_whole_cluster_and_what_is_wrong_with_it",
    ),
    (
        "journeyctl partition list",
        "sre::any_node_tells_of_the_whole_cluster_and_what_is_wrong_with_it",
    ),
    (
        "journeyctl partition describe",
        "sre::any_node_tells_of_the_whole_cluster_and_what_is_wrong_with_it",
    ),
    (
        "journeyctl partition transfer-leader",
        "sre::any_node_tells_of_the_whole_cluster_and_what_is_wrong_with_it",
    ),
    (
        "ClusterService/GetStatus",
        "sre::any_node_tells_of_the_whole_cluster_and_what_is_wrong_with_it",
    ),
    (
        "ClusterService/ListNodes",
        "sre::any_node_tells_of_the_whole_cluster_and_what_is_wrong_with_it",
    ),
    (
        "ClusterService/ListPartitions",
        "sre::any_node_tells_of_the_whole_cluster_and_what_is_wrong_with_it",
    ),
    (
        "ClusterService/DescribePartition",
        "sre::any_node_tells_of_the_whole_cluster_and_what_is_wrong_with_it",
    ),
    (
        "ClusterService/TransferLeader",
        "sre::any_node_tells_of_the_whole_cluster_and_what_is_wrong_with_it",
    ),
    (
        "journeyctl partition rebuild",
        "repair::node_starts_from_a_directory_whose_replica_was_replaced",
    ),
    (
        "ClusterService/RebuildReplica",
        "repair::node_starts_from_a_directory_whose_replica_was_replaced",
    ),
    (
        "journeyctl partition move",
        "repair::moved_replica_stays_on_its_new_node",
    ),
    (
        "ClusterService/MoveReplica",
        "repair::moved_replica_stays_on_its_new_node",
    ),
    (
        "journeyctl job list",
        "jobs::one_controller_is_active_and_another_takes_over_after_a_kill",
    ),
    (
        "ClusterService/ListJobs",
        "jobs::one_controller_is_active_and_another_takes_over_after_a_kill",
    ),
    (
        "journeyd dev",
        "dev::one_command_runs_three_nodes_and_leaves_none_behind",
    ),
    (
        "journeyctl node drain",
        "sre::a_node_is_drained_taken_back_and_removed",
    ),
    (
        "journeyctl node restart-safe",
        "rolling::clients_notice_nothing_when_all_nodes_get_another_release_and_go_back",
    ),
    (
        "ClusterService/DrainLeaders",
        "leadership_drain::a_node_leads_nothing_until_that_is_lifted",
    ),
    (
        "journeyctl node undrain",
        "sre::a_node_is_drained_taken_back_and_removed",
    ),
    (
        "journeyctl node remove",
        "sre::a_node_is_drained_taken_back_and_removed",
    ),
    (
        "journeyctl node clock accept",
        "clock::a_node_that_was_down_for_two_days_asks_before_timers_fire",
    ),
    (
        "ClusterService/AcceptClock",
        "clock::a_node_that_was_down_for_two_days_asks_before_timers_fire",
    ),
    (
        "ClusterService/DrainNode",
        "sre::a_node_is_drained_taken_back_and_removed",
    ),
    (
        "ClusterService/UndrainNode",
        "sre::a_node_is_drained_taken_back_and_removed",
    ),
    (
        "ClusterService/RemoveNode",
        "sre::a_node_is_drained_taken_back_and_removed",
    ),
    (
        "journeyctl backup create",
        "backup::backup_under_load_is_restored_into_a_cluster_of_another_size",
    ),
    (
        "journeyctl backup verify",
        "backup::backup_under_load_is_restored_into_a_cluster_of_another_size",
    ),
    (
        "journeyd recover",
        "majority_loss::one_directory_goes_on_when_two_nodes_are_lost_with_their_disks",
    ),
    (
        "journeyd restore",
        "backup::backup_under_load_is_restored_into_a_cluster_of_another_size",
    ),
    (
        "journeyctl restore status",
        "restore::an_old_backup_of_the_released_format_is_held_while_nodes_join",
    ),
    (
        "journeyctl restore release",
        "restore::an_old_backup_of_the_released_format_is_held_while_nodes_join",
    ),
    (
        "BackupService/ReviewRestore",
        "restore::an_old_backup_of_the_released_format_is_held_while_nodes_join",
    ),
    (
        "BackupService/ReleaseRestore",
        "restore::an_old_backup_of_the_released_format_is_held_while_nodes_join",
    ),
    (
        "journeyctl backup list",
        "backup::what_is_no_whole_backup_is_refused_by_name",
    ),
    (
        "journeyctl backup new-key",
        "backup::what_is_no_whole_backup_is_refused_by_name",
    ),
    (
        "BackupService/CreateBackup",
        "backup::backup_under_load_is_restored_into_a_cluster_of_another_size",
    ),
    (
        "BackupService/ListBackups",
        "backup::what_is_no_whole_backup_is_refused_by_name",
    ),
    (
        "journeyctl upgrade status",
        "upgrade::a_format_is_finalized_once_every_node_reads_it",
    ),
    (
        "journeyctl upgrade finalize",
        "upgrade::a_format_is_finalized_once_every_node_reads_it",
    ),
    (
        "ClusterService/OpenConsole",
        "overviews::the_console_is_opened_by_an_address_of_the_node",
    ),
    ("journeyctl top", "monitoring::top_shows_what_goes_on"),
    (
        "journeyctl debug bundle",
        "monitoring::a_bundle_holds_what_helps_and_no_secret",
    ),
    (
        "journeyctl log-level set",
        "monitoring::the_level_of_the_log_is_set_while_the_node_runs",
    ),
    (
        "journeyctl log-level reset",
        "monitoring::the_level_of_the_log_is_set_while_the_node_runs",
    ),
    (
        "DiagnosticsService/Diagnose",
        "monitoring::a_bundle_holds_what_helps_and_no_secret",
    ),
    (
        "DiagnosticsService/SetLogLevel",
        "monitoring::the_level_of_the_log_is_set_while_the_node_runs",
    ),
    (
        "ClusterService/GetUpgrade",
        "upgrade::a_format_is_finalized_once_every_node_reads_it",
    ),
    (
        "ClusterService/FinalizeUpgrade",
        "upgrade::a_format_is_finalized_once_every_node_reads_it",
    ),
    (
        "ClusterService/GetTable",
        "sre::the_table_says_where_each_customer_lies_and_who_leads_there",
    ),
    (
        "QuarantineService/ReleaseCustomer",
        "dead_letters::a_poison_event_is_quarantined_and_survives_a_crash",
    ),
    (
        "DiagnosticsService/GetDeliveryStatus",
        "console/delivery::the_page_shows_who_delivers_on_every_node",
    ),
    (
        "BackupService/GetBackupStatus",
        "console/backups::back_up_and_release_a_restored_cluster",
    ),
    (
        "DiagnosticsService/TestConnector",
        "mail/providers::providers_send_and_report_receipts",
    ),
    (
        "grpc.health.v1.Health/Check",
        "api::health_and_reflection_answer",
    ),
    (
        "grpc.reflection.v1.ServerReflection",
        "api::health_and_reflection_answer",
    ),
];
