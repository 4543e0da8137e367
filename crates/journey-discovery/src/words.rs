//! Human-readable number formats, shared by all reports.

use std::time::Duration;

use journey_types::{DurationStyle, PercentStyle, duration_text, percent_text};

/// Formats a duration: `850ms`, `12s`, `4.5m`, `3h`, `26d`.
#[must_use]
pub fn span(ms: u64) -> String {
    duration_text(Duration::from_millis(ms), DurationStyle::Short)
}

/// Formats a share from 0 to 1: `12%`, `0.4%`.
#[must_use]
pub fn percent(share: f64) -> String {
    percent_text(share * 100.0, PercentStyle::Short)
}

/// Formats `part` as a percentage of `whole`. Empty if `whole` is 0.
#[must_use]
pub fn share(part: u64, whole: u64) -> String {
    match whole {
        0 => String::new(),
        _ => percent(part as f64 / whole as f64),
    }
}

/// Formats a sequence of steps: `a → b ×3 → c`.
#[must_use]
pub fn walk(steps: &[String]) -> String {
    let runs = steps.chunk_by(|one, next| one == next);
    let runs = runs.map(|run| match run.len() {
        1 => run[0].clone(),
        n => format!("{} ×{n}", run[0]),
    });
    runs.collect::<Vec<_>>().join(" → ")
}
