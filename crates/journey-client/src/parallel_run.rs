//! Reads the send log of a parallel run and describes its report, for the CLI and the console.

mod loader;
mod send_log;

pub use self::send_log::{NO_MATCHING_ROW, SendLogError, SendLogReader, SkippedRows};
use crate::wire::{CompareParallelRunResponse, Journey};

/// The kinds of differences, with their labels.
pub const DIFFERENCES: [(&str, &str); 3] = [
    ("only_there", "Only old tool"),
    ("only_here", "Only journeyd"),
    ("other_time", "Different time"),
];

/// The rules that the old tool can break, with their labels.
pub const BROKEN_RULES: [(&str, &str); 3] = [
    ("after_opt_out", "After opt-out"),
    ("in_quiet_hours", "In quiet hours"),
    ("over_cap", "Over a cap"),
];

/// The findings that are not compared, each with its cause.
const NOT_COMPARED: [(&str, &str); 3] = [
    (
        "outside_log",
        "Messages of journeyd that are not compared, because they are outside the send log, or \
         within the tolerance of its first or last row",
    ),
    (
        "outside_run",
        "Sends of the old tool that are not compared, because they are too recent, outside the run, \
         or for an entry before it",
    ),
    (
        "truncated",
        "Customers whose oldest messages are not compared, because they have too many",
    ),
];

/// Whether the journey sends nothing.
#[must_use]
pub fn is_parallel_run(journey: &Journey) -> bool {
    journey.parallel_run.as_ref().is_some_and(|it| !it.live)
}

/// The number of findings of a kind.
#[must_use]
pub fn count_of(report: &CompareParallelRunResponse, kind: &str) -> u64 {
    report.counts.get(kind).copied().unwrap_or_default()
}

/// The result in one sentence. The share is rounded down, so 100% means no difference.
#[must_use]
pub fn verdict(report: &CompareParallelRunResponse) -> String {
    let differences = DIFFERENCES.iter().map(|(kind, _)| count_of(report, kind));
    let n_different = differences.fold(0, u64::saturating_add);
    let n_same = count_of(report, "same");
    let n_compared = n_same.saturating_add(n_different);
    let Some(percent) = n_same.saturating_mul(100).checked_div(n_compared) else {
        return "Nothing to compare yet.".to_owned();
    };
    let noun = if n_compared == 1 {
        "message"
    } else {
        "messages"
    };
    let verb = if n_different == 1 {
        "differs"
    } else {
        "differ"
    };
    format!("{percent}% the same; {n_different} of {n_compared} {noun} {verb}.")
}

/// The reasons why the verdict can be incomplete or wrong.
#[must_use]
pub fn warnings(report: &CompareParallelRunResponse) -> Vec<String> {
    let mut warnings = Vec::new();
    if report.log_last_at.is_none() {
        let text = "The send log has no rows. Load it in the console, or with `journeyctl migrate send-log FILE`.";
        warnings.push(text.to_owned());
    }
    let gaps = report.log_rows_by_day.iter().filter(|(_, n)| **n == 0);
    let gaps: Vec<&str> = gaps.map(|(day, _)| day.as_str()).collect();
    if !gaps.is_empty() {
        warnings.push(format!(
            "The send log has no rows on {} (UTC). If it has a gap, the differences of those days are false.",
            gaps.join(", ")
        ));
    }
    let counts = NOT_COMPARED.map(|(kind, text)| (count_of(report, kind), text));
    let counts = counts.into_iter().filter(|(count, _)| *count > 0);
    warnings.extend(counts.map(|(count, text)| format!("{text}: {count}.")));
    warnings
}
