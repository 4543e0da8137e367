//! The core by scripts: a harness with a fake replica and a fake journal, and one file of claims
//! per concern.
#![expect(
    clippy::wildcard_enum_match_arm,
    reason = "the scripted deciding looks at few kinds of commands"
)]

mod answers;
mod chaos;
mod cold_timers;
mod controls;
mod dead_letters;
mod effects;
mod fairness;
mod fake_replica;
mod groups;
mod harness;
mod lanes;
mod leadership;
mod mailboxes;
mod moves;
mod orders;
mod paces;
mod pipelining;
mod producers;
mod schedules;
mod sessions;
mod stored_format;
mod storm;
mod storm_over_rows;
mod supervision;
mod time;
mod waves;
