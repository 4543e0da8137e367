//! The journey language: parses and validates YAML documents, and compiles them to plans with CEL
//! expressions and content templates.
//!
//! This crate never depends on customer state, performs I/O or reads a clock.
//!
//! ```text
//!   YAML sources ──► check (all diagnostics, with locations) ──► documents ──► Catalog of Plans
//!   Expression + Scope ──► Value
//! ```
//!
//! Entry points: [`check`] validates sources. [`Catalog::build`] compiles published documents, and
//! a [`Plan`] is one compiled journey. An [`Expression`] is evaluated against a [`Scope`].
#![expect(
    clippy::wildcard_enum_match_arm,
    reason = "values, YAML and the syntax of CEL are asked for the few kinds that fit"
)]

mod document;
mod document_kind;
mod source;

mod check;
mod diagnostic;
mod problems;
mod suggest;

mod fields;
mod known;
mod notes;
mod operation;
mod owners;
mod provider_template;
mod public_reason;
mod purpose;
mod reading;
mod request_template;
pub mod yaml;

mod brand;
mod content_document;
mod context;
mod deletion;
mod event_match;
mod journey;
mod map_document;
mod policy;
mod schedule;
mod schema;
mod segment;
mod template_document;
mod touchpoint_map;

mod identity;
mod inbound_webhook;

mod care;

mod learning;
mod step;

mod json_schema;

mod event_line;
mod line_problem;

mod canary;
mod canonical;
mod catalog;
mod control;
mod cycles;
mod plan;
mod share;

mod difference;
mod graph;

mod calendar;
mod content;
mod expression;
mod scope;
mod time_value;

pub mod limits;

pub use brand::Brand;
pub use calendar::{
    CalendarPeriod, DEFAULT_ZONE, DailyTime, WeekdaySet, Window, ZONE_TRAITS, ZoneChoice, is_zone,
    local_hour_and_weekday, resolve_zone, unknown_zone_of_traits, until_local, zone_of_traits,
};
pub use canary::{Canary, CanarySettings, CanarySize};
pub use care::{BAD_OUTCOMES, BadOutcome, Failure};
pub use care::{
    CareField, CareRules, Contagion, Detector, DetectorRule, EMOTIONS, IntentRule, Restraint,
    SENTIMENT, STRUGGLE_BEGINS_AT, STRUGGLE_EVENTS, Signal, is_named_after,
};
pub use care::{Scorer, TEXT_SCORED, customer_text};
pub use catalog::{
    AggregateSpec, Catalog, CatalogError, ConditionInput, ConditionOwner, JourneyVersions,
    PublishedDocument, Referrer, StandingCondition, StandingConditions,
};
pub use check::{CheckReport, CheckedDocument, CheckedSchedule, Surroundings, check, check_within};
pub use content::ToneChoice;
pub use content::{CallRequest, MissingRecipient, RequestShape, fill_recipient, has_request};
pub use content::{
    Composition, Content, ContentProblem, ContentSite, DIGEST_BODY_HTML, FOOTER_LANGUAGE,
    LocaleChoice, LocaleFit, MessageLinks, Partials, Rendered, TemplateLibrary, Variant,
    canonical_locale, has_link_placeholders, readable, rewrite_anchors,
};
pub use context::{Context, ContextDocument, ContextFact, ContextValue, Sayings};
pub use control::{Instruction, JourneyControl, StopPeriod};
pub use deletion::{TOMBSTONE_HASH, WorkspaceDeletion};
pub use diagnostic::{Diagnostic, Severity};
pub use difference::differences;
pub use document_kind::DocumentKind;
pub use event_line::{IgnoredFields, JsonEventReader, LineDefaults};
pub use expression::{
    AggregateNeed, Dependencies, Entrances, EvaluationError, Expression, ExpressionProblem,
    Position, Site,
};
pub use graph::{GraphStep, JourneyGraph, Transition};
pub use identity::{Agreement, Candidate, IdentityDocument, IdentityRules, Matcher, Normaliser};
pub use inbound_webhook::{InboundWebhook, MappingError, WebhookRequest, WebhookTest};
pub use journey_types::{DirectiveText, Verb};
pub use json_schema::json_schema;
pub use learning::PurchasePolicy;
pub use learning::{
    DECISION_CLOSED, DECISION_OUTCOME, DecideStep, DecisionPoint, Features, InboundPoint, Learn,
    LearnedField, LearningRules, OUTCOME_IGNORED, PredictionRule, shape_of,
};
pub use line_problem::LineProblem;
pub use map_document::{
    CustomerListReader, MapDocument, MapReader, RowEnd, RowPlace, line_size_bytes, n_line_ends,
};
pub use map_document::{ImportColumn, ImportOptions, ImportPlan, ImportTable};
pub use map_document::{ImportDoubt, ImportKind, ImportMapping, ImportRole, ImportScope};
pub use operation::draft::OperationDraft;
pub use operation::{ChangeSet, Directive, Operation, Operations, read_change_set};
pub use owners::Owners;
pub use plan::ExpectedRequest;
pub use plan::{
    Again, Ask, Assignment, CallStep, Delay, EmbeddedTest, EmitStep, EntryRule, EntryTrigger,
    EventListeners, EventMatch, EventReads, ExitRule, ExitTrigger, Expectation, Experiment,
    ExperimentArm, Given, GivenKind, Goal, HOLDOUT_WHOLE, JourneyPolicy, Listeners, MatchKey,
    MessageAwait, MessageStep, Migration, MigrationChoice, OnConflict, ParallelStep, Place, Plan,
    Recipient, Reentry, SharedPlan, SplitArm, StartStep, Step, StepIdx, StepKind, StepTimeout,
    Target, TaskSla, TaskStep, TimerRule, ValueSource, WaitBranch, WaitSince, WaitTrigger,
};
pub use plan::{CustomerView, Eta, MILESTONES, Milestone};
pub use policy::GlobalHoldout;
pub use policy::MessageLogPolicy;
pub use policy::{
    BrakeSignal, BrakeTrip, Cap, CapScope, ChannelRule, Coverage, ExclusiveGroup, HoldAction,
    InboxRule, JourneyPattern, Policies, PolicyDocument, PurposeRule, QuietHours, RetentionRule,
    SERVICE_PURPOSE, SafetyBrake, SuppressionCause, TrackingPolicy,
};
pub use public_reason::{
    DefaultReasons, PUBLIC_REASON, PUBLIC_REASON_SIZE_BYTES_MAX, PublicReason,
};
pub use schedule::{CustomerRuns, RunCursor, Schedule, ScheduleChange, SchedulePublish};
pub use schema::{EventSchema, PropertyType, Schema, SchemaRefusal, Schemas};
pub use scope::{
    CustomerScope, Derived, DerivedReader, HistoryReader, InstanceScope, JourneysReader, NoHistory,
    Scope,
};
pub use segment::Segment;
pub use source::Source;
pub use time_value::{TimeValue, read_time};
pub use touchpoint_map::{
    LinkedSteps, Mood, Persona, Touchpoint, TouchpointLink, TouchpointMap, TouchpointStage,
};
