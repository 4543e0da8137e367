//! The schedules of checked journeys: their next runs, and the warnings that depend on the time.
//!
//! This crate reads no clock, so the caller of `check` passes the current time afterwards.

use journey_types::{JourneyId, Timestamp};

use super::CheckReport;
use crate::diagnostic::{Diagnostic, Severity, Source};
use crate::plan::Plan;
use crate::plan::schedule::Schedule;
use crate::yaml::{Node, NodeValue, field};

/// The runs that a check shows. Three are enough to see the interval.
const RUNS_SHOWN: usize = 3;
/// The zone in which a local time passes last.
const LAST_ZONE: &str = "-12:00";

/// A `schedule` or `anniversary` trigger of a valid journey.
#[derive(Debug, Clone)]
pub struct CheckedSchedule {
    /// The journey.
    pub journey: JourneyId,
    /// The trigger.
    pub schedule: Schedule,
    journey_zone: Option<String>,
    /// A warning without text that points at the trigger.
    place: Diagnostic,
}

pub(super) fn of_journey(plan: &Plan, root: &Node, source: &Source) -> Vec<CheckedSchedule> {
    let items = match field(root, "entry").map(|it| &it.value) {
        Some(NodeValue::List(items)) => items.as_slice(),
        _ => &[],
    };
    let schedules = plan.entry.iter().enumerate().filter_map(|(idx, rule)| {
        let item = items.get(idx).unwrap_or(root);
        let span = field(item, "schedule").unwrap_or(item).span.clone();
        Some(CheckedSchedule {
            journey: plan.journey.clone(),
            schedule: rule.schedule()?.clone(),
            journey_zone: plan.zone.clone(),
            place: Diagnostic::at(Severity::Warning, source, span, String::new()),
        })
    });
    schedules.collect()
}

impl CheckedSchedule {
    /// The next runs in RFC 3339. A run in the customer's time zone has no offset.
    #[must_use]
    pub fn next_runs(&self, now: Timestamp) -> Vec<String> {
        self.format_runs(now, "%Y-%m-%dT%H:%M:%S", "%:z")
    }

    /// Whether no run follows `now`, for a customer without a time zone.
    #[must_use]
    pub fn is_over(&self, now: Timestamp) -> bool {
        let next = self.schedule.next_after(now, self.journey_zone.as_deref());
        next.is_none() && self.schedule.is_single_run()
    }

    /// The trigger and its next runs, as `check` prints them.
    #[must_use]
    pub fn render(&self, now: Timestamp) -> String {
        let runs = self.format_runs(now, "%a %Y-%m-%d %H:%M", " %:z");
        let runs = match runs.len() {
            0 if self.schedule.anniversary().is_some() => {
                "runs once a year for each customer".to_owned()
            }
            0 => "no future runs".to_owned(),
            1 => format!("next run: {}", runs[0]),
            _ => format!("next runs: {}", runs.join(", ")),
        };
        format!("{}: {}\n  {runs}", self.journey, self.schedule)
    }

    fn format_runs(&self, now: Timestamp, local: &str, offset: &str) -> Vec<String> {
        let (zone, offset) = if self.schedule.is_per_customer() {
            (Some(LAST_ZONE), "")
        } else {
            (self.journey_zone.as_deref(), offset)
        };
        let next = |after: &Timestamp| self.schedule.next_after(*after, zone);
        let (time_zone, pattern) = (self.schedule.time_zone(zone), format!("{local}{offset}"));
        let runs = std::iter::successors(next(&now), next).take(RUNS_SHOWN);
        let runs = runs.filter_map(|at| jiff::Timestamp::from_millisecond(at.unix_ms()).ok());
        runs.map(|at| {
            at.to_zoned_datetime(time_zone.clone())
                .strftime(&pattern)
                .to_string()
        })
        .collect()
    }

    fn warning(&self, now: Timestamp) -> Option<Diagnostic> {
        let is_past = self.schedule.anniversary().is_none() && self.next_runs(now).is_empty();
        let advice =
            "choose a future time, or enroll customers now with `journeyctl journey launch`";
        is_past.then(|| Diagnostic {
            message: format!(
                "`{}` is in the past, so it enrolls no more customers",
                self.schedule.text
            ),
            suggestion: Some(advice.to_owned()),
            ..self.place.clone()
        })
    }
}

impl CheckReport {
    /// Warns of schedules that are in the past.
    pub fn warn_of_schedules(&mut self, now: Timestamp) {
        let warnings = self
            .schedules
            .iter()
            .filter_map(|schedule| schedule.warning(now));
        self.diagnostics.extend(warnings);
    }
}
