//! Removes personal data from skip reasons, for callers who may not see it.
//!
//! The node that the client called redacts after it has merged the results, because nodes call each
//! other with the admin token. Only the caller's roles decide, never a header of the request.

use std::mem::take;

use journey_customer::kernel::{SkipReason, describe_reason};
use journey_customer::messaging::impersonal_reason;
use journey_customer::reporting::OTHER_SKIP_REASONS;
use journey_proto::v1 as wire;

use crate::counts::merge_skip_reasons;

/// Replaces a text that can quote a customer's data.
const REDACTED: &str = "details need the role `care`";

/// Redacts the skip reasons, and the keys of `refused`, which can describe a customer's struggle.
pub fn redact_counts(counts: &mut wire::JourneyCounts) {
    redact_skip_reasons(&mut counts.obstacles);
    for (reason, count) in take(&mut counts.refused) {
        let reason = impersonal_reason(&reason).to_owned();
        *counts.refused.entry(reason).or_default() += count;
    }
}

/// Removes example customers and error texts, and adds up the reasons that differed only in those.
pub fn redact_skip_reasons(skip_reasons: &mut Vec<wire::ObstacleCount>) {
    let unmerged = take(skip_reasons).into_iter().map(redacted).collect();
    merge_skip_reasons(skip_reasons, unmerged);
}

fn redacted(mut count: wire::ObstacleCount) -> wire::ObstacleCount {
    count.customer_id.clear();
    let cause = impersonal_reason(&count.detail);
    // A rule always records a code. A failure can also be an expression's or a worker's error.
    let is_known_code = cause == "expired" || describe_reason(cause) != cause;
    let of_rule = if cause.is_empty() { REDACTED } else { cause };
    let of_failure = if is_known_code { cause } else { REDACTED };
    let reason = match count.code.as_str() {
        "condition_false" | "event_too_old" | "history_saturated" | OTHER_SKIP_REASONS => {
            return count;
        }
        "entry_refused" => SkipReason::EntryRefused(of_rule.to_owned()),
        "message_refused" => SkipReason::MessageRefused(of_rule.to_owned()),
        "message_deferred" => SkipReason::MessageDeferred(of_rule.to_owned()),
        "step_failed" => SkipReason::StepFailed(of_failure.to_owned()),
        "message_lost" => SkipReason::MessageLost(of_failure.to_owned()),
        "parked" => SkipReason::Parked(of_failure.to_owned()),
        "not_evaluated" => SkipReason::NotEvaluated(REDACTED.to_owned()),
        "zone_unknown" => SkipReason::ZoneUnknown(REDACTED.to_owned()),
        "goal_value_invalid" => SkipReason::GoalValueInvalid(REDACTED.to_owned()),
        // A node of a later release can report a code whose details are unknown here.
        _ => {
            count.text = format!("{}: {REDACTED}", count.code);
            REDACTED.clone_into(&mut count.detail);
            return count;
        }
    };
    let detail = reason.detail().unwrap_or_default();
    count.text = if detail == count.detail || detail == REDACTED {
        reason.to_string()
    } else {
        format!("{reason} ({REDACTED})")
    };
    detail.clone_into(&mut count.detail);
    count
}
