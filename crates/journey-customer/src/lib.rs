//! The domain core: processes one command for one customer, across all of the customer's journeys,
//! in one turn.
//!
//! This crate never reads a clock, uses a random number generator, performs I/O or accesses another
//! customer.
//!
//! ```text
//!   state + command + context ──► decide ──► facts + reply   (can reject)
//!   state + fact              ──► apply  ──► state           (cannot fail)
//! ```
//!
//! Entry points: [`decide()`] and [`apply()`]. `turn/` runs a turn, `step/` implements each kind of
//! step, and `arbiter/` applies the rules that span journeys.
//!
//! Each topic has one module: `profile`, `history`, `entry`, `instance`, `effect`, `contact`,
//! `address`, `experiment`, `incident`, `standing`, `steering`, `identity`, `care`, `learning` and
//! `paused_turn`. The module defines the topic's part of the state and does not import
//! [`CustomerState`]. Its submodules hold the topic's facts (`fact.rs`) and the code that reads or
//! changes the whole state.

mod command;
mod conversion;
mod decision;
mod expected_value;
mod fact;
mod grant_text;
mod instance_ref;
mod intent;
mod preview;
mod rejection;
mod state;
mod state_source;

mod profile;

mod history;

mod entry;

mod instance;

mod effect;

mod contact;

mod address;

mod experiment;

mod incident;

mod standing;

mod steering;

mod identity;

mod bad_outcomes;
mod care;

mod learning;

mod paused_turn;

mod counts;
mod dedupe;
mod delivery;
mod needed_versions;
mod series;
mod skip_reason;
mod timeline;
mod traces;
mod transactional;

mod decide;

mod turn;

mod step;

mod arbiter;

mod apply;

pub mod browser;
pub mod engagement;
pub mod frozen;
pub mod inbox;
pub mod limits;
pub mod printer;

mod key;
mod measure;
mod milestones;
mod packed_map;
mod part;
mod phrases;

