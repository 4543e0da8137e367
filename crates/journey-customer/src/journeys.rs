//! Journeys: entries, instances, steps, waits, goals, segments, experiments and operations.
//!
//! Other areas may call these functions of a turn: `apply_lifted_pauses`, `apply_operations_for`,
//! `arms_of`, `clear_conditions`, `control`, `count_affected_at`, `defers_to_release`,
//! `drop_savepoints_awaiting`, `end`, `fail`, `go_to`, `hold_instance`, `init_conditions`,
//! `init_new_customer`, `match_event`, `match_pending`, `match_recent`, `match_recent_for_ended`,
//! `matches_as`, `order_amount`, `overdue_since`, `park`, `priority_of`, `read_input`,
//! `reason_locale`, `record_reason`, `run_to_message`, `satisfies`, `schedule_first_review`,
//! `skip_earlier_operations`, `skips_as_duplicate`, `start_goal_windows`, `store_all_conditions`, `store_conditions`,
//! `store_conditions_not_due`, `store_predicted_conditions`, `wait_on`, `write_variable`.

mod arrival;
mod entry;
mod experiment;
mod goals;
mod instance;
mod operations;
mod overdue;
mod scratch;
mod segments;
pub(crate) mod step;
mod wait;

pub use self::entry::fact::EntryFact;
pub use self::entry::{
    EndedJourney, Enrollment, EntrySource, JourneyRecord, Journeys, PendingEntry, ScheduleTimer,
    WatchedGoal,
};
pub use self::experiment::fact::ExperimentFact;
pub use self::experiment::{ArmRef, ArmResults, Participation};
pub use self::instance::branch::BranchFact;
pub use self::instance::customer_view::ReachedMilestone;
pub use self::instance::fact::{InstanceEntered, InstanceFact};
pub use self::instance::{
    ArmedTimer, ArmedTimers, Departure, EarlyMatch, Ending, Instance, Instances, PauseHold,
    TimerKind, Usage, WaitState,
};
pub use self::operations::fact::{OverrideFact, Placement, Restoration};
pub use self::operations::{InstanceChange, InstancePause, OperationCounts, Overrides, Savepoint};
pub use self::segments::Conditions;
pub use self::segments::fact::ConditionFact;
pub use self::segments::failures::TriggerCondition;
pub use self::segments::pending::PendingFact;

// For the kernel and the areas above this one.
pub(crate) use self::entry::dry_run::{DryRun, EntryStatus, is_underway, run_to_message};
pub(crate) use self::entry::fact::forget_goals;
pub(crate) use self::goals::{micros_of, order_amount, order_id_of, start_goal_windows};
pub(crate) use self::instance::fact::ending_text;
pub(crate) use self::instance::retry;
pub(crate) use self::operations::controls::{may_resume, must_end, waits_for_condition};
pub(crate) use self::operations::directives::may_apply;
pub(crate) use self::scratch::JourneysScratch;
pub(crate) use self::segments::review::preview_conditions;
pub(crate) use self::step::value::{read_input, within_limit};
pub(crate) use self::step::{StepFailure, own_variables};
pub(crate) use self::wait::events::PlacedMatch;
