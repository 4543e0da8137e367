//! The journey commands and their RPCs.

/// Command or RPC, and the test that shows it.
pub(super) const SHOWN_BY: &[(&str, &str)] = &[
    (
        "journeyctl mcp",
        "mcp::an_agent_reads_and_publishes_only_approved_canaries",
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
        "journeyctl journey approve",
        "security/audit::nobody_publishes_alone_where_two_have_to_look",
    ),
    (
        "JourneyService/ApproveJourneys",
        "security/audit::nobody_publishes_alone_where_two_have_to_look",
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
        "journeyctl simulate",
        "simulate::a_simulation_counts_what_would_happen",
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
];
