//! Classifies the temporary rejections of single events.

use journey_proto::v1 as wire;

/// The reason code for a full mailbox, and for a full deduplication window. Only the former has a
/// retry delay.
const HOT_CUSTOMER: &str = "HOT_CUSTOMER";

/// Whether a sender should retry the event before it sends later ones. That excludes the rejections
/// that can last for days, because they would block all other customers.
#[must_use]
pub fn should_retry_now(result: &wire::EventResult) -> bool {
    let is_long_lasting = match result.reason.as_str() {
        HOT_CUSTOMER => !is_mailbox_full(result),
        reason => reason == "QUARANTINE_FULL",
    };
    result.retry && !is_long_lasting
}

/// Whether the customer's mailbox was full. It has room again once earlier events have results.
pub(crate) fn is_mailbox_full(result: &wire::EventResult) -> bool {
    result.reason == HOT_CUSTOMER && result.retry_after_ms > 0
}