pub use address::fact::AddressFact;
pub use address::{
    Address, AddressBook, AddressChange, AddressLookup, AddressRecord, AddressRequest,
    AddressStatus, AddressSuppression, Addresses, Holder, Restrictions, SuppressionReason,
};
pub use apply::apply;
pub use arbiter::{CapUse, Reach, cap_uses};
pub use arbiter::{impersonal_reason, message_address};
pub use bad_outcomes::case::OutcomeCase;
pub use bad_outcomes::report::{Accuracy, OutcomeReport, SignalReport};
pub use care::LastError;
pub use care::UnscoredReason;
pub use care::dwell::DwellNorms;
pub use care::fact::CareFact;
pub use care::{
    Care, CareCounts, CurvePoint, Emotion, Episode, Evidence, IntentScore, Level, NextMove,
    Sighting, StepCare, Struggles, SurveyCounts,
};
pub use command::{Command, ParkedInstances, Reply, TaskAssignment};
pub use contact::DeviceEntry;
pub use contact::SendRecord;
pub use contact::call::{
    ContactAction, ContactCall, ContactReply, Denial, DenialReason, PlannedContact,
};
pub use contact::device_event::DeviceReader;
pub use contact::fact::ContactFact;
pub use contact::reservation::{
    EXTERNAL_SENDER_PREFIX, Reservation, ReservationId, ReservationStatus,
};
pub use contact::{
    ALL_JOURNEYS, ConsentAnswer, ConsentScope, ConsentStatement, ConsentWarning, Contact,
    CountedMessage, Digest, LogEntry, Suppression, TrackedMessage,
};
pub use conversion::Conversion;
pub use counts::{
    Cohorts, Count, Durations, Feedback, JourneyCounts, OTHER_SKIP_REASONS, SkipCount,
    SkipReasonLine, SkipReasons, StatusCounts, StatusKey, StepCounts, TransferCount,
    skip_reason_order,
};
pub use decide::{decide, look_up_id};
pub use decision::{DecideContext, Decision, Wave};
pub use dedupe::{Dedupe, DedupeChunk, IdPlace, IdSegment, Lookup, RowsOfIds};
pub use delivery::{DeliverySettings, RetryBudget};
pub use effect::DigestItems;
pub use effect::GatheredMessage;
pub use effect::Outcome;
pub use effect::fact::{EffectFact, MessageGranted, WorkEmitted};
pub use effect::{
    Assignee, Attempt, EffectBody, EffectStatus, FallbackScope, MessageBody, MessageRef, Outbox,
    OutboxRow, Recipient, WorkBody, WorkKind,
};
pub use entry::fact::EntryFact;
pub use entry::{
    EndedJourney, Enrollment, EntrySource, JourneyMemory, Journeys, ScheduleTimer, WatchedGoal,
};
pub use expected_value::ExpectedValues;
pub use experiment::canary_places::CanaryPlaces;
pub use experiment::fact::ExperimentFact;
pub use experiment::global_holdout::{
    GLOBAL_HOLDOUT_COUNTS, GroupSums, HoldoutGroup, HoldoutMembership, HoldoutPeriod, HoldoutSums,
};
pub use experiment::{ArmRef, ArmResults, Participation};
pub use fact::{Fact, FactBody};
pub use history::IngestMode;
pub use history::fact::HistoryFact;
pub use history::{Aggregate, EarlierEvents, Feed, History};
pub use identity::expiry::{Expiry, UnfinishedWork};
pub use identity::fact::{IdentityChange, IdentityFact};
pub use identity::remains::Remains;
pub use identity::{
    Assignment, AwaitedMerge, Erasure, Holdings, Identity, Join, Link, Member, Merges, MovedEffect,
    OWN_SOURCE, RecentEvent, RelayBody, RelayLane, RelayMessage, Share, Stretch, Transfer,
};
pub use incident::fact::IncidentFact;
pub use incident::{Closing, DeadLetter, IncidentRef, Incidents, Parking, QuarantinedCommand};
pub use instance::Usage;
pub use instance::branch::BranchFact;
pub use instance::fact::{InstanceEntered, InstanceFact};
pub use instance::{
    ArmedTimer, ArmedTimers, Departure, EarlyMatch, Ending, HeldBack, Instance, Instances,
    PositionRef, TimerKind, WaitState,
};
pub use instance_ref::InstanceRef;
pub use journey_model::RunCursor;
pub use learning::fact::LearningFact;
pub use learning::{
    ArmStanding, Choice, FATES, Habit, Learned, Learning, Model, ModelKey, Question, RankedArm,
    Sums, Trial, half_width,
};
pub use learning::{CalibrationRow, CustomerPrediction, NoPrediction, Purchases};
pub use milestones::ReachedMilestone;
pub use packed_map::PackedMap;
pub use part::{Empty, Part};
pub use paused_turn::fact::TurnFact;
pub use paused_turn::{PausedTurn, RaisedEvent};
pub use preview::preview_operation;
pub use profile::fact::ProfileFact;
pub use profile::{ALSO_KNOWN_AS, DEFAULT_TRAIT_SET_AT};
pub use profile::{Deletion, Interest, Profile};
pub use rejection::{Rejection, SendRefusal};
pub use series::{Series, SeriesDay, SeriesUpdate};
pub use skip_reason::{
    JourneyPlace, SkipReason, UnmetCondition, absent_path, words_of_cause, words_of_refusal,
};
pub use standing::Standing;
pub use standing::fact::StandingFact;
pub use standing::pending::{PendingEntry, PendingFact};
pub use state::CustomerState;
pub use state_source::StateSource;
pub use steering::fact::{Placement, Restoration, SteeringFact};
pub use steering::{InstanceChange, InstancePause, OperationCounts, Savepoint, Steering};
pub use timeline::items::{TimelineItem, is_effect_withdrawal, timeline_kinds};
pub use timeline::{Timeline, TimelineEntry, TimelineForm, TimelineMarks, TimelineSegment};
pub use traces::Traces;
pub use transactional::SendRequest;
pub use turn::EMITTED_SOURCE;
pub use turn::TriggerCondition;
pub use turn::control::{is_behind, needs_backfill};

#[cfg(test)]
mod tests;
