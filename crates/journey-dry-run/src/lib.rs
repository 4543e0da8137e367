//! Dry runs and simulations: runs documents, published or not, in virtual time on the engine's real
//! partition code, and reports what would happen.
//!
//! This crate never prints, calls a node or reads a clock. It takes sources and options, and
//! returns plain data.
//!
//! ```text
//!                            ┌─► run_tests ─► Verdict of each embedded test
//!   sources ──► compile ─────┼─► previews  ─► Preview of each message
//!   recorded events ─────────┴─► simulate  ─► SimulationReport, with a Comparison
//! ```
//!
//! Entry points: [`compile`], then [`run_tests`], [`previews`] or [`simulate`].

mod compile;
mod compose;
mod error;
mod forecast;

mod off_policy;
mod preview;
mod sent_message;

mod embedded_tests;

mod findings;
mod simulation;
mod sorted_events;

use std::sync::Arc;

use journey_types::IsOver;

pub use compile::{CompileError, Compiled, compile};
pub use compose::compose_sample;
pub use embedded_tests::{Verdict, run_tests};
pub use error::DryRunError;
pub use findings::{Entry, Findings, SkipReason};
pub use forecast::{
    BroadcastCopy, FORECAST_DAYS_MAX, Forecaster, Holds, MessageForecast, PastEvent,
    REPEAT_DAYS_MAX, Recipient, Repetition, SampleSum,
};
pub use off_policy::{Estimate, Evaluation, OffPolicy};
pub use preview::{Preview, PreviewReader, previews};
pub use sent_message::SentMessage;
pub use simulation::CalibrationReport;
pub use simulation::{
    Comparison, CompletedDurations, CountDifference, Difference, Durations, JourneyReport,
    LineCounts, Notice, Observation, RecordedEvents, Recording, SentTo, SimulatedSeries,
    SimulationOptions, SimulationReport, StepReport, follow, play, simulate,
};
pub use simulation::{OutcomeResults, SelectedCases, SignalResults, ThresholdResults};
pub use simulation::{ReplayQuestion, SimulationTotals, play_totals};

/// Returns a cancellation check that never cancels, for callers that wait without a timeout.
#[must_use]
pub fn never() -> IsOver {
    Arc::new(|| false)
}
