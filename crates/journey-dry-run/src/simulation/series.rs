//! Simulations that answer report queries, from the same counters as a node.

use journey_partition::ReportError;
use journey_types::report::{Report, ReportQuery};
use journey_types::{JourneyId, Timestamp};

use super::replay::Replay;
use super::{LineCounts, Notice, RecordedEvents, SimulationOptions, check_answers};
use crate::compile::Compiled;
use crate::error::DryRunError;

/// The counters of a finished simulation.
pub struct SimulatedSeries {
    replay: Replay,
    /// The numbers of accepted and rejected events.
    pub lines: LineCounts,
    /// The time of the first event.
    pub start: Timestamp,
    /// The end of virtual time.
    pub end: Timestamp,
}

impl std::fmt::Debug for SimulatedSeries {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let mut series = formatter.debug_struct("SimulatedSeries");
        series.field("lines", &self.lines).finish_non_exhaustive()
    }
}

impl SimulatedSeries {
    /// Replays the events.
    ///
    /// # Errors
    /// As [`super::simulate`].
    pub fn play(
        compiled: &Compiled,
        recorded: RecordedEvents,
        options: &SimulationOptions,
        notice: &mut dyn FnMut(Notice),
    ) -> Result<Self, DryRunError> {
        check_answers(options, [compiled].into_iter())?;
        let (mut replay, start) = Replay::of_all(compiled, recorded, options, None, notice)?;
        let (totals, _) = replay.finish(None)?;
        Ok(Self {
            replay,
            lines: totals.lines,
            start,
            end: totals.finish.virtual_end.max(start),
        })
    }

    /// Answers a query about one journey.
    ///
    /// # Errors
    /// When the report exceeds its size limits, or the partition fails.
    pub fn report(&self, journey: &JourneyId, query: &ReportQuery) -> Result<Report, ReportError> {
        self.replay.partition().report(journey, query)
    }
}
