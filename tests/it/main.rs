//! End-to-end tests: everything a user can do, against real processes.
//!
//! `commands.rs` maps every command and RPC to the test that shows it and fails when one is
//! missing.

#![expect(
    clippy::unwrap_used,
    clippy::too_many_lines,
    reason = "a test fails where it stands, and a table of cases is long"
)]

mod api;
mod archive;
mod at_rest;
mod atlas;
mod authoring;
mod backup;
mod backup_bucket;
mod bad_input;
mod bpic;
mod care;
mod cdnow;
mod chaos;
mod clients;
mod clock;
mod cluster;
mod cluster_world;
mod commands;
mod console;
mod console_api;
mod contexts;
mod controls;
mod customers;
mod damage;
mod data_gaps;
mod dead_letters;
mod decisions;
mod demo;
mod dev;
mod discovery;
mod dispatches;
mod divergence;
mod documents;
mod effects;
mod enroll;
mod exact_numbers;
mod experiments;
mod explain;
mod failover;
mod files;
mod folders;
mod generated_docs;
mod health;
mod identities;
mod inbound_webhooks;
mod ingest;
mod jobs;
mod join;
mod json_api;
mod kill;
mod leadership_drain;
mod load;
mod log;
mod mail;
mod majority_loss;
mod messages;
mod monitoring;
mod older_copy;
mod operations;
mod outage;
mod overload;
mod overviews;
mod personal_data;
mod policies;
mod proxy;
mod publishes;
mod qualifying;
mod quotas;
mod refusals;
mod repair;
mod restart;
mod restore;
mod retention;
mod rolling;
mod routing;
mod safe_defaults;
mod scenarios;
mod security;
mod segments;
mod simulate;
mod sources;
mod sre;
mod stalls;
mod statuses;
mod stop;
mod stories;
mod suppressions;
mod surface;
mod traces;
mod tracking;
mod unreadable;
mod upgrade;
mod webhooks;
mod workers;
mod workspace_deletion;
mod world;
