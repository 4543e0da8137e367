//! Script tests of the engine. Each has journeys in YAML, the inputs for one customer, and the
//! expected journal.
#![expect(
    clippy::wildcard_enum_match_arm,
    reason = "laws look at the few facts that concern them"
)]

mod bad_outcomes;
mod care;
mod decisions;
mod failures;
mod identities;
mod records;
mod script;
mod together;

mod branch_operations;
mod calendar_caps;
mod cap_uses;
mod channel_kinds;
mod claimed_texts;
mod consent;
mod content_edits;
mod customer_view;
mod dates;
mod dead_letters;
mod delays;
mod delivery;
mod digests;
mod duplicates;
mod edits;
mod ended_waits;
mod engagement;
mod enroll;
mod entries;
mod exclusive_groups;
mod exits_and_goals;
mod experiments;
mod fleet;
mod gate;
mod global_holdout;
mod goal_values;
mod inbox;
mod laws;
mod limits;
mod lookup_resends;
mod loops;
mod message_log;
mod needed_versions;
mod no_purpose;
mod old_events;
mod operations;
mod opt_outs;
mod parallel_runs;
mod pauses;
mod policies;
mod policy_laws;
mod purchases;
mod qualifying;
mod reservations;
mod reverts;
mod reviews;
mod scenarios;
mod schedule_timers;
mod segments;
mod shifts;
mod steps;
mod summaries;
mod text_messages;
mod text_scoring;
mod timeline_items;
mod tones;
mod trait_times;
mod transactional;
mod unsubscribe_links;
mod upgrade_backfill;
mod waits;
mod withdrawals;
mod work;
