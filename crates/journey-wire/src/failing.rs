//! The one definition of a failing journey, for the console's health and for recommendations.

use journey_proto::v1::ObstacleCount;

/// The skip reason codes of a step that has failed.
pub const FAILURE_CODES: [&str; 2] = ["step_failed", "message_lost"];
/// The percentage of a step's arrivals for which it must have failed. A few failures, such as
/// bounces, are normal.
const FAILED_PERCENT_MIN: u64 = 5;
/// The failures in one day that suffice, however long the step has worked before.
const FAILED_TODAY_MIN: u64 = 100;

/// The failure that makes a journey failing, if any. `n_arrivals` gives the arrivals at a step.
pub fn failing_step(
    skip_reasons: &[ObstacleCount],
    n_arrivals: impl Fn(&str) -> u64,
) -> Option<&ObstacleCount> {
    let failures = skip_reasons.iter().filter(|met| {
        let is_frequent = met.count * 100 >= n_arrivals(&met.name) * FAILED_PERCENT_MIN;
        FAILURE_CODES.contains(&met.code.as_str())
            && (met.today >= FAILED_TODAY_MIN || (met.today > 0 && is_frequent))
    });
    failures.max_by_key(|met| (met.today, met.count))
}
