//! The customer and event commands, and their RPCs.

/// Command or RPC, and the test that shows it.
pub(super) const SHOWN_BY: &[(&str, &str)] = &[
    (
        "journeyctl customer find",
        "customers/search::customers_are_found_by_address_identifier_name_and_condition",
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
        "CareService/ClaimTask",
        "task_claims::one_agent_wins_a_task_and_keeps_it_through_a_failover_and_a_merge",
    ),
    (
        "CareService/ReleaseTask",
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
        "journeyctl customer consent",
        "policies::who_agrees_hears_as_much_as_the_house_allows",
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
        "IngestService/Ingest",
        "ingest::a_batch_is_answered_event_by_event",
    ),
    (
        "IngestService/IngestStream",
        "ingest::batches_of_a_stream_are_answered_in_order",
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
        "journeyctl retention preview",
        "retention::inactive_customers_expire_and_return_with_their_opt_outs",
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
];
