//! Signals and models: emotion, struggle, bad outcomes, learning and predictions.
//!
//! Other areas may call these functions of a turn: `add_habit`, `apply_score`, `choose`,
//! `clear_evidence`, `count_purchases`, `decay_flips_at`, `forecast`, `global_holdout`, `habits`,
//! `has_lost_model_for`, `is_globally_held_out`, `is_held_out`, `keeps_habits`, `log_choice`,
//! `recheck_predictions_at`, `record_ending`, `record_harm`, `record_unscored`,
//! `reevaluate_struggles`, `reward_goal`, `sync_first_prediction`, `unlearn`, `uses_care`.

mod bad_outcomes;
mod experience;
mod global_holdout;
mod learning;
mod scratch;

pub use self::bad_outcomes::case::OutcomeCase;
pub use self::bad_outcomes::report::{Accuracy, OutcomeReport, SignalReport};
pub use self::experience::dwell::DwellTimes;
pub use self::experience::fact::CareFact;
pub use self::experience::{
    Care, CareCounts, CurvePoint, DetectorHit, Emotion, Episode, Evidence, IntentScore, LastError,
    Level, NextMove, StepCare, Struggles, SurveyCounts, UnscoredReason,
};
pub use self::global_holdout::{
    GLOBAL_HOLDOUT_COUNTS, GroupSums, HoldoutGroup, HoldoutMembership, HoldoutPeriod, HoldoutSums,
};
pub use self::learning::fact::LearningFact;
pub use self::learning::{
    ArmStats, CalibrationRow, Choice, CustomerPrediction, Habit, Learned, Learning, Model,
    ModelKey, NoPrediction, OUTCOMES, Purchases, Question, RankedArm, Sums, Trial, half_width,
};

// For the kernel and the areas above this one.
pub(crate) use self::experience::first_instant;
pub(crate) use self::experience::text_scoring::Origin;
pub(crate) use self::global_holdout::queries;
pub(crate) use self::global_holdout::queries::is_held_out;
pub(crate) use self::learning::ChoiceInputs;
#[cfg(test)]
pub(crate) use self::learning::rank;
pub(crate) use self::learning::responses::{CLICK_WEIGHT, OPEN_WEIGHT};
pub(crate) use self::scratch::InsightScratch;
