//! End-to-end tests: everything a user can do, against real processes.
//!
//! A test that only runs commands and checks their output is a file in `tests/transcripts`.
//! `coverage` fails when no test uses a command or an RPC.

#![expect(clippy::too_many_lines, reason = "a table of cases is long")]
#![cfg_attr(
    not(long_tests),
    expect(dead_code, reason = "some helpers serve only the long tests")
)]

// The main paths, which always run.
mod api;
mod broadcasts;
mod cluster_world;
mod console_api;
mod dispatches;
mod documents;
mod engagement;
mod generated_docs;
mod ingest;
mod kill;
mod safe_defaults;
mod surface;
mod transcripts;
mod virtual_shop;
mod webhooks;
mod workers;
mod world;

// `build.rs` sets `long_tests` if RUN_LONG_TESTS=1.
#[cfg(long_tests)]
mod archive;
#[cfg(long_tests)]
mod at_rest;
#[cfg(long_tests)]
mod atlas;
#[cfg(long_tests)]
mod authoring;
#[cfg(long_tests)]
mod backup;
#[cfg(long_tests)]
mod backup_bucket;
#[cfg(long_tests)]
mod bad_input;
#[cfg(long_tests)]
mod bpic;
#[cfg(long_tests)]
mod broadcast_edits;
#[cfg(long_tests)]
mod care;
#[cfg(long_tests)]
mod cdnow;
#[cfg(long_tests)]
mod chaos;
#[cfg(long_tests)]
mod clients;
#[cfg(long_tests)]
mod clock;
#[cfg(long_tests)]
mod cluster;
#[cfg(long_tests)]
mod conformance;
#[cfg(long_tests)]
mod console;
#[cfg(long_tests)]
mod contacts;
#[cfg(long_tests)]
mod controls;
#[cfg(long_tests)]
mod coverage;
#[cfg(long_tests)]
mod customers;
#[cfg(long_tests)]
mod damage;
#[cfg(long_tests)]
mod dead_letters;
#[cfg(long_tests)]
mod decisions;
#[cfg(long_tests)]
mod demo;
mod denials;
#[cfg(long_tests)]
mod dev;
#[cfg(long_tests)]
mod discovery;
#[cfg(long_tests)]
mod divergence;
#[cfg(long_tests)]
mod drafts;
#[cfg(long_tests)]
mod effects;
#[cfg(long_tests)]
mod enroll;
#[cfg(long_tests)]
mod exact_numbers;
#[cfg(long_tests)]
mod experiments;
#[cfg(long_tests)]
mod failover;
#[cfg(long_tests)]
mod files;
#[cfg(long_tests)]
mod folders;
#[cfg(long_tests)]
mod forecast;
#[cfg(long_tests)]
mod global_holdout;
#[cfg(long_tests)]
mod health;
#[cfg(long_tests)]
mod http_requests;
#[cfg(long_tests)]
mod identities;
#[cfg(long_tests)]
mod idle;
#[cfg(long_tests)]
mod images;
#[cfg(long_tests)]
mod inbound_webhooks;
#[cfg(long_tests)]
mod jobs;
#[cfg(long_tests)]
mod join;
#[cfg(long_tests)]
mod json_api;
#[cfg(long_tests)]
mod leadership_drain;
#[cfg(long_tests)]
mod load;
#[cfg(long_tests)]
mod log;
#[cfg(long_tests)]
mod long_histories;
#[cfg(long_tests)]
mod mail;
#[cfg(long_tests)]
mod majority_loss;
#[cfg(long_tests)]
mod mcp;
#[cfg(long_tests)]
mod metadata_voters;
#[cfg(long_tests)]
mod monitoring;
#[cfg(long_tests)]
mod older_copy;
#[cfg(long_tests)]
mod operations;
#[cfg(long_tests)]
mod outage;
#[cfg(long_tests)]
mod overload;
#[cfg(long_tests)]
mod parallel_run;
#[cfg(long_tests)]
mod partial_results;
#[cfg(long_tests)]
mod peer_calls;
#[cfg(long_tests)]
mod personal_data;
#[cfg(long_tests)]
mod policies;
#[cfg(long_tests)]
mod predictions;
#[cfg(long_tests)]
mod production;
#[cfg(long_tests)]
mod proxy;
#[cfg(long_tests)]
mod publishes;
#[cfg(long_tests)]
mod qualifying;
#[cfg(long_tests)]
mod quotas;
#[cfg(long_tests)]
mod readiness;
#[cfg(long_tests)]
mod recovery;
mod refusals;
#[cfg(long_tests)]
mod repair;
#[cfg(long_tests)]
mod reports;
#[cfg(long_tests)]
mod resize;
#[cfg(long_tests)]
mod resize_counts;
#[cfg(long_tests)]
mod resize_features;
#[cfg(long_tests)]
mod resize_recovery;
#[cfg(long_tests)]
mod resize_state;
#[cfg(long_tests)]
mod resize_under_load;
#[cfg(long_tests)]
mod restart;
#[cfg(long_tests)]
mod restore;
#[cfg(long_tests)]
mod restore_future_dates;
#[cfg(long_tests)]
mod restore_pending_work;
#[cfg(long_tests)]
mod retention;
#[cfg(long_tests)]
mod reused_address;
#[cfg(long_tests)]
mod rolling;
#[cfg(long_tests)]
mod routing;
#[cfg(long_tests)]
mod safety_brake;
#[cfg(long_tests)]
mod scenarios;
#[cfg(long_tests)]
mod schedules;
#[cfg(long_tests)]
mod security;
#[cfg(long_tests)]
mod segments;
#[cfg(long_tests)]
mod simulate;
#[cfg(long_tests)]
mod sources;
#[cfg(long_tests)]
mod sre;
#[cfg(long_tests)]
mod stalls;
#[cfg(long_tests)]
mod statuses;
#[cfg(long_tests)]
mod stop;
#[cfg(long_tests)]
mod stored_connectors;
#[cfg(long_tests)]
mod stories;
#[cfg(long_tests)]
mod stream;
#[cfg(long_tests)]
mod struggles;
#[cfg(long_tests)]
mod suppressions;
#[cfg(long_tests)]
mod task_claims;
#[cfg(long_tests)]
mod text_scoring;
#[cfg(long_tests)]
mod traces;
#[cfg(long_tests)]
mod tracking;
#[cfg(long_tests)]
mod transactional;
#[cfg(long_tests)]
mod unreadable;
#[cfg(long_tests)]
mod upgrade;
#[cfg(long_tests)]
mod worker_credit;
#[cfg(long_tests)]
mod workspace_deletion;

#[test]
fn all_modules_run_with_the_long_tests() {
    assert_eq!(tests::long_tests_wanted(), cfg!(long_tests));
}
