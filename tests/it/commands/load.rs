//! The commands of `loadtest`.

/// Command or RPC, and the test that shows it.
pub(super) const SHOWN_BY: &[(&str, &str)] = &[
    (
        "loadtest forecast",
        "load::a_forecast_is_measured_and_verified",
    ),
    (
        "loadtest decide",
        "decisions::the_load_test_asks_both_placements",
    ),
    (
        "loadtest erasure",
        "load::erasures_are_measured_without_and_with_a_backup",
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
];
