//! Recorded events through journeys in virtual time.
//!
//! Events go in by (`occurred_at`, line); time follows `occurred_at`; after the last event it runs
//! on until no timer is left, the end that is asked for, or 400 days.

mod bad_outcomes;
mod comparison;
mod observed;
mod question;
mod recorded_events;
mod replay;
mod report;
mod series;
mod totals;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use journey_event_files::{BadLine, InputFile, LineFormat, Remark};
use journey_model::StepKind;
use journey_partition::{FactObserver, IsOver, PartitionError};
use journey_types::{StepId, Timestamp, Value};

use crate::compile::Compiled;
use crate::error::DryRunError;

use comparison::Differences;
use replay::Replay;

pub use bad_outcomes::{OutcomeResults, SelectedCases, SignalResults, ThresholdResults};
pub use comparison::{Comparison, CountDifference, Difference, Observation};
pub use observed::SentTo;
pub use question::ReplayQuestion;
pub use recorded_events::RecordedEvents;
pub use report::CalibrationReport;
pub use report::{
    CompletedDurations, Durations, JourneyReport, LineCounts, SimulationReport, StepReport,
};
pub use series::SimulatedSeries;
pub use totals::SimulationTotals;

/// What happened, as it was recorded.
#[derive(Debug)]
pub struct Recording<'f> {
    /// Of events that occurred at the same instant, those of earlier files come first.
    pub files: &'f [InputFile],
    /// How their lines are read.
    pub format: &'f LineFormat,
}

/// How it is simulated.
#[derive(Clone)]
pub struct SimulationOptions {
    /// When virtual time ends; what is due at this very instant still happens.
    pub until: Option<Timestamp>,
    /// What calls and tasks are answered, by step; the others with null.
    pub answers: BTreeMap<StepId, Value>,
    /// How many events are taken at most; `None`: all.
    pub events_max: Option<u64>,
    /// Asked while events are read and while journeys run. Once true it stays so.
    pub is_over: IsOver,
}

impl fmt::Debug for SimulationOptions {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut options = formatter.debug_struct("SimulationOptions");
        options.field("until", &self.until);
        options.field("answers", &self.answers);
        options.field("events_max", &self.events_max);
        options.finish_non_exhaustive()
    }
}

/// What there is to tell of the events while they are read and played.
#[derive(Debug, Clone)]
pub enum Notice {
    /// A line that is no event. There may be many.
    BadLine(BadLine),
    /// The file, the line and the reason of a rejected event. There may be many.
    Rejected(String),
    /// How a file was read.
    File(Remark),
}

/// Plays what was recorded to journeys that start with nobody inside.
///
/// # Errors
/// When a file cannot be read or holds too much, an answer is for a step that asks nothing, it is
/// over before the end, or the partition fails.
pub fn simulate(
    compiled: &Compiled,
    recording: &Recording<'_>,
    options: &SimulationOptions,
    notice: &mut dyn FnMut(Notice),
) -> Result<SimulationReport, DryRunError> {
    let events = RecordedEvents::read(recording, options, notice)?;
    play(compiled, None, events, options, notice)
}

/// The same of events that were read. A baseline is played them too, and the report says how the
/// two differ.
///
/// # Errors
/// As [`simulate`].
pub fn play(
    compiled: &Compiled,
    baseline: Option<&Compiled>,
    recorded: RecordedEvents,
    options: &SimulationOptions,
    notice: &mut dyn FnMut(Notice),
) -> Result<SimulationReport, DryRunError> {
    let totals = play_totals(compiled, baseline, recorded, options, notice)?;
    Ok(totals.report(compiled, baseline))
}

