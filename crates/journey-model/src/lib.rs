//! The journey language: parses and validates YAML documents, and compiles them to plans with CEL
//! expressions and content templates.
//!
//! This crate never depends on customer state, performs I/O or reads a clock.
//!
//! ```text
//!   yaml ──► reader ──► document (one module per kind) ──► check ──► plan ──► catalog
//! ```
//!
//! Entry points: [`check`] validates sources. [`Catalog::build`] compiles published documents, and
//! a [`Plan`] is one compiled journey.
#![expect(
    clippy::wildcard_enum_match_arm,
    reason = "values and YAML are asked for the few kinds that fit"
)]

mod catalog;
mod check;
mod diagnostic;
mod document;
mod json_event;
pub mod limits;
mod plan;
mod reader;
pub mod yaml;

pub use catalog::canary::{Canary, CanarySettings, CanarySize};
pub use catalog::control::{Instruction, JourneyControl, StopPeriod};
pub use catalog::deletion::{TOMBSTONE_HASH, WorkspaceDeletion};
pub use catalog::kept_events::KeptEvents;
pub use catalog::operation::draft::OperationDraft;
pub use catalog::operation::{ChangeSet, Directive, Operation, Operations, read_change_set};
pub use catalog::orders::OrderRule;
pub use catalog::purpose_choice::PurposeChoice;
pub use catalog::topics::{Topic, Topics};
pub use catalog::{
    AggregateSpec, Catalog, CatalogError, ConditionInput, ConditionOwner, JourneyVersions,
    PublishedDocument, Referrer, StandingCondition, StandingConditions,
};
pub use check::{CheckReport, CheckedDocument, CheckedSchedule, Surroundings, check, check_within};
pub use diagnostic::{Diagnostic, Severity, Source};
pub use document::body_format::document_format;
pub use document::care::{
    BAD_OUTCOMES, BadOutcome, CareRules, Contagion, Detector, DetectorRule, EMOTIONS, Failure,
    IntentRule, Restraint, SENTIMENT, STRUGGLE_BEGINS_AT, STRUGGLE_EVENTS, Scorer, Signal,
    TEXT_SCORED, customer_text, is_named_after,
};
pub use document::context::{
    Context, ContextDocument, ContextValue, GlobalVariable, VariableValues,
};
pub use document::form::{FormRow, SignupForm};
pub use document::identity::{
    Agreement, Candidate, IdentityDocument, IdentityRules, Matcher, Normaliser,
};
pub use document::inbound_webhook::{InboundWebhook, MappingError, WebhookRequest, WebhookTest};
pub use document::json_schema::json_schema;
pub use document::kind::DocumentKind;
pub use document::learning::{
    DECISION_CLOSED, DECISION_OUTCOME, DecideStep, DecisionPoint, Features, InboundPoint, Learn,
    LearningRules, OUTCOME_IGNORED, PredictionRule, PurchasePolicy, shape_of,
};
pub use document::localized_text::LocalizedText;
pub use document::map;
pub use document::map::{MapDocument, RowEnd, line_size_bytes, n_line_ends};
pub use document::owners::Owners;
pub use document::policy::risks::channels_of;
pub use document::policy::{
    AttributionPolicy, BrakeSignal, BrakeTrip, Cap, CapScope, ChannelRule, Coverage,
    ExclusiveGroup, GlobalHoldout, HoldAction, InboxRule, JourneyPattern, MessageLogPolicy,
    Policies, PolicyDocument, PublishRisk, PurposeRule, QuietHours, RetentionRule, SERVICE_PURPOSE,
    SafetyBrake, SuppressionCause, TrackingPolicy, WarmUp,
};
pub use document::public_reason::{DefaultReasons, PUBLIC_REASON_SIZE_BYTES_MAX};
pub use document::purpose::{MARKETING_PURPOSE, TRACKING_PURPOSE};
pub use document::schema::{EventSchema, Schema, SchemaViolation, Schemas};
pub use document::segment::Segment;
pub use document::touchpoint_map::{
    LinkedSteps, Mood, Persona, Touchpoint, TouchpointLink, TouchpointMap, TouchpointStage,
};
pub use json_event::problem::{LineProblem, bad_id, occurred_at};
pub use json_event::{IgnoredFields, JsonEventReader, LineDefaults};
pub use plan::diff::differences;
pub use plan::graph::{GraphStep, JourneyGraph, Transition};
pub use plan::schedule::{CustomerRuns, IfPassed, RunCursor, Schedule, SchedulePublish};
pub use plan::{
    Again, Ask, Assignment, CallStep, CustomerView, Delay, EmbeddedTest, EmitStep, EntryRule,
    EntryTrigger, Eta, EventListeners, EventMatch, EventReads, ExitRule, ExitTrigger, Expectation,
    ExpectedRequest, Experiment, ExperimentArm, Given, GivenKind, Goal, HOLDOUT_WHOLE,
    JourneyPolicy, Listeners, MILESTONES, MatchKey, MessageAwait, MessageStep, Migration,
    MigrationChoice, Milestone, OnConflict, ParallelRun, ParallelStep, Place, Plan, Recipient,
    Reentry, SharedPlan, SplitArm, StartStep, Step, StepIdx, StepKind, StepTimeout, Target,
    TaskSla, TaskStep, TimerRule, ValueSource, WaitBranch, WaitSince, WaitTrigger,
};
