//! Sums the counters of one partition into a report. It reads one row per day and no customer.

use std::collections::BTreeMap;

use journey_types::report::{InvalidReport, Report, ReportQuery};
use journey_types::{JourneyId, Timestamp};

use crate::error::PartitionError;
use crate::replica::{SeriesScan, SharedReplica};
use crate::solo::SoloPartition;

/// The reason why a partition returned no report.
#[derive(Debug, thiserror::Error)]
pub enum ReportError {
    /// The query selects too many values.
    #[error(transparent)]
    TooLarge(#[from] InvalidReport),
    /// The replica has stopped, or its rows cannot be read.
    #[error(transparent)]
    Partition(#[from] PartitionError),
}

/// `now` hides the days that have expired while the partition was idle.
pub(crate) fn read_report(
    replica: &SharedReplica,
    journey: &JourneyId,
    query: &ReportQuery,
    now: Timestamp,
) -> Result<Report, ReportError> {
    let (first_retained, decode) = {
        let replica = replica.lock();
        (replica.first_retained_day(now), replica.day_decoder())
    };
    let mut report = Report::new(query.buckets.clone());
    report.retained_from = first_retained.start();
    let (first, last) = query.buckets.days().into_inner();
    let label = Some(journey).filter(|id| !id.is_workspace_totals());
    let label = label.map_or("", JourneyId::as_str);
    let mut scan = SeriesScan::of(journey, first.max(first_retained)..=last);
    loop {
        let page = scan.next_page(&replica.lock(), &BTreeMap::new())?;
        let Some(page) = page else {
            return Ok(report);
        };
        for ((_, day), bytes) in page {
            decode(&bytes)?.add_to_report(label, day, query, &mut report)?;
        }
    }
}

impl SoloPartition {
    /// The series of a journey. They never expire in a simulation.
    ///
    /// # Errors
    /// When the report exceeds its size limits, or the partition has stopped.
    pub fn report(&self, journey: &JourneyId, query: &ReportQuery) -> Result<Report, ReportError> {
        read_report(self.replica(), journey, query, self.now())
    }
}
