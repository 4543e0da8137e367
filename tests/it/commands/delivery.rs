//! The delivery commands and their RPCs.

/// Command or RPC, and the test that shows it.
pub(super) const SHOWN_BY: &[(&str, &str)] = &[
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
        "journeyctl mail bounce",
        "mail::a_mail_that_comes_back_wakes_its_journey_once",
    ),
    (
        "journeyctl worker",
        "effects::the_worker_command_prints_and_acknowledges",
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
];
