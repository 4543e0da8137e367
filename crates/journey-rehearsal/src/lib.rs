//! Rehearses journeys: runs documents that need not be published in virtual time, on the engine's
//! own partition, and says what would happen.
//!
//! Never prints, never asks a node, never reads a clock: texts and options come in, plain data goes
//! out.
//!
//! ```text
//!                            ┌─► run_tests ─► Verdict of each embedded test
//!   sources ──► compile ─────┼─► previews  ─► Preview of each message
//!   recorded events ─────────┴─► simulate  ─► SimulationReport, with a Comparison
//! ```
//!
//! Start at [`compile`].

mod compile;
mod error;

mod off_policy;
mod preview;
mod sent_message;

mod embedded_tests;

mod findings;
mod simulation;
mod sorted_events;

use std::sync::Arc;

pub use compile::{CompileError, Compiled, compile};
pub use embedded_tests::{Verdict, run_tests};
pub use error::RehearsalError;
pub use findings::{Entry, Findings, Obstacle};
pub use journey_partition::IsOver;
pub use off_policy::{Estimate, Evaluation, OffPolicy};
pub use preview::{Preview, PreviewReader, previews};
pub use sent_message::SentMessage;
pub use simulation::{
    Comparison, CompletedDurations, CountDifference, Difference, Durations, Happening,
    JourneyReport, LineCounts, Notice, RecordedEvents, Recording, SentTo, SimulationOptions,
    SimulationReport, StepReport, follow, play, simulate,
};

/// For who waits until it is done, however long that takes.
#[must_use]
pub fn never() -> IsOver {
    Arc::new(|| false)
}