/// Like [`play`], but returns totals that can be added to those of other customers.
///
/// # Errors
/// As [`simulate`].
pub fn play_totals(
    compiled: &Compiled,
    baseline: Option<&Compiled>,
    recorded: RecordedEvents,
    options: &SimulationOptions,
    notice: &mut dyn FnMut(Notice),
) -> Result<SimulationTotals, DryRunError> {
    check_answers(options, baseline.into_iter().chain([compiled]))?;
    let RecordedEvents {
        sorter,
        lines,
        names,
        last,
    } = recorded;
    let mut events = sorter.finish().map_err(DryRunError::Spill)?.peekable();
    let start = match events.peek() {
        Some(Ok(placed)) => placed.event.occurred_at,
        // A run that cannot be read back is told below.
        Some(Err(_)) | None => Timestamp::EPOCH,
    };
    let begin = |compiled: &Compiled| Replay::begin(&compiled.catalog, start, options, lines);
    let (mut draft, mut baseline) = (begin(compiled)?, baseline.map(begin).transpose()?);
    let mut differences = Differences::default();
    let (mut n_played, mut now) = (0, None);
    let run = || {
        for placed in events {
            let placed = placed.map_err(DryRunError::Spill)?;
            if let Some(baseline) = &mut baseline {
                // Within one instant it makes no difference which event led to something.
                let at = placed.event.occurred_at;
                if now.replace(at) != Some(at) {
                    differences.note(baseline.observations(), draft.observations());
                }
                // What only the baseline refuses shows in the counts.
                baseline.play(placed.event.clone(), placed.mode)?;
            }
            if let Some(reason) = draft.play(placed.event, placed.mode)? {
                let (file, line) = (&names[placed.file_idx], placed.line);
                notice(Notice::Rejected(match last {
                    // A position within a part means nothing to the reader.
                    Some(_) => format!("{file}: {reason}"),
                    None => format!("{file}:{line}: {reason}"),
                }));
            }
            n_played += 1;
        }
        let (draft, of_draft) = draft.finish(last)?;
        let baseline = baseline.map(|mut it| it.finish(last)).transpose()?;
        let baseline = baseline.map(|(totals, of_baseline)| {
            differences.note(of_baseline, of_draft);
            totals
        });
        Ok(SimulationTotals {
            draft,
            baseline,
            differences,
            rejections: Vec::new(),
        })
    };
    run().map_err(|error| stopped(error, n_played, lines.read - lines.rejected))
}

/// Plays events, shows every fact to an observer, and says what became of the events.
///
/// # Errors
/// As [`simulate`].
pub fn follow(
    compiled: &Compiled,
    recorded: RecordedEvents,
    options: &SimulationOptions,
    observer: FactObserver,
) -> Result<LineCounts, DryRunError> {
    let (mut replay, _) = Replay::of_all(compiled, recorded, options, Some(observer), &mut drop)?;
    Ok(replay.finish(None)?.0.lines)
}

/// Refuses an answer for a step that asks nothing.
fn check_answers<'c>(
    options: &SimulationOptions,
    played: impl Iterator<Item = &'c Compiled>,
) -> Result<(), DryRunError> {
    let played: Vec<_> = played.collect();
    let has_scorer = (played.iter()).any(|it| it.catalog.policies.care.scorer.is_some());
    let plans = played.into_iter().flat_map(|Compiled { catalog, .. }| {
        let journeys = catalog.journeys.keys();
        journeys.filter_map(|journey| catalog.newest_plan(journey))
    });
    let steps = plans.flat_map(|plan| &plan.steps);
    let asking = steps.filter(|step| matches!(step.kind, StepKind::Call(_) | StepKind::Task(_)));
    let mut asking: BTreeSet<String> = asking.map(|step| step.id.to_string()).collect();
    if has_scorer {
        asking.insert(journey_model::Scorer::STEP.to_owned());
    }
    let mut steps = options.answers.keys();
    match steps.find(|step| !asking.contains(step.as_str())) {
        Some(step) => Err(DryRunError::NothingAsked {
            step: step.clone(),
            asking,
        }),
        None => Ok(()),
    }
}

/// Says how far a simulation came that nobody waited for.
fn stopped(error: DryRunError, n_played: u64, n_events: u64) -> DryRunError {
    if let DryRunError::Partition(PartitionError::Interrupted { at }) = error {
        return DryRunError::StoppedPlaying {
            n_played,
            n_events,
            at,
        };
    }
    error
}

#[cfg(test)]
mod tests;
