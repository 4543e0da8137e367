//! Every command and RPC has a test; this list is held against the programs themselves.

use std::collections::BTreeSet;

use crate::world::programs;

/// Command or RPC, and the test that shows it.
const SHOWN_BY: &[(&str, &str)] = &[
    ("journeyd start", "every test with a node"),
    (
        "journeyctl mcp",
        "mcp::an_agent_reads_and_publishes_only_approved_canaries",
    ),
    (
        "journeyctl message send",
        "transactional::a_message_is_sent_once_and_its_status_is_visible_everywhere",
    ),
    (
        "journeyctl message status",
        "transactional::a_message_is_sent_once_and_its_status_is_visible_everywhere",
    ),
    (
        "MessageService/SendMessage",
        "transactional::a_message_is_sent_once_and_its_status_is_visible_everywhere",
    ),
    (
        "MessageService/GetMessageStatus",
        "transactional::a_message_is_sent_once_and_its_status_is_visible_everywhere",
    ),
    (
        "journeyctl broadcast send",
        "broadcasts::a_broadcast_reaches_each_counted_customer_once",
    ),
    (
        "journeyctl broadcast list",
        "broadcasts::a_broadcast_reaches_each_counted_customer_once",
    ),
    (
        "journeyctl broadcast show",
        "broadcasts::a_broadcast_reaches_each_counted_customer_once",
    ),
    (
        "journeyctl broadcast cancel",
        "broadcasts::a_broadcast_reaches_each_counted_customer_once",
    ),
    (
        "journeyctl customer find",
        "customers/search::customers_are_found_by_address_identifier_name_and_condition",
    ),
    (
        "loadtest forecast",
        "load::a_forecast_is_measured_and_verified",
    ),
    (
        "journeyctl forecast",
        "forecast::a_forecast_equals_what_three_nodes_then_send",
    ),
    (
        "ForecastService/Forecast",
        "forecast::a_forecast_equals_what_three_nodes_then_send",
    ),
    (
        "AudienceService/CountAudience",
        "customers/audiences::the_count_equals_what_a_launch_sends",
    ),
    (
        "AudienceService/ListFields",
        "customers/audiences::authors_get_names_and_counts_but_no_personal_data",
    ),
    (
        "CustomerService/FindCustomers",
        "customers/search::customers_are_found_by_address_identifier_name_and_condition",
    ),
    (
        "CustomerService/SearchCustomers",
        "customers/search::customers_are_found_by_address_identifier_name_and_condition",
    ),
    (
        "journeyctl customer import-list",
        "customers/import_list::an_old_list_keeps_later_changes_and_is_safe_to_repeat",
    ),
    (
        "journeyctl message list",
        "customers/message_log::the_log_shows_what_was_sent_without_working_links",
    ),
    (
        "journeyctl message show",
        "customers/message_log::the_log_shows_what_was_sent_without_working_links",
    ),
    (
        "journeyctl message inbox",
        "tracking/inbox::a_customer_reads_and_marks_only_the_own_inbox",
    ),
    (
        "journeyctl customer map",
        "customers/journey_map::the_map_follows_each_event_and_outlasts_the_timeline",
    ),
    (
        "CustomerService/GetCustomerJourneyMap",
        "customers/journey_map::the_map_follows_each_event_and_outlasts_the_timeline",
    ),
    (
        "CustomerService/GetInbox",
        "tracking/inbox::the_inbox_needs_no_configuration_and_follows_the_policy",
    ),
    (
        "CustomerService/ListMessages",
        "customers/message_log::the_log_shows_what_was_sent_without_working_links",
    ),
    (
        "CustomerService/GetMessage",
        "customers/message_log::the_log_shows_what_was_sent_without_working_links",
    ),
    (
        "journeyctl report",
        "reports::daily_revenue_equals_the_ledger_when_every_event_is_sent_twice",
    ),
    (
        "ReportService/GetReport",
        "reports::daily_revenue_equals_the_ledger_when_every_event_is_sent_twice",
    ),
    (
        "ReportService/GetGlobalHoldoutReport",
        "global_holdout::the_report_recovers_a_true_lift_and_claims_no_other",
    ),
    (
        "ReportService/GetFunnel",
        "reports::daily_revenue_equals_the_ledger_when_every_event_is_sent_twice",
    ),
    ("journeyd demo", "demo::the_demo_runs_restarts_and_goes_on"),
    (
        "journeyd certs",
        "security/changeover::a_running_cluster_is_closed_node_by_node",
    ),
    (
        "journeyctl event export",
        "archive::an_export_has_each_event_once_and_reads_back_equal",
    ),
    (
        "journeyctl event status",
        "archive::a_new_aggregate_counts_each_event_once_over_a_kill",
    ),
    (
        "journeyctl event tail",
        "tracking/received::the_live_view_shows_each_event_with_its_sender_and_its_journeys",
    ),
    (
        "ReceivedEventService/TailEvents",
        "tracking/received::the_live_view_shows_each_event_with_its_sender_and_its_journeys",
    ),
    (
        "journeyctl event rejected list",
        "tracking/received::rejected_events_survive_a_restart_and_are_replayed_once",
    ),
    (
        "journeyctl event rejected show",
        "tracking/received::rejected_events_survive_a_restart_and_are_replayed_once",
    ),
    (
        "journeyctl event rejected replay",
        "tracking/received::rejected_events_survive_a_restart_and_are_replayed_once",
    ),
    (
        "journeyctl event rejected discard",
        "tracking/received::rejected_events_survive_a_restart_and_are_replayed_once",
    ),
    (
        "ReceivedEventService/ListRejectedEvents",
        "tracking/received::rejected_events_survive_a_restart_and_are_replayed_once",
    ),
    (
        "ReceivedEventService/GetRejectedEvent",
        "tracking/received::rejected_events_survive_a_restart_and_are_replayed_once",
    ),
    (
        "ReceivedEventService/ReplayRejectedEvents",
        "tracking/received::rejected_events_survive_a_restart_and_are_replayed_once",
    ),
    (
        "ReceivedEventService/DiscardRejectedEvents",
        "tracking/received::rejected_events_survive_a_restart_and_are_replayed_once",
    ),
    (
        "ArchiveService/ReadArchive",
        "archive::an_export_has_each_event_once_and_reads_back_equal",
    ),
    (
        "ArchiveService/AnalyzeArchive",
        "discovery/on_nodes::reports_from_the_nodes_equal_those_of_an_export",
    ),
    (
        "ArchiveService/DescribeArchive",
        "archive::a_new_aggregate_counts_each_event_once_over_a_kill",
    ),
    (
        "journeyctl customer merge",
        "identities::customers_are_merged_and_split_while_a_worker_has_a_message",
    ),
    (
        "journeyctl customer split",
        "identities::customers_are_merged_and_split_while_a_worker_has_a_message",
    ),
    (
        "IdentityService/Merge",
        "identities::customers_are_merged_and_split_while_a_worker_has_a_message",
    ),
    (
        "IdentityService/Split",
        "identities::customers_are_merged_and_split_while_a_worker_has_a_message",
    ),
    (
        "journeyctl customer erase",
        "identities/erasure::an_erased_person_is_in_no_file_of_any_node_nor_in_a_backup",
    ),
    (
        "journeyctl customer erasures",
        "identities/erasure::an_erased_person_is_in_no_file_of_any_node_nor_in_a_backup",
    ),
    (
        "journeyctl customer readmit",
        "identities/erasure::an_erased_person_is_in_no_file_of_any_node_nor_in_a_backup",
    ),
    (
        "IdentityService/Erase",
        "identities/erasure::an_erased_person_is_in_no_file_of_any_node_nor_in_a_backup",
    ),
    (
        "IdentityService/GetErasures",
        "identities/erasure::an_erased_person_is_in_no_file_of_any_node_nor_in_a_backup",
    ),
    (
        "IdentityService/Readmit",
        "identities/erasure::an_erased_person_is_in_no_file_of_any_node_nor_in_a_backup",
    ),
    (
        "IdentityService/Relay",
        "identities/erasure::an_erased_person_is_in_no_file_of_any_node_nor_in_a_backup",
    ),
    (
        "journeyctl customer link",
        "identities/privacy_page::a_person_sees_switches_pauses_corrects_exports_and_erases",
    ),
    (
        "IdentityService/CreateLink",
        "identities/privacy_page::a_person_sees_switches_pauses_corrects_exports_and_erases",
    ),
    (
        "OwnViewService/GetOwnView",
        "identities/privacy_page::a_person_sees_switches_pauses_corrects_exports_and_erases",
    ),
    (
        "journeyctl customer import",
        "identities/privacy_page::an_export_is_imported_elsewhere_once_and_only_unchanged",
    ),
    (
        "IdentityService/Export",
        "identities/privacy_page::an_export_is_imported_elsewhere_once_and_only_unchanged",
    ),
    (
        "IdentityService/Import",
        "identities/privacy_page::an_export_is_imported_elsewhere_once_and_only_unchanged",
    ),
    (
        "journeyctl customer candidates",
        "identities/candidates::slips_and_shared_addresses_make_candidates_and_merge_nobody",
    ),
    (
        "journeyctl schema gaps",
        "data_gaps::gaps_name_journey_field_and_source_and_the_proposed_schema_refuses_nothing",
    ),
    (
        "journeyctl schema infer",
        "data_gaps::gaps_name_journey_field_and_source_and_the_proposed_schema_refuses_nothing",
    ),
    (
        "journeyctl schema sources",
        "data_gaps::gaps_name_journey_field_and_source_and_the_proposed_schema_refuses_nothing",
    ),
    (
        "journeyctl customer emotion",
        "stories::the_bank_sells_nothing_until_the_password_is_reset",
    ),
    (
        "journeyctl queue list",
        "stories::the_bank_sells_nothing_until_the_password_is_reset",
    ),
    (
        "journeyctl queue show",
        "stories::the_bank_sells_nothing_until_the_password_is_reset",
    ),
    (
        "journeyctl queue done",
        "stories::the_bank_sells_nothing_until_the_password_is_reset",
    ),
    (
        "CareService/ClaimTask",
        "task_claims::one_agent_wins_a_task_and_keeps_it_through_a_failover_and_a_merge",
    ),
    (
        "CareService/ReleaseTask",
        "task_claims::one_agent_wins_a_task_and_keeps_it_through_a_failover_and_a_merge",
    ),
    (
        "journeyctl queue claim",
        "task_claims::one_agent_wins_a_task_and_keeps_it_through_a_failover_and_a_merge",
    ),
    (
        "journeyctl queue release",
        "task_claims::one_agent_wins_a_task_and_keeps_it_through_a_failover_and_a_merge",
    ),
    (
        "journeyctl queue mine",
        "task_claims::one_agent_wins_a_task_and_keeps_it_through_a_failover_and_a_merge",
    ),
    (
        "CareService/GetEmotion",
        "stories::the_bank_sells_nothing_until_the_password_is_reset",
    ),
    (
        "CareService/ListQueues",
        "stories::the_bank_sells_nothing_until_the_password_is_reset",
    ),
    (
        "CareService/CompleteTask",
        "stories::the_bank_sells_nothing_until_the_password_is_reset",
    ),
    (
        "journeyctl decision ask",
        "decisions::all_nodes_learn_together_and_forget_nothing_when_all_are_killed",
    ),
    (
        "journeyctl decision report",
        "decisions::all_nodes_learn_together_and_forget_nothing_when_all_are_killed",
    ),
    (
        "journeyctl decision evaluate",
        "decisions::all_nodes_learn_together_and_forget_nothing_when_all_are_killed",
    ),
    (
        "journeyctl contact check",
        "contacts::a_tool_shares_consent_and_caps_with_journeys",
    ),
    (
        "journeyctl contact reserve",
        "contacts::a_tool_shares_consent_and_caps_with_journeys",
    ),
    (
        "journeyctl contact confirm",
        "contacts::a_tool_shares_consent_and_caps_with_journeys",
    ),
    (
        "journeyctl contact release",
        "contacts::a_tool_shares_consent_and_caps_with_journeys",
    ),
    (
        "ContactService/CheckContact",
        "contacts::a_tool_shares_consent_and_caps_with_journeys",
    ),
    (
        "ContactService/ReserveContact",
        "contacts/failover::reservations_and_journeys_never_exceed_a_cap_through_a_failover",
    ),
    (
        "ContactService/ConfirmContact",
        "contacts/failover::reservations_and_journeys_never_exceed_a_cap_through_a_failover",
    ),
    (
        "ContactService/ReleaseContact",
        "contacts/failover::reservations_and_journeys_never_exceed_a_cap_through_a_failover",
    ),
    (
        "DecisionService/Decide",
        "decisions::all_nodes_learn_together_and_forget_nothing_when_all_are_killed",
    ),
    (
        "DecisionService/GetLearned",
        "decisions::all_nodes_learn_together_and_forget_nothing_when_all_are_killed",
    ),
    (
        "DecisionService/GetSums",
        "decisions::all_nodes_learn_together_and_forget_nothing_when_all_are_killed",
    ),
    (
        "journeyctl audit list",
        "security/audit::every_change_has_its_caller_in_a_chain_that_holds",
    ),
    (
        "journeyctl audit verify",
        "security/audit::every_change_has_its_caller_in_a_chain_that_holds",
    ),
    (
        "AuditService/ListAudit",
        "security/audit::every_change_has_its_caller_in_a_chain_that_holds",
    ),
    (
        "journeyctl journey approve",
        "security/audit::nobody_publishes_alone_where_two_have_to_look",
    ),
    (
        "JourneyService/ApproveJourneys",
        "security/audit::nobody_publishes_alone_where_two_have_to_look",
    ),
    (
        "journeyctl token create",
        "security/roles::tokens_are_made_and_revoked_at_the_command_line",
    ),
    (
        "journeyctl token list",
        "security/roles::tokens_are_made_and_revoked_at_the_command_line",
    ),
    (
        "journeyctl token revoke",
        "security/roles::tokens_are_made_and_revoked_at_the_command_line",
    ),
    (
        "journeyctl token whoami",
        "security/roles::tokens_are_made_and_revoked_at_the_command_line",
    ),
    (
        "AccessService/CreateToken",
        "security/roles::a_token_ends_when_it_is_revoked_or_its_time_is_up",
    ),
    (
        "AccessService/ListTokens",
        "security/roles::a_token_ends_when_it_is_revoked_or_its_time_is_up",
    ),
    (
        "AccessService/RevokeToken",
        "security/roles::a_token_ends_when_it_is_revoked_or_its_time_is_up",
    ),
    (
        "AccessService/GetCaller",
        "security/roles::a_token_ends_when_it_is_revoked_or_its_time_is_up",
    ),
    (
        "journeyctl write-key create",
        "tracking/keys::keys_are_created_listed_and_revoked_at_the_command_line",
    ),
    (
        "journeyctl write-key list",
        "tracking/keys::keys_are_created_listed_and_revoked_at_the_command_line",
    ),
    (
        "journeyctl write-key revoke",
        "tracking/keys::keys_are_created_listed_and_revoked_at_the_command_line",
    ),
    (
        "AccessService/CreateWriteKey",
        "tracking/keys::keys_are_created_listed_and_revoked_at_the_command_line",
    ),
    (
        "AccessService/ListWriteKeys",
        "tracking/keys::keys_are_created_listed_and_revoked_at_the_command_line",
    ),
    (
        "AccessService/RevokeWriteKey",
        "tracking/keys::keys_are_created_listed_and_revoked_at_the_command_line",
    ),
    (
        "journeyctl customer consent",
        "policies::who_agrees_hears_as_much_as_the_house_allows",
    ),
    (
        "journeyctl journey check",
        "authoring::check_reports_every_problem_with_its_place",
    ),
    (
        "journeyctl journey test",
        "authoring::embedded_tests_pass_or_say_what_differs",
    ),
    (
        "journeyctl journey schema",
        "authoring::the_samples_are_sound_and_pass_their_own_tests",
    ),
    (
        "journeyctl journey preview",
        "messages::a_preview_shows_every_variant_as_a_customer_reads_it",
    ),
    (
        "journeyctl journey publish",
        "authoring::publish_list_show_and_counts",
    ),
    (
        "journeyctl journey list",
        "authoring::publish_list_show_and_counts",
    ),
    (
        "journeyctl journey show",
        "authoring::publish_list_show_and_counts",
    ),
    (
        "journeyctl journey counts",
        "authoring::publish_list_show_and_counts",
    ),
    (
        "journeyctl journey results",
        "experiments::results_say_which_arm_is_better",
    ),
    (
        "JourneyService/GetJourneyResults",
        "experiments::results_say_which_arm_is_better",
    ),
    (
        "journeyctl journey enroll",
        "enroll::customers_enter_by_the_api_and_each_is_answered_for_itself",
    ),
    (
        "JourneyService/Enroll",
        "enroll::customers_enter_by_the_api_and_each_is_answered_for_itself",
    ),
    (
        "journeyctl journey pause",
        "controls::a_journey_is_paused_and_goes_on_where_it_was",
    ),
    (
        "journeyctl journey resume",
        "controls::a_journey_is_paused_and_goes_on_where_it_was",
    ),
    (
        "journeyctl journey stop",
        "controls::a_stop_closes_a_journey_and_ends_those_inside_only_when_told_so",
    ),
    (
        "journeyctl journey retry",
        "controls::parked_instances_are_tried_again_by_step_and_reason",
    ),
    (
        "JourneyService/GetJourneyControl",
        "controls::a_journey_is_paused_and_goes_on_where_it_was",
    ),
    (
        "JourneyService/PauseJourney",
        "controls::a_journey_is_paused_and_goes_on_where_it_was",
    ),
    (
        "JourneyService/ResumeJourney",
        "controls::a_journey_is_paused_and_goes_on_where_it_was",
    ),
    (
        "JourneyService/StopJourney",
        "controls::a_stop_closes_a_journey_and_ends_those_inside_only_when_told_so",
    ),
    (
        "JourneyService/RetryJourney",
        "controls::parked_instances_are_tried_again_by_step_and_reason",
    ),
    (
        "journeyctl ingest",
        "ingest::files_are_read_counted_and_reported",
    ),
    (
        "journeyctl customer show",
        "customers::show_timeline_and_export",
    ),
    (
        "journeyctl customer list",
        "overviews::who_is_inside_and_what_held_messages_back_is_listed",
    ),
    (
        "journeyctl journey skip-reasons",
        "overviews::who_is_inside_and_what_held_messages_back_is_listed",
    ),
    (
        "journeyctl document list",
        "overviews::documents_are_listed_and_printed_as_their_authors_wrote_them",
    ),
    (
        "journeyctl document show",
        "overviews::documents_are_listed_and_printed_as_their_authors_wrote_them",
    ),
    (
        "journeyctl console",
        "overviews::the_console_is_opened_by_an_address_of_the_node",
    ),
    (
        "journeyctl customer explain",
        "explain::a_customer_is_explained_inside_and_outside",
    ),
    (
        "journeyctl customer timeline",
        "customers::show_timeline_and_export",
    ),
    (
        "journeyctl customer export",
        "customers::show_timeline_and_export",
    ),
    (
        "journeyctl discover journey",
        "discovery/cluster::the_archive_is_mapped_compared_and_erased_from",
    ),
    (
        "journeyctl discover changes",
        "discovery/cluster::a_cluster_tells_of_a_failing_payment_by_itself",
    ),
    (
        "DiscoveryService/ListChanges",
        "discovery/cluster::a_cluster_tells_of_a_failing_payment_by_itself",
    ),
    (
        "DiscoveryService/GetEvidence",
        "discovery/cluster::a_cluster_tells_of_a_failing_payment_by_itself",
    ),
    (
        "journeyctl discover zones",
        "discovery::aggregates_are_told_and_exported",
    ),
    (
        "journeyctl discover attribution",
        "discovery::aggregates_are_told_and_exported",
    ),
    (
        "journeyctl discover topics",
        "discovery::aggregates_are_told_and_exported",
    ),
    (
        "journeyctl discover preferences",
        "discovery::aggregates_are_told_and_exported",
    ),
    (
        "journeyctl atlas",
        "atlas::every_line_says_why_and_its_command_can_be_typed",
    ),
    (
        "AtlasService/GetTouchpointMap",
        "atlas/touchpoint_maps::a_map_is_compared_with_the_journey",
    ),
    (
        "AtlasService/GetAtlas",
        "atlas::every_line_says_why_and_its_command_can_be_typed",
    ),
    (
        "loadtest decide",
        "decisions::the_load_test_asks_both_placements",
    ),
    (
        "loadtest reports",
        "load::reports_and_searches_are_measured_and_verified",
    ),
    (
        "loadtest transactional",
        "load::transactional_messages_arrive_while_a_campaign_is_queued",
    ),
    ("loadtest mail", "load::a_mail_campaign_proves_its_sums"),
    (
        "loadtest launch",
        "load::a_launch_proves_its_sums_though_the_node_is_killed",
    ),
    (
        "journeyctl journey archive",
        "operations/removal::documents_are_archived_restored_and_deleted",
    ),
    (
        "journeyctl journey restore",
        "operations/removal::documents_are_archived_restored_and_deleted",
    ),
    (
        "journeyctl journey delete",
        "operations/removal::documents_are_archived_restored_and_deleted",
    ),
    (
        "journeyctl document archive",
        "operations/removal::documents_are_archived_restored_and_deleted",
    ),
    (
        "journeyctl document restore",
        "operations/removal::documents_are_archived_restored_and_deleted",
    ),
    (
        "journeyctl document delete",
        "operations/removal::documents_are_archived_restored_and_deleted",
    ),
    (
        "DraftService/CreateDraft",
        "drafts::saves_are_atomic_idempotent_and_bounded",
    ),
    (
        "DraftService/GetDraft",
        "drafts::saves_are_atomic_idempotent_and_bounded",
    ),
    (
        "DraftService/ListDrafts",
        "drafts::saves_are_atomic_idempotent_and_bounded",
    ),
    (
        "DraftService/SaveDraft",
        "drafts::saves_are_atomic_idempotent_and_bounded",
    ),
    (
        "DraftService/UndoDraft",
        "drafts::saves_are_atomic_idempotent_and_bounded",
    ),
    (
        "DraftService/RedoDraft",
        "drafts::saves_are_atomic_idempotent_and_bounded",
    ),
    (
        "DraftService/DeleteDraft",
        "drafts::saves_are_atomic_idempotent_and_bounded",
    ),
    (
        "DocumentService/ArchiveDocuments",
        "operations/removal::documents_are_archived_restored_and_deleted",
    ),
    (
        "DocumentService/RestoreDocuments",
        "operations/removal::documents_are_archived_restored_and_deleted",
    ),
    (
        "DocumentService/DeleteDocuments",
        "operations/removal::documents_are_archived_restored_and_deleted",
    ),
    (
        "DocumentService/ListArchivedDocuments",
        "operations/removal::documents_are_archived_restored_and_deleted",
    ),
    (
        "journeyctl segment list",
        "segments::a_segment_is_counted_listed_and_heard",
    ),
    (
        "journeyctl segment show",
        "segments::a_segment_is_counted_listed_and_heard",
    ),
    (
        "journeyctl segment members",
        "segments::a_segment_is_counted_listed_and_heard",
    ),
    (
        "JourneyService/ListDocuments",
        "console_api::a_node_answers_what_a_console_asks",
    ),
    (
        "JourneyService/GetDocument",
        "console_api::a_node_answers_what_a_console_asks",
    ),
    (
        "JourneyService/ListObstacles",
        "console_api::a_node_answers_what_a_console_asks",
    ),
    (
        "JourneyService/ListSegments",
        "segments::a_segment_is_counted_listed_and_heard",
    ),
    (
        "journeyctl context list",
        "segments::a_global_variable_is_set_and_moves_whoever_waits",
    ),
    (
        "journeyctl context set",
        "segments::a_global_variable_is_set_and_moves_whoever_waits",
    ),
    (
        "journeyctl context clear",
        "segments::a_global_variable_is_set_and_moves_whoever_waits",
    ),
    (
        "JourneyService/SetContext",
        "segments::a_global_variable_is_set_and_moves_whoever_waits",
    ),
    (
        "JourneyService/ListContext",
        "segments::a_global_variable_is_set_and_moves_whoever_waits",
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
        "journeyctl mail bounce",
        "mail::a_mail_that_comes_back_wakes_its_journey_once",
    ),
    (
        "journeyctl worker",
        "effects::the_worker_command_prints_and_acknowledges",
    ),
    (
        "journeyctl config get-contexts",
        "contexts::a_cluster_is_named_once_and_used_from_then_on",
    ),
    (
        "journeyctl config current-context",
        "contexts::a_cluster_is_named_once_and_used_from_then_on",
    ),
    (
        "journeyctl config use-context",
        "contexts::a_cluster_is_named_once_and_used_from_then_on",
    ),
    (
        "journeyctl config set-context",
        "contexts::a_cluster_is_named_once_and_used_from_then_on",
    ),
    (
        "journeyctl config delete-context",
        "contexts::a_cluster_is_named_once_and_used_from_then_on",
    ),
    (
        "journeyctl completion",
        "contexts::a_shell_completes_commands_and_flags",
    ),
    (
        "journeyd completion",
        "contexts::a_shell_completes_commands_and_flags",
    ),
    (
        "journeyctl simulate",
        "simulate::a_simulation_counts_what_would_happen",
    ),
    (
        "loadtest run",
        "load::advance_proves_its_sums_against_a_baseline",
    ),
    (
        "loadtest list",
        "load::scenarios_are_listed_and_what_is_wrong_with_one_is_said",
    ),
    (
        "loadtest show",
        "load::a_run_that_cannot_prove_its_sums_fails_with_what_is_missing",
    ),
    ("loadtest floor", "load::the_baseline_alone_can_be_measured"),
    ("loadtest suite", "load::a_suite_writes_reports_and_a_table"),
    (
        "loadtest compare",
        "load::advance_proves_its_sums_against_a_baseline",
    ),
    (
        "IngestService/Ingest",
        "ingest::a_batch_is_answered_event_by_event",
    ),
    (
        "IngestService/IngestStream",
        "ingest::batches_of_a_stream_are_answered_in_order",
    ),
    (
        "JourneyService/CheckJourneys",
        "authoring::check_reports_every_problem_with_its_place",
    ),
    (
        "JourneyService/PublishJourneys",
        "authoring::publish_list_show_and_counts",
    ),
    (
        "JourneyService/AwaitRevision",
        "authoring::publish_list_show_and_counts",
    ),
    (
        "JourneyService/ListJourneys",
        "authoring::publish_list_show_and_counts",
    ),
    (
        "JourneyService/GetJourney",
        "authoring::publish_list_show_and_counts",
    ),
    (
        "JourneyService/GetJourneyCounts",
        "authoring::publish_list_show_and_counts",
    ),
    (
        "CustomerService/GetCustomer",
        "customers::show_timeline_and_export",
    ),
    (
        "CustomerService/ListCustomers",
        "customers::show_timeline_and_export",
    ),
    (
        "CustomerService/ListInstances",
        "customers::show_timeline_and_export",
    ),
    (
        "CustomerService/GetTimeline",
        "customers::show_timeline_and_export",
    ),
    (
        "CustomerService/ExplainCustomer",
        "explain::a_customer_is_explained_inside_and_outside",
    ),
    (
        "WorkerService/Work",
        "effects::an_effect_comes_back_until_it_is_settled",
    ),
    (
        "WorkerService/Settle",
        "effects::a_dispatch_is_confirmed_until_it_is_settled",
    ),
    (
        "WorkerService/Confirm",
        "effects::a_dispatch_is_confirmed_until_it_is_settled",
    ),
    (
        "journeyctl deadletter list",
        "dead_letters::a_dead_letter_is_listed_read_replayed_and_discarded",
    ),
    (
        "journeyctl deadletter read",
        "dead_letters::a_dead_letter_is_listed_read_replayed_and_discarded",
    ),
    (
        "journeyctl deadletter replay",
        "dead_letters::a_dead_letter_is_listed_read_replayed_and_discarded",
    ),
    (
        "journeyctl deadletter discard",
        "dead_letters::a_dead_letter_is_listed_read_replayed_and_discarded",
    ),
    (
        "DeadLetterService/ListDeadLetters",
        "dead_letters::a_dead_letter_is_listed_read_replayed_and_discarded",
    ),
    (
        "DeadLetterService/GetDeadLetter",
        "dead_letters::a_dead_letter_is_listed_read_replayed_and_discarded",
    ),
    (
        "DeadLetterService/ReplayDeadLetters",
        "dead_letters::a_dead_letter_is_listed_read_replayed_and_discarded",
    ),
    (
        "DeadLetterService/DiscardDeadLetters",
        "dead_letters::a_dead_letter_is_listed_read_replayed_and_discarded",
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
        "journeyctl journey launch",
        "operations::a_launch_lets_each_in_once_though_the_node_is_killed",
    ),
    (
        "journeyctl journey accelerate",
        "operations::waits_move_and_come_back_exactly",
    ),
    (
        "journeyctl journey reschedule",
        "operations::waits_move_and_come_back_exactly",
    ),
    (
        "journeyctl journey plan",
        "operations/edits::an_edit_does_what_its_plan_said_and_is_reverted_after_a_crash",
    ),
    (
        "journeyctl journey diff",
        "operations/edits::an_edit_does_what_its_plan_said_and_is_reverted_after_a_crash",
    ),
    (
        "journeyctl journey migrate",
        "operations/edits::an_edit_does_what_its_plan_said_and_is_reverted_after_a_crash",
    ),
    (
        "OperationService/PlanEdit",
        "operations/edits::an_edit_does_what_its_plan_said_and_is_reverted_after_a_crash",
    ),
    (
        "OperationService/PublishEdit",
        "operations/edits::an_edit_does_what_its_plan_said_and_is_reverted_after_a_crash",
    ),
    (
        "journeyctl journey promote",
        "operations/edits::a_canary_keeps_to_its_number_and_is_widened_or_taken_back_by_itself",
    ),
    (
        "journeyctl op apply",
        "stories::the_week_of_the_energy_supplier_ends_with_its_counts",
    ),
    (
        "journeyctl op list",
        "operations::a_launch_lets_each_in_once_though_the_node_is_killed",
    ),
    (
        "journeyctl op describe",
        "operations::waits_move_and_come_back_exactly",
    ),
    (
        "journeyctl op wait",
        "operations::a_launch_lets_each_in_once_though_the_node_is_killed",
    ),
    (
        "journeyctl op cancel",
        "operations::waits_move_and_come_back_exactly",
    ),
    (
        "journeyctl op revert",
        "operations::waits_move_and_come_back_exactly",
    ),
    (
        "OperationService/PreviewOperation",
        "operations::a_launch_lets_each_in_once_though_the_node_is_killed",
    ),
    (
        "OperationService/StartOperation",
        "operations::a_launch_lets_each_in_once_though_the_node_is_killed",
    ),
    (
        "OperationService/ListOperations",
        "operations::a_launch_lets_each_in_once_though_the_node_is_killed",
    ),
    (
        "OperationService/CancelOperation",
        "operations::waits_move_and_come_back_exactly",
    ),
    (
        "journeyctl source list",
        "sources/folder::rejected_records_are_shown_everywhere_and_kept_nowhere",
    ),
    (
        "journeyctl source show",
        "sources/folder::rejected_records_are_shown_everywhere_and_kept_nowhere",
    ),
    (
        "journeyctl source record",
        "sources/folder::rejected_records_are_shown_everywhere_and_kept_nowhere",
    ),
    (
        "journeyctl source forget",
        "sources/folder::rejected_records_are_shown_everywhere_and_kept_nowhere",
    ),
    (
        "journeyctl source resume",
        "sources/nats::a_stream_that_was_cut_or_made_anew_says_so_and_waits",
    ),
    (
        "SourceService/ListSources",
        "sources/folder::rejected_records_are_shown_everywhere_and_kept_nowhere",
    ),
    (
        "SourceService/ReadSourceRecord",
        "sources/folder::rejected_records_are_shown_everywhere_and_kept_nowhere",
    ),
    (
        "SourceService/ForgetSource",
        "sources/folder::rejected_records_are_shown_everywhere_and_kept_nowhere",
    ),
    (
        "SourceService/ResumeSource",
        "sources/nats::a_stream_that_was_cut_or_made_anew_says_so_and_waits",
    ),
    (
        "ProducerService/Produce",
        "sources/producers::positions_hold_over_a_merge_a_kill_and_a_month",
    ),
    (
        "ProducerService/Advance",
        "sources/producers::positions_hold_over_a_merge_a_kill_and_a_month",
    ),
    (
        "ProducerService/ListProducers",
        "sources/producers::positions_hold_over_a_merge_a_kill_and_a_month",
    ),
    (
        "journeyctl workspace list",
        "quotas::a_full_workspace_takes_no_new_customers_on_any_node",
    ),
    (
        "journeyctl workspace quota",
        "quotas::a_full_workspace_takes_no_new_customers_on_any_node",
    ),
    (
        "WorkspaceService/ListWorkspaces",
        "quotas::a_full_workspace_takes_no_new_customers_on_any_node",
    ),
    (
        "WorkspaceService/SetQuota",
        "quotas::a_full_workspace_takes_no_new_customers_on_any_node",
    ),
    (
        "journeyctl retention preview",
        "retention::inactive_customers_expire_and_return_with_their_opt_outs",
    ),
    (
        "WorkspaceService/PreviewRetention",
        "retention::inactive_customers_expire_and_return_with_their_opt_outs",
    ),
    (
        "journeyctl workspace delete",
        "workspace_deletion::a_deleted_workspace_leaves_nothing_behind_for_its_successor",
    ),
    (
        "WorkspaceService/DeleteWorkspace",
        "workspace_deletion::a_deleted_workspace_leaves_nothing_behind_for_its_successor",
    ),
    (
        "WorkspaceService/GetWorkspaceDeletion",
        "workspace_deletion::a_deleted_workspace_leaves_nothing_behind_for_its_successor",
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
        "journeyctl stream read",
        "stream/failover::consumers_get_the_ledger_across_a_failover",
    ),
    (
        "journeyctl stream consumer list",
        "stream/single_node::missing_records_and_a_restore_are_reported_as_gaps",
    ),
    (
        "journeyctl stream consumer create",
        "stream/single_node::records_are_retried_filtered_and_erased",
    ),
    (
        "journeyctl stream consumer reset",
        "stream/single_node::records_are_retried_filtered_and_erased",
    ),
    (
        "journeyctl stream consumer delete",
        "stream/single_node::records_are_retried_filtered_and_erased",
    ),
    (
        "StreamService/ReadStream",
        "stream/single_node::records_are_retried_filtered_and_erased",
    ),
    (
        "StreamService/CommitStreamCursor",
        "stream/single_node::records_are_retried_filtered_and_erased",
    ),
    (
        "StreamService/CreateStreamConsumer",
        "stream/single_node::records_are_retried_filtered_and_erased",
    ),
    (
        "StreamService/ResetStreamConsumer",
        "stream/single_node::records_are_retried_filtered_and_erased",
    ),
    (
        "StreamService/DeleteStreamConsumer",
        "stream/single_node::records_are_retried_filtered_and_erased",
    ),
    (
        "StreamService/ListStreamConsumers",
        "stream/single_node::records_are_retried_filtered_and_erased",
    ),
    (
        "journeyctl suppression add",
        "suppressions::addresses_are_added_looked_up_and_removed",
    ),
    (
        "journeyctl suppression list",
        "suppressions::addresses_are_added_looked_up_and_removed",
    ),
    (
        "journeyctl suppression remove",
        "suppressions::addresses_are_added_looked_up_and_removed",
    ),
    (
        "journeyctl suppression import",
        "suppressions::an_import_is_listed_in_pages_and_its_bounces_are_removed_in_bulk",
    ),
    (
        "SuppressionService/AddSuppressions",
        "suppressions::addresses_are_added_looked_up_and_removed",
    ),
    (
        "SuppressionService/ListSuppressions",
        "suppressions::an_import_is_listed_in_pages_and_its_bounces_are_removed_in_bulk",
    ),
    (
        "SuppressionService/RemoveSuppressions",
        "suppressions::an_import_is_listed_in_pages_and_its_bounces_are_removed_in_bulk",
    ),
    (
        "SuppressionService/ResolveMessageToken",
        "suppressions/tokens::a_token_resolves_until_its_customer_is_erased",
    ),
    (
        "journeyctl message test",
        "console/emails::a_test_message_counts_nowhere",
    ),
    (
        "MessageService/SendTestMessage",
        "console/emails::a_test_message_counts_nowhere",
    ),
    (
        "MessageService/GetInboxEmail",
        "console/emails::a_test_message_counts_nowhere",
    ),
    (
        "MessageService/ListInboxEmails",
        "console/emails::the_inbox_shows_emails_with_working_links_until_an_erasure",
    ),
    (
        "journeyctl connector vapid-key",
        "tracking/web_push::the_example_page_subscribes_and_its_service_worker_shows_a_message",
    ),
    (
        "journeyctl connector test",
        "mail/providers::providers_send_and_report_receipts",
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

fn help(program: &str, words: &[&str]) -> String {
    let output = programs()
        .command(program)
        .args(words)
        .arg("--help")
        .output()
        .expect("the programs are built with the tests");
    String::from_utf8_lossy(&output.stdout).into_owned()
}

/// Subcommands of a help text, under "Commands:" or a heading such as "Cluster commands:".
fn subcommands(help: &str) -> Vec<String> {
    help.split("\n\n")
        .filter_map(|section| section.split_once('\n'))
        .filter(|(heading, _)| heading.to_lowercase().ends_with("commands:"))
        .flat_map(|(_, rows)| rows.lines())
        .take_while(|line| line.starts_with("  "))
        .filter_map(|line| line.split_whitespace().next())
        .filter(|word| *word != "help")
        .map(str::to_owned)
        .collect()
}

#[test]
fn every_command_has_a_test() {
    let mut found = BTreeSet::new();
    for program in ["journeyd", "journeyctl", "loadtest"] {
        let mut open = vec![Vec::new()];
        while let Some(path) = open.pop() {
            let path: Vec<String> = path;
            let words: Vec<&str> = path.iter().map(String::as_str).collect();
            let inner = subcommands(&help(program, &words));
            if inner.is_empty() {
                assert!(!path.is_empty(), "{program} --help lists no commands");
                found.insert(format!("{program} {}", path.join(" ")));
            }
            open.extend(inner.into_iter().map(|verb| [&path[..], &[verb]].concat()));
        }
    }
    let shown: BTreeSet<String> = SHOWN_BY
        .iter()
        .map(|(command, _)| (*command).to_owned())
        .filter(|command| command.starts_with("journey") || command.starts_with("loadtest"))
        .collect();
    assert_eq!(
        found, shown,
        "the list in tests/it/commands.rs and the programs differ"
    );
}

#[test]
fn every_test_of_the_list_exists() {
    let directory = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("it");
    for (command, test) in SHOWN_BY {
        // `journeyd start` alone is shown by every test with a node.
        let Some((module, name)) = test.split_once("::") else {
            assert_eq!(*command, "journeyd start");
            continue;
        };
        let text = std::fs::read_to_string(directory.join(format!("{module}.rs"))).unwrap();
        assert!(
            text.contains(&format!("fn {name}(")),
            "{command} names {test}, which is not there"
        );
    }
}

#[test]
fn every_rpc_has_a_test() {
    let proto = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("../proto/journey/v1");
    let mut found = BTreeSet::new();
    for file in std::fs::read_dir(proto).unwrap() {
        let text = std::fs::read_to_string(file.unwrap().path()).unwrap();
        let mut service = "";
        for line in text.lines() {
            let words: Vec<&str> = line
                .split([' ', '('])
                .filter(|word| !word.is_empty())
                .collect();
            match words.as_slice() {
                ["service", name, ..] => service = name,
                ["rpc", name, ..] => {
                    found.insert(format!("{service}/{name}"));
                }
                _ => {}
            }
        }
    }
    let shown: BTreeSet<String> = SHOWN_BY
        .iter()
        .map(|(command, _)| (*command).to_owned())
        .filter(|command| command.contains("Service/"))
        .collect();
    assert_eq!(
        found, shown,
        "the list in tests/it/commands.rs and the services differ"
    );
}
