//! The analytics commands and their RPCs.

/// Command or RPC, and the test that shows it.
pub(super) const SHOWN_BY: &[(&str, &str)] = &[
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
];
