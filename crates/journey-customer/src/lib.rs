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
//! Each topic has one module with its facts, its part of the state and the code that applies those
//! facts: `profile`, `history`, `entry`, `instance`, `effect`, `contact`, `address`, `experiment`,
//! `incident`, `standing`, `steering`, `identity`, `care`, `learning` and `paused_turn`.

mod command;
mod fact;
mod state;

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

mod care;

mod learning;

mod paused_turn;

mod counts;
mod dedupe;
mod delivery;
mod needed_versions;
mod skip_reason;
mod timeline;
mod traces;

mod decide;

mod turn;

mod step;

mod arbiter;

mod apply;

pub mod frozen;
pub mod limits;
pub mod printer;

mod key;
mod measure;
mod packed_map;
mod part;
mod phrases;

pub use address::{
    Address, AddressBook, AddressChange, AddressFact, AddressLookup, AddressRecord, AddressRequest,
    AddressStatus, AddressSuppression, Addresses, Holder, Restrictions, SuppressionReason,
};
pub use apply::apply;
pub use arbiter::{CapUse, ExpectedValues, cap_uses};
pub use care::{
    Care, CareCounts, CareFact, CurvePoint, DwellNorms, Emotion, Episode, Evidence, IntentScore,
    Level, NextMove, Sighting, StepCare, Struggles, SurveyCounts,
};
pub use command::{Command, IngestMode, Outcome, ParkedInstances, Rejection, Reply};
pub use contact::{
    ALL_JOURNEYS, ConsentAnswer, ConsentScope, ConsentStatement, ConsentWarning, Contact,
    ContactFact, CountedMessage, Digest, DigestItems, GatheredMessage, Suppression, TrackedMessage,
};
pub use counts::{
    Count, Durations, JourneyCounts, OTHER_SKIP_REASONS, SkipCount, SkipReasonLine, SkipReasons,
    StatusCounts, StatusKey, StepCounts, TransferCount, skip_reason_order,
};
pub use decide::{DecideContext, Decision, Wave, decide, look_up_id};
pub use dedupe::{Dedupe, DedupeChunk, IdPlace, IdSegment, Lookup, RowsOfIds};
pub use delivery::{DeliverySettings, RetryBudget};
pub use effect::{
    Attempt, EffectBody, EffectFact, EffectStatus, FallbackScope, MessageBody, MessageGranted,
    MessageRef, Outbox, OutboxRow, Recipient, WorkBody, WorkEmitted, WorkKind,
};
pub use entry::{
    EndedJourney, Enrollment, EntryFact, EntrySource, JourneyMemory, Journeys, WatchedGoal,
};
pub use experiment::{ArmRef, ArmResults, CanaryPlaces, ExperimentFact, Participation};
pub use fact::{Fact, FactBody, InstanceRef};
pub use history::{Aggregate, EarlierEvents, Feed, History, HistoryFact};
pub use identity::{
    ALSO_KNOWN_AS, Assignment, AwaitedMerge, Erasure, Holdings, Identity, IdentityChange,
    IdentityFact, Join, Link, Member, Merges, MovedEffect, OWN_SOURCE, RecentEvent, RelayBody,
    RelayLane, RelayMessage, Remains, Share, Stretch, Transfer,
};
pub use incident::{
    Closing, DeadLetter, IncidentFact, IncidentRef, Incidents, Parking, QuarantinedCommand,
};
pub use instance::{
    ArmedTimer, BranchFact, Departure, EarlyMatch, Ending, HeldBack, Instance, InstanceEntered,
    InstanceFact, Instances, PositionRef, TimerKind, WaitState,
};
pub use learning::{
    ArmStanding, Choice, FATES, Habit, Learned, Learning, LearningFact, Model, ModelKey, Question,
    RankedArm, Sums, Trial, half_width,
};
pub use packed_map::PackedMap;
pub use part::{Empty, Part};
pub use paused_turn::{PausedTurn, RaisedEvent, TurnFact, Usage};
pub use profile::{Deletion, Interest, Profile, ProfileFact};
pub use skip_reason::{
    JourneyPlace, SkipReason, UnmetCondition, absent_path, words_of_cause, words_of_refusal,
};
pub use standing::{Standing, StandingFact};
pub use state::CustomerState;
pub use steering::{
    InstanceChange, InstancePause, OperationCounts, Placement, Restoration, Savepoint, Steering,
    SteeringFact,
};
pub use timeline::{
    Timeline, TimelineEntry, TimelineForm, TimelineItem, TimelineMarks, TimelineSegment,
    is_effect_withdrawal, timeline_kinds,
};
pub use traces::Traces;
pub use turn::{EMITTED_SOURCE, is_behind, needs_backfill, preview_operation};

#[cfg(test)]
mod tests;
