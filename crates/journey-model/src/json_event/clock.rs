//! The time of a Segment call, corrected for clock skew.
//!
//! Device clocks can be wrong. `receivedAt − (sentAt − originalTimestamp)` cancels the skew,
//! because both times in the parentheses come from the device. If a call has `originalTimestamp`,
//! its `timestamp` is already corrected.

use journey_types::Timestamp;

use super::fields::LineFields;
use crate::json_event::problem::{LineProblem, occurred_at};

/// The time fields of a call, in order of precedence.
pub(super) const TIMES: [&str; 4] = ["timestamp", "originalTimestamp", "sentAt", "receivedAt"];

/// Computes the event time from the four time fields.
pub(super) fn call_time(fields: &mut LineFields) -> Result<Timestamp, LineProblem> {
    let is_corrected = fields.has("timestamp") && fields.has("originalTimestamp");
    let (sent_at, received_at) = (fields.peek_time("sentAt"), fields.peek_time("receivedAt"));
    let said = fields.time(&TIMES)?;
    match (sent_at, received_at) {
        (Some(sent_at), Some(received_at)) if !is_corrected => {
            let after = sent_at.saturating_sub(said.unix_ms());
            occurred_at(received_at.saturating_sub(after))
        }
        _ => Ok(said),
    }
}
